import type { SourceFile } from "../source-file.js";
import { importsOf, targetOf } from "./imports.js";

/** Up to three files can have types that depend on each other. Biome has no such limit, and checks only the imports of values. */
const FILES_MAX = 3;

/** Returns the import cycles above the limit. */
export function findTypeCycles(files: readonly SourceFile[]): string[] {
  const imports = new Map(files.map((file) => [file.path, importedFiles(file)]));
  return stronglyConnected(imports)
    .filter((group) => group.length > FILES_MAX)
    .map((group) => group.sort().join(", "));
}

function importedFiles(file: SourceFile): string[] {
  return importsOf(file)
    .filter(({ specifier }) => specifier.startsWith("."))
    .map(({ specifier }) => targetOf(file.path, specifier));
}

/** The strongly connected components of a graph (Tarjan's algorithm). */
function stronglyConnected(graph: ReadonlyMap<string, readonly string[]>): string[][] {
  const groups: string[][] = [];
  const order = new Map<string, number>();
  const open: string[] = [];
  /** Returns the earliest open node that can be reached. */
  const visit = (node: string): number => {
    const own = order.size;
    order.set(node, own);
    open.push(node);
    let earliest = own;
    for (const next of graph.get(node) ?? []) {
      const seen = order.get(next);
      if (seen === undefined) earliest = Math.min(earliest, visit(next));
      else if (open.includes(next)) earliest = Math.min(earliest, seen);
    }
    if (earliest === own) groups.push(open.splice(open.indexOf(node)));
    return earliest;
  };
  for (const node of graph.keys()) if (!order.has(node)) visit(node);
  return groups;
}
