/**
 * `npm run test:random`: runs the tests with random input, and the simulators, with a new seed. A failure prints the command that repeats
 * it. `SIMURGH_SEED` repeats the whole run.
 */
import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { fileURLToPath } from "node:url";
import { basicLayers, foldersOf } from "./lib/layers.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

const seed = process.env.SIMURGH_SEED ?? String(randomInt(1_000_000_000));
console.log(`SIMURGH_SEED=${seed}`);

const folders = foldersOf(basicLayers.filter(({ name }) => name === "features"));
const files = [
  "test/load/parts.test.ts",
  "test/load/inbox.test.ts",
  "test/servers/limits/bad-input-fuzz.test.ts",
];
const commands = [
  ["test", "--", ...folders, ...files],
  ["run", "sim", "--", "--from", seed, "--seeds", "200"],
  ["run", "sim", "--", "--from", seed, "--seeds", "5000", "--only", "history"],
];

for (const args of commands) {
  const { status } = spawnSync("npm", args, {
    stdio: "inherit",
    env: { ...process.env, SIMURGH_SEED: seed, SIMURGH_THOROUGH: "1" },
  });
  if (status !== 0) process.exitCode = 1;
}
