import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./debian-program.mjs";
import { run } from "./run.mjs";

/**
 * Installs a package from npm into the cache.
 *
 * @param {string} name
 * @param {string} version a version, range or tag
 * @returns {Promise<{ path: string } | { reason: string }>} the folder of the package
 */
export async function npmPackage(name, version) {
  const folder = join(cacheFolder, `npm-${name}-${version}`.replaceAll(/[^\w.-]/g, "_"));
  mkdirSync(folder, { recursive: true });
  const manifest = join(folder, "package.json");
  if (!existsSync(manifest)) writeFileSync(manifest, "{}\n");
  const options = ["--prefix", folder, "--no-audit", "--no-fund", "--ignore-scripts", "--loglevel=error"];
  const { code, output } = await run("npm", ["install", ...options, `${name}@${version}`]);
  const path = join(folder, "node_modules", name);
  // Without a network, the version in the cache is used.
  return code === 0 || existsSync(path) ? { path } : { reason: output.trim() };
}
