/** The entries of the package, and the modules behind them. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { build } from "esbuild";

/** The entries that pages import. */
export const browserEntries = ["client", "react", "vue", "svelte", "bindings", "ai-client", "yjs-client"];

/**
 * The ES modules in `exports`, such as `./dist/testing/index.js`.
 *
 * @returns {string[]}
 */
export function exportedModules() {
  const { exports: entries } = JSON.parse(readFileSync("package.json", "utf8"));
  return Object.values(entries).flatMap((entry) => [entry.default ?? [], entry.node ?? []].flat());
}

/**
 * The absolute paths of some modules, and of all modules of this package that they import, also dynamically.
 *
 * @param {string[]} entryPoints
 */
export async function modulesOf(entryPoints) {
  const { metafile } = await build({
    entryPoints,
    outdir: "dist",
    bundle: true,
    format: "esm",
    platform: "node",
    packages: "external",
    metafile: true,
    write: false,
    logLevel: "error",
  });
  return Object.keys(metafile.inputs).map((path) => resolve(path));
}
