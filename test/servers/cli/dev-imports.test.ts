/** `simurgh dev` and the imported files outside the folder of the application. */

import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lasting } from "../../support/lasting.js";
import { UserProject } from "../../support/package/user-project.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireBun } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const formats = {
  module: {
    load: (name: string, from: string) => `import { ${name} } from "${from}";`,
    define: (name: string, value: string) => `export const ${name} = ${value};`,
  },
  commonjs: {
    load: (name: string, from: string) => `const { ${name} } = require("${from}");`,
    define: (name: string, value: string) => `exports.${name} = ${value};`,
  },
};

/** A server that imports a file of another folder, and a package of its workspace. */
function createWorkspace(type: keyof typeof formats, ending: "js" | "ts") {
  const { load, define } = formats[type];
  const app = `server/app.${ending}`;
  const source = `
    ${load("createEndpoint", "simurgh")} ${load("rule", `../shared/rule.${ending}`)} ${load("word", "words")}
    createEndpoint({ sockets: {}, http: (_request, response) => response.end(word + rule) }).listen(0);`;
  const files = {
    "package.json": JSON.stringify({ type }),
    "packages/words/package.json": JSON.stringify({ type, exports: `./index.${ending}` }),
    [app]: source,
  };

  const project = new UserProject(files, ending === "ts" ? ["tsx"] : []);
  symlinkSync("../packages/words", join(project.folder, "node_modules/words"));

  const setRule = (value: string) => project.write(`shared/rule.${ending}`, define("rule", value));
  const setWord = (word: string) =>
    project.write(`packages/words/index.${ending}`, define("word", `"${word}"`));
  setWord("a");
  return { project, app, setRule, setWord };
}

test.each([
  ["module", "js"],
  ...releaseVariants(["commonjs", "js"], ["module", "ts"]),
  ["commonjs", "ts"],
] as const)("simurgh dev restarts after a change of an imported file: %s, %s", async (type, ending) => {
  const { project, app, setRule, setWord } = createWorkspace(type, ending);
  // Node 22 reports an ES module only after it has parsed it, so there the first start must succeed.
  const isReportedLate = type === "module" && process.version.startsWith("v22.");
  setRule(isReportedLate ? "0" : "{ syntax error");
  const { program, untilAnswer } = await project.serve(["dev", app]);
  if (isReportedLate) {
    await untilAnswer("a0");
    setRule("{ syntax error");
  }
  await program.line("waiting for a change");

  setRule("1");
  await untilAnswer("a1");

  setWord("b");
  await untilAnswer("b1");

  // As a build does.
  rmSync(join(project.folder, "shared"), { recursive: true });
  setRule("2");
  await untilAnswer("b2");
});

test("simurgh dev waits for a build that has deleted the folder of the application", async () => {
  const built = (text: string) => `import { createEndpoint } from "simurgh";
    await createEndpoint({ sockets: {}, http: (_request, response) => response.end("${text}") }).listen(0);`;
  const project = new UserProject({ "dist/main.mjs": built("old") });
  const { untilAnswer } = await project.serve(["dev", "dist/main.mjs"]);
  await untilAnswer("old");

  rmSync(join(project.folder, "dist"), { recursive: true });
  await lasting(500);
  project.write("dist/main.mjs", built("new"));
  await untilAnswer("new");
});

test("the child processes and threads of an application send it only their own messages", async () => {
  const project = new UserProject({
    "child.mjs": 'import "node:os"; process.send("child"); process.disconnect();',
    "thread.mjs": 'import { parentPort } from "node:worker_threads"; parentPort.postMessage("thread");',
    "app.mjs": `
      import { fork } from "node:child_process";
      import { once } from "node:events";
      import { Worker } from "node:worker_threads";
      const first = [await once(fork("./child.mjs"), "message"), await once(new Worker("./thread.mjs"), "message")];
      console.log("first", JSON.stringify(first.map(([message]) => message)));`,
  });
  const { program } = await project.serve(["dev", "app.mjs"]);

  expect(await program.line("first ")).toBe('first ["child","thread"]');
});

const bun = requireBun();
test.skipIf(bun.missing)("simurgh dev restarts after a change of an imported file on Bun", async () => {
  const { project, app, setRule, setWord } = createWorkspace("module", "ts");
  setRule("1");
  const { program, untilAnswer } = await project.serve(["dev", app], bun.path);
  await untilAnswer("a1");

  setRule("{ syntax error");
  await until(() => program.stdout.includes("waiting for a change"), "the node fails");

  setRule("2");
  await untilAnswer("a2");

  setWord("b");
  await untilAnswer("b2");
});
