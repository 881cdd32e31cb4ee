/**
 * Builds the package, the bench and the examples. Prints nothing on success.
 * - `--package`: only the package, and `create-simurgh`.
 * - `--demo`: only the chat, and the ES modules of the package.
 */
import { chmodSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { writeBundle } from "./lib/bundle.mjs";
import { writeCommonJs, writeRootEntries } from "./lib/compatible-entries.mjs";
import { buildAndStamp, consumers, demoFolder, scopeOf } from "./lib/freshness.mjs";
import { run, scriptOf } from "./lib/run.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

/**
 * Runs one step of the build. Prints its output if it fails.
 *
 * @param {string} command
 * @param {readonly string[]} args
 */
async function step(command, args) {
  const { code, output } = await run(command, args);
  if (code === 0) return;
  process.stderr.write(output);
  process.exit(1);
}

/** Deletes the types of deleted source files. Otherwise they would be published. */
function prune() {
  if (!existsSync("dist")) return;
  for (const path of readdirSync("dist", { recursive: true, encoding: "utf8" })) {
    if (path.startsWith("cjs")) continue;
    const stem = path.match(/^(.*)\.d\.ts$/)?.[1];
    if (stem !== undefined && !existsSync(join("src", `${stem}.ts`))) rmSync(join("dist", path));
  }
}

/**
 * Runs the build script of a folder, if it has one.
 * @param {string} path
 */
async function runScript(path) {
  if (existsSync(path)) await step(process.execPath, [path]);
}

const scope = scopeOf(process.argv);
const projects = { all: ["."], package: ["src", ...consumers("package")], demo: [demoFolder] }[scope];

await buildAndStamp(scope, async () => {
  prune();
  await step(process.execPath, [scriptOf("typescript", "tsc"), "-b", ...projects]);
  await runScript(join("src", "dashboard", "web", "build.mjs"));
  await writeBundle();
  if (scope !== "demo") {
    await writeCommonJs();
    writeRootEntries();
  }
  for (const folder of consumers(scope)) await runScript(join(folder, "build.mjs"));
  chmodSync("dist/cli/main.js", 0o755);
});
