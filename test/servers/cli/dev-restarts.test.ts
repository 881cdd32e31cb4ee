/** What a restart of `simurgh dev` does to tasks, and which changes cause none. */

import { expect, test } from "vitest";
import { lasting } from "../../support/lasting.js";
import { UserProject } from "../../support/package/user-project.js";
import { releaseVariants } from "../../support/rounds.js";
import { until } from "../../support/wait.js";

const countOf = (text: string, part: string) => text.split(part).length - 1;

test("a task continues after each of six saves, and none counts as a crash", async () => {
  const app = (version: number) => `
    import { channel, createEndpoint, socket } from "simurgh";
    const game = channel()
      .state(() => ({}))
      .join(() => {})
      .action("begin", (room) => room.start("work"))
      .task("work", () => new Promise(() => console.log("works in version ${version}")));
    const http = async (_request, response) => response.end((await endpoint.room("game:1").call("begin")).status);
    const endpoint = createEndpoint({ http, sockets: { "/socket": socket().channel("game:*", game) } });
    await endpoint.listen(0);`;
  const project = new UserProject({ "app.mjs": app(0) });
  const { program, untilAnswer } = await project.serve(["dev", "app.mjs"]);
  await untilAnswer("ok");
  await program.line("works in version 0");

  for (let version = 1; version <= 6; version++) {
    project.write("app.mjs", app(version));
    await program.line(`works in version ${version}`);
    expect(program.stdout + program.stderr).not.toContain("task has lost its node");
  }

  expect(countOf(program.stdout, "restarting: app.mjs has changed")).toBe(6);
  expect(program.stdout).not.toContain("waiting for a change");
});

test("a task is handed over although a handler is still running", async () => {
  const app = `
    import { channel, createEndpoint, socket } from "simurgh";
    import { connect } from "simurgh/client";
    const game = channel()
      .state(() => ({}))
      .join(() => {})
      .action("begin", (room) => room.start("work"))
      .task("work", ({ attempt }) => new Promise(() => console.log("attempt", attempt)))
      .on("slow", () => new Promise((done) => setTimeout(done, 3_000, console.log("handles"))));
    const { port } = await createEndpoint({ sockets: { "/socket": socket().channel("game:*", game) } }).listen(0);
    if (isFirst) {
      const handle = connect("ws://127.0.0.1:" + port + "/socket").channel("game:1");
      handle.join().then(() => handle.push("begin")).then(() => handle.push("slow")).catch(() => {});
    }`;
  const project = new UserProject({ "app.mjs": `const isFirst = true; ${app}` });
  const { program } = await project.serve(["dev", "app.mjs"]);
  await program.line("handles");

  project.write("app.mjs", `const isFirst = false; ${app}`);
  await program.line("attempt 2");
  expect(program.stdout + program.stderr).not.toContain("task has lost its node");
});

const answering = (text: string) => `
  import { createEndpoint } from "simurgh";
  const http = (request, response) => {
    if (request.url === "/hang") for (console.log("hangs"); ; );
    response.end(${text});
  };
  await createEndpoint({ sockets: {}, http }).listen(0);`;

test("a node in an endless loop is replaced too", async () => {
  const project = new UserProject({ "app.mjs": answering('"old"') });
  const { program, port, untilAnswer } = await project.serve(["dev", "app.mjs"]);
  await untilAnswer("old");

  const hanging = expect(fetch(`http://127.0.0.1:${port}/hang`)).rejects.toThrow();
  await program.line("hangs");
  project.write("app.mjs", answering('"new"'));

  await hanging;
  await untilAnswer("new");
});

test.each([...releaseVariants("before"), "after"])(
  "files that the program writes %s it listens cause no loop",
  async (when) => {
    const writing = `
    for (const name of ["page", "chunk"]) writeFileSync("public/" + name + ".js", "// " + Date.now());`;
    const app = (text: string) =>
      `import { writeFileSync } from "node:fs";
    ${when === "before" ? writing + answering(text) : answering(text) + writing}`;
    const project = new UserProject({ "app.mjs": app('"old"'), "public/index.html": "" });
    const { program, untilAnswer } = await project.serve(["dev", "app.mjs"]);

    await program.line("not restarting: public/page.js changes on every start");
    await untilAnswer("old");
    await lasting(1_000);
    expect(countOf(program.stdout, "restarting: public/page.js has changed")).toBe(4);

    project.write("app.mjs", app('"new"'));
    await untilAnswer("new");
    await lasting(1_000);
    expect(countOf(program.stdout, " has changed")).toBe(5);
  },
);

test.each([
  ["long after it listens", 'setTimeout(() => write("public/page.js"), 3_200);'],
  [
    "after it has imported it",
    'await import("./public/page.js"); setTimeout(() => write("public/page.js"), 100);',
  ],
])("a file that the program writes with the same content %s causes one restart", async (_when, writing) => {
  const app = `import { writeFileSync } from "node:fs";
    const write = (name) => { writeFileSync(name, "// the same"); console.log("has written"); };
    ${answering('"up"')} ${writing}`;
  const project = new UserProject({ "app.mjs": app, "public/page.js": "" });
  const { program } = await project.serve(["dev", "app.mjs"]);

  await until(() => countOf(program.stdout, "has written") === 2, "the second start has written", 30_000);
  await lasting(500);
  expect(countOf(program.stdout, "restarting: ")).toBe(1);
});

test("a module that the program generates and then imports causes no loop", async () => {
  const generating = `import { writeFileSync } from "node:fs";
    writeFileSync("routes.mjs", 'export const text = "generated"; // ' + Date.now());
    const { text } = await import("./routes.mjs");`;
  const project = new UserProject({ "app.mjs": generating + answering("text") });
  const { program, untilAnswer } = await project.serve(["dev", "app.mjs"]);

  await program.line("not restarting: routes.mjs changes on every start");
  await untilAnswer("generated");
});
