/**
 * `npm run test:versions [-- part…]`: tests several versions of the programs and packages around Simurgh, and writes the tested
 * versions to docs/runtimes.md. Versions that this machine cannot get are listed, and a part without any tested version is a failure.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parts } from "./lib/outside-parts.mjs";
import { prepareFirst } from "./lib/prepare-first.mjs";
import { run } from "./lib/run.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const page = "docs/runtimes.md";
/** Ends a run of Vitest that hangs. */
const vitestLimitMs = 30 * 60_000;

/**
 * Runs the tests of a part with one version. Prints the result, and the output of a failure.
 *
 * @param {import("./lib/outside-parts.mjs").Part} part
 * @param {import("./lib/outside-parts.mjs").Found} found
 */
async function passes({ name, tests }, { version, env, node = process.execPath, folders = [] }) {
  const startMs = performance.now();
  const vitest = join("node_modules", "vitest", "vitest.mjs");
  const files = [...tests.map((test) => `test/${test}.test.ts`), ...folders];
  const { code, output } = await run(node, [vitest, "run", ...files], {
    env: { ...process.env, NO_COLOR: "1", SIMURGH_THOROUGH: "1", ...env },
    limitMs: vitestLimitMs,
  });
  const [, counts = "no tests"] = /^ +Tests +(.*)$/m.exec(output) ?? [];
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(0);
  console.log(`${code === 0 ? "ok    " : "FAILED"} ${name} ${version}: ${counts} in ${seconds} s`);
  if (code !== 0) console.log(output);
  return code === 0;
}

/**
 * Writes the versions of a part into the table of the documentation.
 *
 * @param {string} name
 * @param {readonly string[]} versions
 */
function document(name, versions) {
  const lines = readFileSync(page, "utf8").split("\n");
  const head = lines.indexOf("| Part | Versions |");
  if (head < 0) throw new Error(`${page} has no table for the versions`);
  const end = lines.indexOf("", head);
  const others = lines.slice(head + 2, end).filter((row) => !row.startsWith(`| ${name} |`));
  const rows = [...others, `| ${name} | ${versions.join(", ")} |`].toSorted();
  writeFileSync(page, [...lines.slice(0, head + 2), ...rows, ...lines.slice(end)].join("\n"));
}

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts);
const unknown = chosen.filter((name) => !(name in parts));
if (unknown.length > 0) {
  console.error(`unknown: ${unknown.join(", ")}; known: ${Object.keys(parts).join(", ")}`);
  process.exit(2);
}

prepareFirst();

for (const part of chosen.map((name) => parts[name])) {
  if (part === undefined) continue;
  const tested = [];
  for (const [wanted, get] of part.versions) {
    const found = await get();
    if ("reason" in found) console.log(`not available: ${part.name} ${wanted}: ${found.reason}`);
    else {
      if (!found.version.startsWith(wanted))
        console.log(`not available: ${part.name} ${wanted}; ${found.version} is tested instead`);
      if (await passes(part, found)) tested.push(found.version);
      else process.exitCode = 1;
    }
  }
  if (tested.length > 0) document(part.name, tested);
  else process.exitCode = 1;
}
