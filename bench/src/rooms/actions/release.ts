import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";

/** The release that this version is compared with. */
export const RELEASE = "0.3.0";

const ROOT = new URL("../../../../", import.meta.url);

/** Unpacks the frozen bundle to where it finds the packages of this repository, and returns its address. */
export function releaseEntry(): string {
  const bundle = readFileSync(new URL(`test/fixtures/releases/${RELEASE}.mjs.br`, ROOT));
  const folder = new URL(".simurgh/releases/", ROOT);
  const entry = new URL(`${RELEASE}.mjs`, folder);
  // Another process may be reading the module.
  const draft = `${fileURLToPath(entry)}.${process.pid}`;

  mkdirSync(folder, { recursive: true });
  writeFileSync(draft, brotliDecompressSync(bundle));
  renameSync(draft, entry);
  return entry.href;
}
