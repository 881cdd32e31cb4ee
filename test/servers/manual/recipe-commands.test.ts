/** Starts the server of each recipe with the commands that its page prints. `npm run test:versions` does so on each version of Node. */

import { chmodSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { untilGone } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { codeBlocks, isAvailable, packagesOf, pageFiles } from "../../support/manual/code-blocks.js";
import { root } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";
import { descendants, startProgram } from "../../support/program.js";
import { isThorough } from "../../support/rounds.js";

/** This recipe prints no server. It explains `examples/team-chat`, which `test/browser/team-chat.test.ts` starts. */
const teamChat = "chat.md";

const pages = readdirSync(join(root, "docs/recipes"))
  .filter((name) => name !== teamChat)
  // The commands differ little, and `test/examples` runs the code of each recipe.
  .filter((name) => isThorough || ["board.md", "next.md"].includes(name))
  .map((name) => `docs/recipes/${name}`);

/** The files of a page, in a project as `docs/install.md` creates it. The packages of this repository stand in for `npm install`. */
function createProject(page: string): UserProject {
  const files = pageFiles(codeBlocks(page)).map(({ path, text }) => [path.slice(page.length + 1), text]);
  const packages = new Set([...packagesOf("docs/install.md"), ...packagesOf(page)].filter(isAvailable));
  // A project of Next has no type.
  const manifest = page.endsWith("/next.md") ? {} : { type: "module" };
  const project = new UserProject(
    { "package.json": JSON.stringify(manifest), ...Object.fromEntries(files) },
    [...packages],
  );

  const command = join(project.folder, "node_modules/.bin/simurgh");
  mkdirSync(dirname(command));
  symlinkSync("../simurgh/dist/cli/main.js", command);
  chmodSync(command, 0o755);
  return project;
}

test.each(pages)("the server of %s starts with the printed commands", async (page) => {
  const script = codeBlocks(page).find(({ language, text }) => language === "sh" && /simurgh up/.test(text));
  const port = await freePort();
  const env = {
    PORT: String(port),
    PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
    // No recipe connects before its first client.
    DATABASE_URL: `postgresql://127.0.0.1:${await freePort()}/none`,
    npm_config_offline: "true",
  };

  const shell = startProgram("sh", ["-ec", script?.text ?? "exit 1"], env, createProject(page).folder);
  await shell.line("ready ");
  const processes = descendants(shell.pid);
  onTestFinished(async () => {
    for (const pid of processes) stop(pid);
    await untilGone(processes);
  });

  expect((await ask(port, "/ready")).status).toBe(200);
});

function stop(pid: number): void {
  try {
    process.kill(pid, "SIGTERM");
  } catch {
    // It has ended with its parent.
  }
}
