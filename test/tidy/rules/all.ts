import { basicLayers, foldersOf, layers } from "../../../scripts/lib/layers.mjs";
import { readText } from "../repository.js";
import type { Rule, SourceFile } from "../source-file.js";
import { exportDocs } from "./export-docs.js";
import { folderImports } from "./folders.js";
import { publicEntries, reExports } from "./imports.js";
import { localReferences } from "./local-references.js";
import { noPrograms, noSkips, noSleep, testLayers } from "./test-habits.js";
import { timeAndRandom } from "./time-and-random.js";
import { typeDirectives } from "./type-directives.js";

/** The public entries of the package with the source file of each: "simurgh/testing" -> "src/testing/index.ts". */
export function publicEntryFiles(): Map<string, string> {
  const { exports: entries } = JSON.parse(readText("package.json")) as {
    exports: Record<string, string | { default: string }>;
  };
  return new Map(
    Object.entries(entries).map(([entry, target]) => {
      const file = typeof target === "string" ? target : target.default;
      return [entry.replace(".", "simurgh"), file.replace("./dist/", "src/").replace(/\.js$/, ".ts")];
    }),
  );
}

/** The rules that check a single file. */
export function allRules(): Rule[] {
  const entries = publicEntryFiles();
  return [
    folderImports,
    publicEntries([...entries.keys()]),
    reExports([...entries.values(), "src/client-node.ts"]),
    timeAndRandom,
    typeDirectives,
    exportDocs,
    noSleep,
    noSkips,
    noPrograms(foldersOf(basicLayers)),
    testLayers(foldersOf(layers)),
    localReferences,
  ];
}

/** The violations of a rule in a file, as "file:line: rule: what". */
export function breaks(rule: Rule, file: SourceFile): string[] {
  if (!rule.applies(file.path)) return [];
  const all = rule.check(file).map(({ line, what }) => `${file.path}:${line}: ${rule.name}: ${what}`);
  return [...new Set(all)];
}
