/** Programs that call `listen` after their import has ended, or never. */
import { describe, expect, test } from "vitest";
import { freePort } from "../../support/http.js";
import { UserProject } from "../../support/package/user-project.js";
import { requireBun } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const esm = 'import { createEndpoint } from "simurgh";';
const commonJs = 'const { createEndpoint } = require("simurgh");';
const create = 'createEndpoint({ sockets: {}, http: (_request, response) => response.end("hello") })';
const database = (ms: number) => `await new Promise((done) => setTimeout(done, ${ms}));`;
const main = (before = database(50)) =>
  `async function main() { ${before} await ${create}.listen(0); } main();`;
const compiled = `${commonJs} Object.defineProperty(exports, "__esModule", { value: true });`;

const node = ["node"];
const up = ["up", "--nodes", "1", "--balancer", "embedded"];

async function failureOf(command: readonly string[], source: string): Promise<string> {
  const { program } = await new UserProject({ "app.mjs": source }).serve([...command, "app.mjs"]);

  expect((await program.ended).code).toBe(1);
  return program.stdout + program.stderr;
}

describe("a program that starts in main()", () => {
  test.each([
    ["as an ES module", node, "app.mjs", esm + main()],
    ["as CommonJS, under simurgh up", up, "app.cjs", commonJs + main()],
    ["with a class as its default export", node, "app.mjs", `${esm + main()} export default class App {}`],
    [
      "with a request listener that has listen as its export",
      node,
      "app.cjs",
      `${commonJs + main()} module.exports = Object.assign((request) => request.headers.host, { listen() {} });`,
    ],
  ])("runs %s", async (_how, command, file, source) => {
    const { untilAnswer } = await new UserProject({ [file]: source }).serve([...command, file]);

    await untilAnswer("hello");
  });

  const bun = requireBun();
  test.skipIf(bun.missing)("runs on Bun", async () => {
    const project = new UserProject({ "app.cjs": commonJs + main() });
    const { untilAnswer } = await project.serve([...up, "app.cjs"], bun.path);

    await untilAnswer("hello");
  });

  test("is described by simurgh schema", async () => {
    const program = new UserProject({ "app.cjs": commonJs + main() }).start(["schema", "app.cjs"]);

    expect((await program.ended).code, program.stderr).toBe(0);
    expect(JSON.parse(program.stdout)).toHaveProperty("asyncapi");
  });

  test("runs after a slow database, with one warning", async () => {
    const project = new UserProject({ "app.mjs": esm + main(database(3_300)) });
    const { program, untilAnswer } = await project.serve(["node", "app.mjs"]);

    await untilAnswer("hello");
    expect(program.stderr.match(/still waiting/g)).toHaveLength(1);
  });

  test.each([
    ["at once", node, ""],
    ["later, under simurgh up", up, database(50)],
  ])("fails with the error that main throws %s", async (_when, command, before) => {
    const source = `${esm} setInterval(() => {}, 1000); ${main(`${before} throw new Error("no database");`)}`;

    expect(await failureOf(command, source)).toMatch(/before listen: no database\n.* at .*app\.mjs:1/);
  });
});

test("a default export that was compiled to CommonJS is called", async () => {
  const project = new UserProject({ "app.cjs": `${compiled} exports.default = () => ${create};` });
  const { untilAnswer } = await project.serve(["node", "app.cjs"]);

  await untilAnswer("hello");
});

test("a program that awaits listen at its top level survives an unhandled rejection", async () => {
  const source = `${esm} Promise.reject(new Error("stray")); ${database(50)} await ${create}.listen(0);`;
  const { untilAnswer } = await new UserProject({ "app.mjs": source }).serve(["node", "app.mjs"]);

  await untilAnswer("hello");
});

describe("a program that never listens", () => {
  const idle = `${esm} setTimeout(() => ${create}, 50);`;
  const http = 'import { createServer } from "node:http";';
  const ownServer = (port: number) => `${http}
    import { once } from "node:events";
    once(createServer().listen(${port}, "127.0.0.1"), "listening");`;

  test("fails at once if it attaches its endpoint to a server of its own", async () => {
    const source = `${esm + http} setTimeout(() => ${create}.attach(createServer().listen(0, "127.0.0.1")), 50);`;

    expect(await failureOf(node, source)).toMatch(/starts no endpoint.*Instead of "endpoint\.attach/s);
  });

  test("fails under simurgh up when it has nothing left to do", async () => {
    expect(await failureOf(up, idle)).toContain("starts no endpoint");
  });

  test("gets a warning with the fix if it has a server of its own", async () => {
    const { program } = await new UserProject({ "app.mjs": ownServer(0) }).serve(["node", "app.mjs"]);

    await until(() => /still waiting.*instead of app\.listen/.test(program.stderr), "the warning");
  });

  test("fails with the fix if two nodes open the same port of their own", async () => {
    const output = await failureOf([...up, "--nodes", "2"], ownServer(await freePort()));

    expect(output).toMatch(/EADDRINUSE.*Instead of "endpoint\.attach/s);
  });
});
