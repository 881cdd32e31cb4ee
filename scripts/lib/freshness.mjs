import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";

/**
 * What a build makes: everything in this repository, only this package and `create-simurgh`, or only what `npm start` runs.
 *
 * @typedef {"all" | "package" | "demo"} Scope
 */

/**
 * What an installation is for. `tools` has the packages of the root and of `npm test`. The scopes other than `all` need only the root's.
 *
 * @typedef {Scope | "tools"} Purpose
 */

/** @type {readonly Scope[]} */
const scopes = ["all", "package", "demo"];
export const demoFolder = "examples/chat";
export const toolsFolder = "test";

/** Has a line with the fingerprint of each scope that is built. */
const stampFile = ".simurgh/built";
/** Where npm lists what it has installed. */
const npmListing = "node_modules/.package-lock.json";
/** The link through which the examples import this package. */
export const ownLink = "node_modules/simurgh";

const generated = new Set(["dist", "node_modules", ".simurgh"]);
const buildScripts = ["build", "lib/bundle", "lib/compatible-entries", "lib/entries"].map(
  (name) => `scripts/${name}.mjs`,
);
const inputs = ["package-lock.json", "tsconfig.base.json", "tsconfig.json", "src", ...buildScripts];

/**
 * The scope that the arguments of a script ask for, with `--package` or `--demo`.
 *
 * @param {readonly string[]} args
 * @returns {Scope}
 */
export const scopeOf = (args) => scopes.find((scope) => args.includes(`--${scope}`)) ?? "all";

/**
 * Folders of the other packages of this repository that are built with this package.
 *
 * @param {Scope} [scope]
 */
export function consumers(scope = "all") {
  if (scope === "package") return ["create-simurgh"].filter((folder) => existsSync(folder));
  if (scope === "demo") return [demoFolder];

  const examples = existsSync("examples")
    ? readdirSync("examples").map((name) => join("examples", name))
    : [];
  return ["load", "load/examples", "create-simurgh", "bench", ...examples].filter(
    (folder) => existsSync(join(folder, "tsconfig.json")) || existsSync(join(folder, "build.mjs")),
  );
}

/**
 * @param {string} path a file or folder
 * @returns {string[]} all files in it, in a fixed order
 */
function filesOf(path) {
  if (!existsSync(path)) return [];
  const entries = readdirSync(path, { withFileTypes: true }).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry) => {
    if (generated.has(entry.name)) return [];
    const below = join(path, entry.name);
    return entry.isDirectory() ? filesOf(below) : [below];
  });
}

/** A hash of all source files of the build. */
function fingerprint(/** @type {Scope} */ scope) {
  const hash = createHash("sha256").update(scope);
  const folders = ["src", ...consumers(scope)];
  const files = [...inputs.filter((path) => path !== "src"), ...folders.flatMap(filesOf)];
  for (const file of files) hash.update(`${file}\0`).update(readFileSync(file)).update("\0");
  return hash.digest("hex");
}

/**
 * Whether the last build is up to date.
 *
 * @param {Scope} scope
 * @returns {boolean}
 */
export function isBuilt(scope) {
  const others = consumers(scope).map((folder) => join(folder, "dist"));
  if (![stampFile, "dist/cli/main.js", ...others].every((path) => existsSync(path))) return false;
  return readFileSync(stampFile, "utf8").includes(fingerprint(scope));
}

/**
 * Runs a build and stores the hash of its sources. The hash is computed first, so that a change during the build makes
 * it outdated. All scopes write to `dist`, so the hashes of outdated scopes are dropped: their sources may return, but their output
 * is gone.
 *
 * @param {Scope} scope
 * @param {() => Promise<void>} build
 */
export async function buildAndStamp(scope, build) {
  mkdirSync(".simurgh", { recursive: true });
  const upToDate = scopes.filter((other) => scope === "all" || other === scope || isBuilt(other));
  const stamp = upToDate.map(fingerprint).join("\n");

  writeFileSync(stampFile, "");
  await build();
  writeFileSync(stampFile, stamp);
}

/**
 * @param {string} path a lockfile
 * @returns {Map<string, { version?: string, integrity?: string, dependencies?: object, devDependencies?: object }>} by folder
 */
const packagesIn = (path) => new Map(Object.entries(JSON.parse(readFileSync(path, "utf8")).packages));

/**
 * Where npm may install a dependency of a folder: in that folder, or in any above it.
 *
 * @param {string} name
 * @param {string} folder
 * @returns {string[]}
 */
function placesOf(name, folder) {
  const place = posix.join(folder, "node_modules", name);
  return folder === "" || folder === "." ? [place] : [place, ...placesOf(name, posix.dirname(folder))];
}

/** Whether npm has installed all workspaces, even if they are outdated now. The demo's workspace is never installed without the others. */
export const hasWorkspaces = () => existsSync(npmListing) && packagesIn(npmListing).has(demoFolder);

/** Whether npm has installed the tools, even if they are outdated now. */
export const hasTools = () => existsSync(npmListing) && packagesIn(npmListing).has(toolsFolder);

/**
 * Whether `node_modules` has the dependencies for a purpose, and all its packages have the versions of the lockfile.
 *
 * @param {Purpose} purpose
 */
export function isInstalled(purpose) {
  if ((purpose === "demo" || purpose === "tools") && !existsSync(ownLink)) return false;
  if (!existsSync(npmListing)) return false;
  const installed = packagesIn(npmListing);

  return [...packagesIn("package-lock.json")].every(([folder, wanted]) => {
    if (folder.includes("node_modules/")) {
      const found = installed.get(folder);
      return (
        found === undefined || (found.version === wanted.version && found.integrity === wanted.integrity)
      );
    }

    const isNeeded = folder === "" || purpose === "all" || (purpose === "tools" && folder === toolsFolder);
    if (!isNeeded) return true;

    // The files for an image do not include every workspace.
    if (!existsSync(join(folder, "package.json"))) return true;

    const names = Object.keys({ ...wanted.dependencies, ...wanted.devDependencies });
    return names.every((name) => placesOf(name, folder).some((place) => installed.has(place)));
  });
}
