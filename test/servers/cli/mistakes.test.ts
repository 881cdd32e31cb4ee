import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { tmpdir } from "node:os";
import { afterEach, expect, test, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { controlPath } from "../../../src/cli/control/folder.js";
import { startControl } from "../../../src/cli/control/server.js";
import { connect } from "../../../src/client.js";
import { channel, createEndpoint, mesh, socket, type TokenVerifier } from "../../../src/index.js";
import { lineLogger } from "../../../src/system/logger.js";
import type { AnyEvents } from "../../support/channels/any-events.js";
import { freePort } from "../../support/http.js";
import { fixture, runSimurgh, startProgram } from "../../support/program.js";
import { requireBun } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const toStop: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of toStop.splice(0).reverse()) await stop();
});

/** The log and the error messages that a developer sees, in order. */
const seen: string[] = [];
const logger = lineLogger({ level: "warn", write: (line) => seen.push(line.replace(/^\S+ /, "").trim()) });

const room = channel<AnyEvents>()
  .join(() => {})
  .on("say", z.object({ body: z.string() }), () => {})
  .on("whoami", () => ({ user: Promise.resolve("Ada") }));
const app = socket().channel("room:*", room);

function makeEndpoint(mounted: object = app) {
  // Plain JavaScript can pass anything.
  const endpoint = createEndpoint({ sockets: { "/socket": mounted as typeof app }, logger });
  toStop.push(() => endpoint.stop());
  return endpoint;
}

async function listen(port = 0): Promise<number> {
  return (await makeEndpoint().listen({ port, host: "127.0.0.1" })).port;
}

const verifier: TokenVerifier = {
  verify: (subject) => ({ ok: true, token: { subject, issuedAtS: undefined, claims: {} } }),
};

/** Connects after the tokens of the user `ada` were revoked. */
async function openSession(headers: Readonly<Record<string, string>>): Promise<void> {
  const endpoint = makeEndpoint(socket({ auth: { verifier, cookie: "session" } }).channel("room:*", room));
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  endpoint.revoke({ user: "ada" });
  const url = `ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`;
  await once(new WebSocket(url, { headers: { ...headers, origin: `http://127.0.0.1:${port}` } }), "open");
}

/** A client channel without the types that reject wrong topics, events and payloads. */
interface Untyped {
  join(): Promise<unknown>;
  push(event: string, payload: object): Promise<unknown>;
}

async function join(topic: string): Promise<Untyped> {
  const client = connect(`ws://127.0.0.1:${await listen()}/socket`, { transport: WebSocket });
  toStop.push(() => client.disconnect());
  const joined = (client.channel as unknown as (topic: string) => Untyped)(topic);
  await joined.join();
  return joined;
}

test.each<[mistake: string, make: () => unknown, answer: string]>([
  [
    "a port in use",
    async () => listen(await listen()),
    "endpoint_bind_failed: cannot listen on 127.0.0.1:PORT: another program uses this port; stop it, or choose another port",
  ],
  [
    "a second simurgh up",
    async () => {
      const path = controlPath(await freePort());
      const first = await startControl(path, async () => {});
      toStop.push(() => first.close());
      await startControl(path, async () => {});
    },
    "fleet_port_taken: another fleet uses this port; stop it, or choose another port with PORT=4001 or --port 4001",
  ],
  [
    "a join of an unknown topic",
    () => join("rom:1"),
    `WARN  topic without channel path=/socket topic=rom:1 patterns=room:* fix="correct the topic in the client, or add a channel for it to the socket"
join rom:1: unmatched topic`,
  ],
  [
    "a push of an unknown event",
    async () => (await join("room:1")).push("sya", {}),
    `WARN  event without handler path=/socket topic=room:1 event=sya fix="add .on(…) or .onOther(…) to the channel"
push sya: unmatched event`,
  ],
  [
    "a payload that does not match the schema",
    async () => (await join("room:1")).push("say", { body: 1 }),
    `WARN  invalid payload path=/socket topic=room:1 event=say issue=payload.body fix="correct the client's payload or the event's schema"
push say: invalid payload: body: Invalid input: expected string, received number`,
  ],
  [
    "a handshake without the session cookie",
    () => openSession({}),
    `WARN  handshake refused path=/socket reason="token missing" fix="the client must send the cookie \\"session\\"; it is used only if the page has the same origin"
Unexpected server response: 401`,
  ],
  [
    "a new token without an issue time, after a revocation",
    () => openSession({ cookie: "session=ada" }),
    `WARN  handshake refused path=/socket reason="token revoked" fix="the user must sign in again; a new token needs an issue time: iat, or the verifier's issuedAtS"
Unexpected server response: 401`,
  ],
  [
    "a forgotten await in a reply",
    async () => {
      void (await join("room:1")).push("whoami", {}).catch(() => {});
      await until(() => seen.length > 0, "the crash is logged");
    },
    'ERROR channel crashed path=/socket topic=room:1 event=whoami error="SimurghError: payload_not_json: reply.* is a promise, which JSON cannot carry: await it first"',
  ],
  [
    "attach with the application instead of the server",
    () => makeEndpoint().attach(Object.assign(() => {}, { on: () => {} }) as unknown as Server),
    "endpoint_config_invalid: attach needs the HTTP server, not the application: pass createServer(app) from node:http",
  ],
  [
    "a page of another origin",
    async () => {
      const headers = { origin: "https://example.com" };
      const socket = new WebSocket(`ws://127.0.0.1:${await listen()}/socket/websocket?vsn=2.0.0`, {
        headers,
      });
      await once(socket, "open");
    },
    `WARN  origin refused path=/socket origin=https://example.com expected=127.0.0.1:PORT fix="have the proxy pass on the Host header, or set checkOrigin"
Unexpected server response: 403`,
  ],
  [
    "a mesh without a secret",
    () => mesh({ secret: process.env.NO_SUCH_VARIABLE ?? "" }),
    'mesh_config_invalid: secret is missing or shorter than 16 bytes: give all nodes the same output of "openssl rand -base64 32"',
  ],
  [
    "checkOrigin as a text",
    () => makeEndpoint({ socket: app, checkOrigin: "https://example.com" }),
    "endpoint_config_invalid: checkOrigin must be a list, not a string: write it in square brackets",
  ],
  [
    "a channel of another copy of the package",
    async () => {
      vi.resetModules();
      const copy = await import("../../../src/index.js");
      makeEndpoint(
        socket().channel(
          "room:*",
          copy.channel().join(() => {}),
        ),
      );
    },
    'endpoint_config_invalid: the channel of topic "room:*" comes from another copy of simurgh: find it with "npm ls simurgh", and use one version',
  ],
  [
    "a channel without a join handler",
    () => socket().channel("room:*", channel()),
    'endpoint_config_invalid: the channel of topic "room:*" has no join handler: add .join((ch, params) => …)',
  ],
  [
    "an application that starts no endpoint",
    async () => seen.push((await runSimurgh(["node", fixture("no-default-app.mjs"), "--port", "0"])).stderr),
    `simurgh: app_load_failed: FOLDER/no-default-app.mjs starts no endpoint: add "await endpoint.listen({ port: 4000 })".
Instead of "endpoint.attach(server)" or "app.listen(…)", pass the request listener: createEndpoint({ http: expressApp, … }).`,
  ],
  [
    "an application that throws",
    async () => seen.push((await runSimurgh(["node", fixture("throws-app.mjs"), "--port", "0"])).stderr),
    `simurgh: app_load_failed: FOLDER/throws-app.mjs threw an error during import: this application cannot be loaded
    at file://FOLDER/throws-app.mjs:1:7`,
  ],
  [
    "an unknown path alias, without suggesting tsx when that is loaded",
    async () => seen.push((await runSimurgh(["node", fixture("alias-app.mts"), "--port", "0"])).stderr),
    `simurgh: app_load_failed: FOLDER/alias-app.mts threw an error during import: Cannot find package '~' imported from FOLDER/alias-app.mts`,
  ],
])("Simurgh reports %s", async (_mistake, make, answer) => {
  seen.length = 0;
  try {
    await make();
  } catch (error) {
    seen.push(error instanceof Error ? error.message : String(error));
  }
  const text = seen.join("\n").trimEnd().replaceAll(fixture(""), "FOLDER/");
  expect(text.replace(/(?<=127.0.0.1:)\d+/, "PORT")).toBe(answer);
});

test("simurgh node names the fix if a JavaScript application imports a TypeScript file without tsx", async () => {
  const { stderr } = await runSimurgh(["node", fixture("typescript-part-app.mjs"), "--port", "0"]);
  // Newer versions of Node run TypeScript. Then the application lacks only its endpoint.
  const canRun = Reflect.get(process.features, "typescript") !== undefined;
  expect(stderr).toContain(
    canRun ? "starts no endpoint" : 'Run npm install tsx and set NODE_OPTIONS="--import tsx"',
  );
});

test("simurgh node prints the line of a syntax error in an imported file", async () => {
  const { code, stderr } = await runSimurgh(["node", fixture("syntax-error-app.mjs"), "--port", "0"]);
  expect({ code, stderr }).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(";:1\nexport const rooms"),
  });
  const json = await runSimurgh(["node", fixture("invalid-json-app.mjs"), "--port", "0"]);
  expect(json.stderr.match(/JSON at position/g)).toHaveLength(1);
});

const bun = requireBun();
test.skipIf(bun.missing)("simurgh node prints the line of a syntax error on Bun", async () => {
  const folder = mkdtempSync(`${tmpdir()}/simurgh-syntax-`);
  toStop.push(() => rmSync(folder, { recursive: true }));
  const path = `${folder}/app.ts`;
  writeFileSync(path, "const ok = 1;\nconst name: = 1;\n");
  const program = startProgram(bun.path, ["dist/cli/main.js", "node", path, "--port", "0"]);
  expect((await program.ended).code).toBe(1);
  expect(program.stderr).toContain(`${path}:2:13`);
});

test("the import says that Node is too old if it lacks process.getBuiltinModule", async () => {
  const script = 'delete process.getBuiltinModule; await import("simurgh");';
  const program = startProgram(process.execPath, ["--input-type=module", "--eval", script]);

  expect((await program.ended).code).toBe(1);
  expect(program.stderr).toContain(`Node ${process.versions.node} is too old for Simurgh`);
});
