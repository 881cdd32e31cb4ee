import { posix } from "node:path";
import { type Finding, isNode, type Rule, type SourceFile, walk } from "../source-file.js";

interface Import {
  readonly specifier: string;
  readonly start: number;
  readonly typeOnly: boolean;
}

/** Modules in types such as `import("./x.js").X`. */
function typeImports(file: SourceFile): Import[] {
  if (!file.text.includes("import(")) return [];

  const found: Import[] = [];
  walk(file.program, ({ type, source, start }) => {
    if (type !== "TSImportType" || !isNode(source)) return;
    found.push({ specifier: String(source.value), start, typeOnly: true });
  });
  return found;
}

/** All imported modules: imports, re-exports, dynamic imports with a constant, and types. */
export function importsOf(file: SourceFile): Import[] {
  const { staticImports, staticExports, dynamicImports } = file.module;
  const typed = (start: number) => /^(import|export)\s+type\b/.test(file.text.slice(start, start + 20));
  return [
    ...typeImports(file),
    ...staticImports.map((one) => ({
      specifier: one.moduleRequest.value,
      start: one.start,
      typeOnly: typed(one.start) || (one.entries.length > 0 && one.entries.every((entry) => entry.isType)),
    })),
    ...staticExports.flatMap((one) => {
      const request = one.entries.find((entry) => entry.moduleRequest !== null)?.moduleRequest;
      if (request === undefined || request === null) return [];
      return [{ specifier: request.value, start: one.start, typeOnly: one.entries.every((e) => e.isType) }];
    }),
    ...dynamicImports.flatMap((one) => {
      const literal = file.text.slice(one.moduleRequest.start, one.moduleRequest.end);
      if (!/^["'`][^"'`$]*["'`]$/.test(literal)) return [];
      return [{ specifier: literal.slice(1, -1), start: one.start, typeOnly: false }];
    }),
  ];
}

function findAll(file: SourceFile, fault: (one: Import) => string | undefined): Finding[] {
  return importsOf(file).flatMap((one) => {
    const what = fault(one);
    return what === undefined ? [] : [{ line: file.lineOf(one.start), what }];
  });
}

/** The source file that a relative import names. */
export function targetOf(importer: string, specifier: string): string {
  return posix.join(posix.dirname(importer), specifier).replace(/\.js$/, ".ts");
}

/** Examples and benchmarks import only the documented entries of the package. */
export const publicEntries = (entries: readonly string[]): Rule => ({
  name: "public entries",
  applies: (path) => /^(examples|bench|load)\//.test(path),
  check: (file) =>
    findAll(file, ({ specifier }) => {
      const target = specifier.startsWith(".") ? posix.join(posix.dirname(file.path), specifier) : specifier;
      if (/^(src|dist)\//.test(target)) return `${specifier} is an internal file of the package`;
      if (!/^simurgh(\/|$)/.test(target) || entries.includes(target)) return undefined;
      return `${specifier} is not a public entry`;
    }),
});

/** Only entry files re-export. `entryFiles` are the sources of the public entries. */
export const reExports = (entryFiles: readonly string[]): Rule => ({
  name: "re-exports",
  applies: (path) => path.startsWith("src/") && !entryFiles.includes(path),
  check: (file) =>
    file.module.staticExports
      .filter((one) => one.entries.some((entry) => entry.moduleRequest !== null))
      .map((one) => ({ line: file.lineOf(one.start), what: "only entry files re-export" })),
});
