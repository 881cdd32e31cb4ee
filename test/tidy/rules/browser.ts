import { isReference, nameOf, type SourceFile, walk } from "../source-file.js";
import { importsOf, targetOf } from "./imports.js";

/** The entries that pages import. */
export const browserEntries = [
  "client",
  "react",
  "vue",
  "svelte",
  "bindings",
  "ai-client",
  "yjs-client",
  "publisher",
].map((name) => `src/${name}.ts`);

const pagePackages = /^(react|vue|svelte|yjs|y-protocols)(\/|$)/;
const nodeGlobals = ["Buffer", "process", "require", "setImmediate"];

/** What the code behind these entries uses of Node, or of a package that a page does not have. Each as "file:line: what". */
export function findUsesOfNode(files: readonly SourceFile[], entries: readonly string[]): string[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const reached = new Set(entries);
  const found: string[] = [];

  for (const path of reached) {
    const file = byPath.get(path);
    if (file === undefined) throw new Error(`${path} does not exist`);

    const report = (offset: number, what: string) => found.push(`${path}:${file.lineOf(offset)}: ${what}`);

    for (const { specifier, start, typeOnly } of importsOf(file)) {
      if (typeOnly) continue;
      if (specifier.startsWith(".")) reached.add(targetOf(path, specifier));
      else if (!pagePackages.test(specifier)) report(start, specifier);
    }

    walk(file.program, (node, [parent]) => {
      const name = nameOf(node) ?? "";
      if (nodeGlobals.includes(name) && isReference(node, parent)) report(node.start, name);
    });
  }
  return found;
}
