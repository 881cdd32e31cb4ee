/**
 * An application that emits declarations must be able to name each type that it gets from this package, and can import only the
 * entries. Otherwise its build fails with TS2742 or TS4058. Export the type, or tag the member that names it with `@internal`.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type HiddenType, hiddenTypes } from "./public-types.js";
import { readText, root } from "./repository.js";

const { exports }: { exports: Record<string, { types?: string }> } = JSON.parse(readText("package.json"));
const entries = Object.entries(exports).flatMap(([entry, { types }]) =>
  types === undefined ? [] : { name: entry.replace(".", "simurgh"), types },
);

let folder: string;
let hidden: Map<string, HiddenType[]>;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "simurgh-declarations-"));
  const output = ["--outDir", join(folder, "dist"), "--tsBuildInfoFile", join(folder, "build-info")];
  const args = ["-p", join(root, "src"), "--emitDeclarationOnly", "--noCheck", ...output];
  execFileSync(process.execPath, [join(root, "node_modules/typescript/bin/tsc"), ...args]);

  hidden = hiddenTypes(entries.map(({ types }) => join(folder, types)));
});

afterAll(() => rmSync(folder, { recursive: true }));

it.each(entries)("an entry exports each type that a signature of $name names", ({ types }) => {
  const lines = hidden
    .get(join(folder, types))
    ?.map(({ name, path, namedBy }) => `${name} of ${relative(folder, path)}, in ${namedBy}`);

  expect(lines).toEqual([]);
});
