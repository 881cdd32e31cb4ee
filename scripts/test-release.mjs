/**
 * `npm run test:release [-- suite…]`: everything to run before a release. A suite that fails, or lacks a program, doesn't stop the others.
 */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

/** @type {Record<string, { script: readonly string[], env?: NodeJS.ProcessEnv }>} */
const suites = {
  // It comes first, because it installs most of the programs that the others need. With `CI=true`, it fails if it can't.
  all: { script: ["test:all"], env: { SIMURGH_THOROUGH: "1", CI: "true" } },
  random: { script: ["test:random"] },
  browsers: { script: ["test:browsers"] },
  frameworks: { script: ["test:frameworks"] },
  platforms: { script: ["test:platforms"], env: { CI: "true" } },
  kubernetes: { script: ["test:kubernetes"] },
  compose: { script: ["test:compose"] },
  windows: { script: ["test:windows"] },
  versions: { script: ["test:versions"] },
  bench: { script: ["bench", "--", "check"] },
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(suites);
const unknown = chosen.filter((name) => !Object.hasOwn(suites, name));
if (unknown.length > 0) {
  console.error(`unknown: ${unknown.join(", ")}; known: ${Object.keys(suites).join(", ")}`);
  process.exit(2);
}

const results = Object.entries(suites)
  .filter(([name]) => chosen.includes(name))
  .map(([name, { script, env }]) => {
    const startMs = performance.now();
    const { status, error } = spawnSync("npm", ["run", ...script], {
      stdio: "inherit",
      env: { ...process.env, ...env },
    });
    if (error !== undefined) console.error(`cannot run npm: ${error.message}`);

    return { name, isOk: status === 0, minutes: (performance.now() - startMs) / 60_000 };
  });

console.log();
for (const { name, isOk, minutes } of results)
  console.log(
    `${name.padEnd(10)} ${(isOk ? "ok" : "FAILED").padEnd(6)} ${minutes.toFixed(1).padStart(6)} min`,
  );

const failed = results.filter(({ isOk }) => !isOk).length;
console.log(`suites: ${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
