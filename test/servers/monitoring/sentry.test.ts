import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { connectChannels } from "../../support/clients/channel-client.js";
import { codeBlocks } from "../../support/manual/code-blocks.js";
import { root } from "../../support/package/installed-package.js";
import { startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

const SOCKET = `
import { channel, socket } from "simurgh";

const game = channel()
  .state(() => ({}))
  .join()
  .action("move", function move() {
    throw new RangeError("no such square", { cause: new Error("the board is empty") });
  })
  .intercept("news", () => {
    throw new Error("not for you");
  })
  .action("finish", (room) => room.start("save"))
  .task("save", { retryMs: 0 }, async function save() {
    throw new Error("the database is down");
  });

export const app = socket({ user: () => "42" }).channel("game:*", game);
`;

const LISTEN = `
const { createServer } = await import("node:http");
const server = createServer((_request, response) => {
  const describeAda = (scope, name) => {
    scope.setUser({ id: "of-ada", email: "of-ada@example.com" });
    scope.setExtra(name, "of-ada").setTag(name, "of-ada").setContext(name, { card: "of-ada" });
    scope.addBreadcrumb({ message: "of-ada" }).setTransactionName("of-ada").setFingerprint(["of-ada"]);
    scope.addEventProcessor((event) => ({ ...event, logger: "of-ada" }));
  };

  describeAda(Sentry.getIsolationScope(), "request");
  Sentry.withScope((scope) => {
    describeAda(scope, "block");
    Sentry.startSpan({ name: "of-ada" }, (span) => {
      response.write(span.spanContext().traceId);
      endpoint.broadcast("game:1", "news", {});
    });
  });
  response.end();
});
await endpoint.attach(server);
server.listen(0, "127.0.0.1", () => console.log("port", server.address().port));
`;

/** Takes the place of Sentry's servers. An envelope has a header, and then two lines for each item. */
async function startSentry() {
  const events: unknown[] = [];
  const server = createServer(async (request, response) => {
    const [, header = "{}", item = "{}"] = (await text(request)).split("\n");
    if (JSON.parse(header).type === "event") events.push(JSON.parse(item));
    response.end("{}");
  });

  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { events, dsn: `http://key@127.0.0.1:${(server.address() as AddressInfo).port}/1` };
}

/** Runs the example of the monitoring guide, with more options for `Sentry.init`. */
async function startExample(options: object = {}) {
  const { events, dsn } = await startSentry();
  const printed = codeBlocks("docs/monitoring.md").find((block) => block.text.includes("Sentry.init"));
  const example = printed?.text.replace("Sentry.init({", `Sentry.init({ ...${JSON.stringify(options)},`);

  const folder = mkdtempSync(join(tmpdir(), "simurgh-sentry-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "socket.js"), SOCKET);
  writeFileSync(join(folder, "server.js"), `${example}\n${LISTEN}`);

  const server = startProgram(process.execPath, ["server.js"], { SENTRY_DSN: dsn }, folder);
  onTestFinished(() => void server.child.kill("SIGKILL"));

  const port = Number((await server.line("port ")).split(" ")[1]);
  const client = await connectChannels(port);
  await client.join("game:1");
  return { events, server, port, client };
}

it("the monitoring guide sends errors to Sentry, with their stacks, causes and context", async () => {
  const { events, server, client } = await startExample();

  await client.send("1", "2", "game:1", "move", {});
  await until(() => events.length === 1, "the action's error has arrived");
  await client.send("1", "3", "game:1", "finish", {});
  await until(() => events.length === 2, "the task's error has arrived");

  const thrownIn = (name: string) => ({
    frames: expect.arrayContaining([expect.objectContaining({ function: expect.stringContaining(name) })]),
  });
  expect(events).toMatchObject([
    {
      exception: {
        values: [
          { value: "the board is empty" },
          { type: "RangeError", value: "no such square", stacktrace: thrownIn("move") },
        ],
      },
      tags: { kind: "action", topic: "game:1", event: "move" },
      user: { id: "42" },
    },
    {
      exception: { values: [{ value: "the database is down", stacktrace: thrownIn("save") }] },
      tags: { kind: "task", topic: "game:1", event: "save" },
    },
  ]);
  expect(events[1]).not.toHaveProperty("user.id");
  expect(server.stderr).toContain("action crashed");
});

it.each([
  ["by default", {}],
  ["with tracing", { tracesSampleRate: 1 }],
  ["with OpenTelemetry", { tracesSampleRate: 1, enableOpenTelemetrySetup: true }],
])("an error inherits nothing from another user's request: %s", async (_name, options) => {
  const { events, port } = await startExample({ ...options, initialScope: { tags: { region: "eu" } } });

  // Ada's request makes a callback fail for the user 42.
  const response = await fetch(`http://127.0.0.1:${port}/of-ada`);
  const traceId = await response.text();
  await until(() => events.length === 1, "the intercept's error has arrived");

  expect(events[0]).toMatchObject({ tags: { kind: "intercept", region: "eu" }, user: { id: "42" } });
  // The stack trace quotes the program.
  const sent = JSON.stringify(events[0], (key, value) => (key === "stacktrace" ? undefined : value));
  expect(sent).not.toContain("of-ada");
  expect(traceId).toMatch(/^[0-9a-f]{32}$/);
  expect(sent).not.toContain(traceId);
});
