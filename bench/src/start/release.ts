import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The last release with one file for each module. */
export const RELEASE = "0.4.0";
const COMMIT = "d11094a";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/**
 * Builds the release from the history of this repository, and returns its folder. Its frozen copy in `test/fixtures/releases` is a
 * bundle, which starts faster than the release did.
 */
export function buildRelease(): string {
  const folder = join(ROOT, ".simurgh", "releases", RELEASE);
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
      `cannot read release ${RELEASE} from git; in a shallow clone, run git fetch --unshallow`,
      { cause },
    );
  }
}
