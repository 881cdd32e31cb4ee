/**
 * `npm run test:windows`: runs the demo, the quickstart, the tutorial and `npm test` with Node and PowerShell for Windows, under Wine.
 *
 * This needs Linux, Wine 10 or newer, and `micromamba`. Arguments go to Vitest, such as `demo`.
 */
import { spawnSync } from "node:child_process";
import { copyFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { condaPackage } from "./lib/conda-package.mjs";
import { cacheFolder } from "./lib/debian-program.mjs";
import { prepareFirst } from "./lib/prepare-first.mjs";

/** In Wine 8, npm cannot connect to its registry. */
const WINE_VERSION_MIN = 10;

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

/**
 * @param {string} reason
 * @returns {never}
 */
function fail(reason) {
  console.error(reason);
  process.exit(1);
}

function wineVersion() {
  const { stdout } = spawnSync("wine", ["--version"], { encoding: "utf8" });
  return Number(/\d+/.exec(stdout ?? ""));
}

/**
 * @param {string} name
 * @param {string} version
 */
async function forWindows(name, version) {
  const found = await condaPackage(name, version, cacheFolder, "win-64");
  return "path" in found ? found.path : fail(found.reason);
}

if (wineVersion() < WINE_VERSION_MIN) fail(`install Wine ${WINE_VERSION_MIN} or newer, as in Debian 13`);
prepareFirst();

const node = await forWindows("nodejs", process.env.NODE_VERSION ?? "22");
// Node's own installer has these, and PowerShell prefers them to npm.cmd.
for (const name of ["npm.ps1", "npx.ps1"])
  copyFileSync(`${node}/node_modules/npm/bin/${name}`, `${node}/${name}`);

const env = {
  ...process.env,
  SIMURGH_WINDOWS_NODE: node,
  SIMURGH_WINDOWS_POWERSHELL: await forWindows("powershell", "7.5"),
};
const args = ["run", "--config", "test/windows/vitest.config.ts", ...process.argv.slice(2)];
process.exit(spawnSync("node_modules/.bin/vitest", args, { stdio: "inherit", env }).status ?? 1);
