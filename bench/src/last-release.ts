/** The release that the benchmarks and the gate compare this version with. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { brotliDecompressSync } from "node:zlib";

export const LAST_RELEASE = "0.7.0";
const COMMIT = "ce1bad4d";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The address of the release's frozen client. */
export const releaseClient = pathToFileURL(
  join(ROOT, `test/fixtures/release-clients/${LAST_RELEASE}.mjs`),
).href;

/** Unpacks the frozen bundle to where it finds the packages of this repository, and returns its address. */
export function releaseEntry(): string {
  const bundle = readFileSync(join(ROOT, `test/fixtures/releases/${LAST_RELEASE}.mjs.br`));
  const folder = join(ROOT, ".simurgh", "releases");
  const entry = join(folder, `${LAST_RELEASE}.mjs`);
  // Another process may be reading the module.
  const draft = `${entry}.${process.pid}`;

  mkdirSync(folder, { recursive: true });
  writeFileSync(draft, brotliDecompressSync(bundle));
  renameSync(draft, entry);
  return pathToFileURL(entry).href;
}

/**
 * Builds the release from the history of this repository, and returns its folder. Its frozen copy in `test/fixtures/releases` is a
 * bundle, which starts faster than the release did.
 */
export function buildRelease(): string {
  const folder = join(ROOT, ".simurgh", "releases", LAST_RELEASE);
  // The link is made last, so it shows that the sources are complete.
  const packages = join(folder, "node_modules");

  if (!existsSync(packages)) {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    execFileSync("tar", ["-x", "-C", folder], { input: sources() });
    symlinkSync(join(ROOT, "node_modules"), packages);
  }

  execFileSync(process.execPath, [join(folder, "scripts/prepare.mjs"), "--package", "--build-only"]);
  return folder;
}

function sources(): Buffer {
  const paths = [
    "src",
    "scripts",
    "package.json",
    "package-lock.json",
    "tsconfig.json",
    "tsconfig.base.json",
  ];

  try {
    return execFileSync("git", ["archive", COMMIT, ...paths], { cwd: ROOT, maxBuffer: 100_000_000 });
  } catch (cause) {
    throw new Error(
      `cannot read release ${LAST_RELEASE} from git; in a shallow clone, run git fetch --unshallow`,
      { cause },
    );
  }
}
