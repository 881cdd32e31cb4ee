import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";

/** The release that the benchmarks compare this version with. */
export const LAST_RELEASE = "0.6.0";

/** The release that the limits of the gate refer to. */
export const GATE_RELEASE = "0.3.0";

const ROOT = new URL("../../../../", import.meta.url);

/** Unpacks the frozen bundle to where it finds the packages of this repository, and returns its address. */
export function releaseEntry(release: string): string {
  const bundle = readFileSync(new URL(`test/fixtures/releases/${release}.mjs.br`, ROOT));
  const folder = new URL(".simurgh/releases/", ROOT);
  const entry = new URL(`${release}.mjs`, folder);
  // Another process may be reading the module.
  const draft = `${fileURLToPath(entry)}.${process.pid}`;

  mkdirSync(folder, { recursive: true });
  writeFileSync(draft, brotliDecompressSync(bundle));
  renameSync(draft, entry);
  return entry.href;
}
