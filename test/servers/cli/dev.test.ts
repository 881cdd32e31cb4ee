import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { ask, freePort } from "../../support/http.js";
import { root } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";
import { main, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

const server = `
import { text } from "./text.mjs";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
writeFileSync(new URL("./data/rooms.json", import.meta.url), "{}");
const http = createServer((_request, response) => response.end(text));
export default () => ({
  listen: (at) => new Promise((done) => http.listen(at, () => done(at))),
  drain: async () => {},
  stop: async () => {},
});
`;

test("simurgh dev restarts the node after each change, also after an error", async () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
  // Many editors replace the file.
  const save = (text: string) => {
    writeFileSync(join(folder, "saved"), text);
    renameSync(join(folder, "saved"), join(folder, "text.mjs"));
  };
  writeFileSync(join(folder, "app.mjs"), server);
  save('export const text = "one";');
  const port = await freePort();
  // A folder of another user, and a link that leads to itself.
  mkdirSync(join(folder, "volume"), { mode: 0 });
  symlinkSync(folder, join(folder, "link"));
  chmodSync(folder, 0o755);
  for (let part = 0; part < 12; part++) mkdirSync(join(folder, `part-${part}`));
  mkdirSync(join(folder, "data"));
  chmodSync(join(folder, "data"), 0o777);
  const asUser = process.getuid?.() === 0 ? "setpriv --reuid=54321 --regid=54321 --clear-groups" : "";
  const command = [process.execPath, main, "dev", join(folder, "app.mjs"), "--port", String(port)];
  const dev = startProgram("sh", ["-c", `exec ${asUser} "$@"`, "sh", ...command]);
  const answers = (text: string) =>
    until(
      () =>
        ask(port).then(
          ({ body }) => String(body) === text,
          () => false,
        ),
      `the response ${text}`,
      40_000,
    );
  try {
    expect(await dev.line("dashboard ")).toContain(`:${port}/simurgh/dashboard#token=`);
    await answers("one");
    save('export const text = "two";');
    await answers("two");
    expect(dev.stderr).not.toContain("MaxListenersExceededWarning");
    save("export const text = ;");
    await dev.line("waiting for a change");
    save('export const text = "three";');
    await answers("three");
    save('export { text } from "./new/text.mjs";');
    await until(() => dev.stdout.split("waiting for a change").length === 3, "the folder is missing");
    mkdirSync(join(folder, "new"));
    writeFileSync(join(folder, "new", "text.mjs"), 'export const text = "four";');
    await answers("four");
    // The data that the application writes causes no further starts.
    const starts = () => dev.stdout.split(" listens at ").length;
    expect(starts()).toBeLessThan(8);
    const before = starts();
    writeFileSync(join(folder, "config.json"), "{}");
    await until(() => starts() > before, "the node has the new configuration");
  } finally {
    dev.child.kill("SIGINT");
    expect(await dev.ended).toMatchObject({ code: 0 });
    rmSync(folder, { recursive: true });
  }
  await expect(ask(port)).rejects.toMatchObject({ code: "ECONNREFUSED" });
});

const roomServer = (state: string, change: string) => `
import { channel, createEndpoint, socket } from "${pathToFileURL(join(root, "dist/index.js"))}";
const game = channel().state(() => (${state})).join(() => {}).action("play", (room) => void ${change});
export default (options) => {
  const http = async (_request, response) => response.end((await endpoint.room("game:1").call("play")).status);
  const endpoint = createEndpoint({ ...options, http, sockets: { "/socket": socket().channel("game:*", game) } });
  return endpoint;
};
`;

test("simurgh dev names the stored state after a field was added, and --fresh begins without it", async () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));

  async function play(source: string, ...flags: string[]) {
    const [app, port] = [join(folder, "app.mjs"), await freePort()];
    writeFileSync(app, source);
    const env = { SIMURGH_STORE_FOLDER: join(folder, ".store") };
    const dev = startProgram(process.execPath, [main, "dev", app, "--port", String(port), ...flags], env);

    try {
      await until(() => dev.stdout.includes(" listens at "), "the node listens", 40_000);
      const { body } = await ask(port);
      if (body !== "ok")
        await until(() => /stored state.*--fresh/.test(dev.stdout + dev.stderr), "the log has the hint");
      return body;
    } finally {
      dev.child.kill("SIGINT");
      await dev.ended;
    }
  }

  const withMoves = roomServer("{ moves: [] }", "room.state.moves.push(1)");
  expect(await play(roomServer("{ score: 0 }", "room.state.score++"))).toBe("ok");
  expect(await play(withMoves, "--fresh")).toBe("ok");
  expect(await play(withMoves)).toBe("error");
});

test.each(["listen", "--port", "PORT"])("simurgh dev uses the port of %s", async (source) => {
  const [ownPort, givenPort] = [await freePort(), await freePort()];
  const project = new UserProject({
    "app.mjs": `
      import { createEndpoint } from "simurgh";
      await createEndpoint({ sockets: {}, http: (_request, response) => response.end("mine") }).listen({ port: ${ownPort} });`,
  });
  const args = [
    main,
    "dev",
    join(project.folder, "app.mjs"),
    "--fresh",
    ...(source === "--port" ? ["--port", `${givenPort}`] : []),
  ];
  const dev = startProgram(process.execPath, args, { PORT: source === "PORT" ? `${givenPort}` : "" });
  onTestFinished(async () => {
    dev.child.kill("SIGINT");
    await dev.ended;
  });

  const port = source === "listen" ? ownPort : givenPort;
  expect(await dev.line("dashboard ")).toContain(`:${port}/simurgh/dashboard#token=`);
  expect(String((await ask(port)).body)).toBe("mine");
});
