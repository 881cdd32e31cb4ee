import { posix } from "node:path";
import { type Finding, isNode, type Rule, type SourceFile, walk } from "../source-file.js";

/** The allowed imports of each layer under `src`. `/x` at the end: only that module. */
const layers: Readonly<Record<string, readonly string[]>> = {
  core: ["core"],
  contracts: ["contracts", "core"],
  runtime: ["runtime", "contracts", "core"],
  auth: [
    "auth",
    "contracts",
    "core",
    "runtime/errors",
    "runtime/options/option-checks",
    "runtime/options/read-options",
  ],
  edges: ["edges", "auth", "runtime", "contracts", "core"],
  testing: ["testing", "client/wire", "runtime", "contracts", "core"],
  cli: ["cli", "dashboard", "entry", "edges", "auth", "runtime", "contracts", "core"],
  dashboard: ["dashboard", "entry", "edges", "auth", "runtime", "contracts", "core"],
  client: ["client", "core"],
  publisher: ["publisher", "core"],
  bindings: ["bindings", "client"],
  react: ["react", "bindings"],
  vue: ["vue", "bindings"],
  svelte: ["svelte", "bindings"],
  ai: ["ai", "runtime"],
  "ai-client": ["ai-client", "ai/chat-state", "bindings", "client"],
  entry: [
    "entry",
    "ai",
    "ai-client",
    "client",
    "publisher",
    "bindings",
    "react",
    "vue",
    "svelte",
    "dashboard",
    "testing",
    "edges",
    "auth",
    "runtime",
    "contracts",
    "core",
  ],
};

/** What a layer may import types from in addition. Browsers do not load these modules. */
const typeOnlyLayers: Readonly<Record<string, readonly string[]>> = {
  client: ["runtime"],
  publisher: ["runtime"],
  react: ["client"],
  vue: ["client"],
  svelte: ["client"],
  testing: ["client"],
};

/** Layers that can import only types from packages and Node.js, or nothing. */
const packages: Readonly<Record<string, "none" | "types">> = { core: "none", contracts: "types" };

/** The layer of a file under `src`. Files directly in `src` are entries. */
function layerOf(path: string): string {
  const parts = path.split("/");
  return parts.length === 2 ? "entry" : (parts[1] ?? "");
}

/** The edge of a file: its kind, and the name of its folder if there is one. */
function edgeOf(path: string): { kind: string; own: string | undefined } {
  const [, , kind = "", ...rest] = path.split("/");
  return { kind, own: rest.length > 1 ? rest[0] : undefined };
}

const usedByServers = ["servers/", "streams/", "system/"];

/** What an edge may import of the others, beside `usedByAll`. */
const usedByEdge: Readonly<Record<string, readonly string[]>> = {
  postgres: usedByServers,
  redis: usedByServers,
  nats: usedByServers,
  streams: ["servers/"],
  servers: ["system/"],
  stores: ["system/", "servers/cursors.js", "servers/key-pages.js"],
  pubsub: ["servers/"],
};

/** The memory of the process, which the default limits of the engines follow. */
const usedByAll = ["system/memory.js", "system/queue-limit.js"];

/** The folders within these edges are alternatives, which do not know each other. */
const hasAlternatives = (kind: string) => !["postgres", "redis", "nats", "servers"].includes(kind);

function crossesEdges(from: string, to: string): boolean {
  const [a, b] = [edgeOf(from), edgeOf(to)];
  if (a.kind === b.kind)
    return hasAlternatives(a.kind) && a.own !== undefined && b.own !== undefined && a.own !== b.own;

  const ofEngine = from === `src/edges/${a.kind}/${a.kind}-engine.ts` ? ["pubsub/broker/"] : [];
  const allowed = [...usedByAll, ...(usedByEdge[a.kind] ?? []), ...ofEngine];
  return !allowed.some((start) => to.startsWith(`src/edges/${start}`));
}

function faultOfRelative(from: string, specifier: string, typeOnly: boolean): string | undefined {
  const to = posix.normalize(posix.join(posix.dirname(from), specifier));
  if (!to.startsWith("src/")) return `${specifier} is outside of src`;
  const [layer, other] = [layerOf(from), layerOf(to)];
  const allowed = [...(layers[layer] ?? []), ...((typeOnly && typeOnlyLayers[layer]) || [])];
  if (allowed.length === 0) return `src/${layer} has no import rules: add them here`;
  const mayImport = allowed.some((rule) => rule === other || (rule.includes("/") && to === `src/${rule}.js`));
  if (!mayImport) return `${layer} must not import ${other} (${specifier})`;
  if (layer === "edges" && other === "edges" && crossesEdges(from, to)) {
    return `edges of different folders must not import each other (${specifier})`;
  }
  return undefined;
}

function faultOfPackage(from: string, specifier: string, typeOnly: boolean): string | undefined {
  const layer = layerOf(from);
  const allowed = packages[layer];
  if (allowed === undefined) return undefined;
  if (allowed === "types" && typeOnly && !specifier.startsWith("node:")) return undefined;
  return `${layer} must not import ${specifier}`;
}

interface Import {
  readonly specifier: string;
  readonly start: number;
  readonly typeOnly: boolean;
}

/** Modules in types such as `import("./x.js").X`. */
function typeImports(file: SourceFile): Import[] {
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

/** The allowed imports within `src`. */
export const layerImports: Rule = {
  name: "layer imports",
  applies: (path) => path.startsWith("src/"),
  check: (file) =>
    findAll(file, ({ specifier, typeOnly }) =>
      specifier.startsWith(".")
        ? faultOfRelative(file.path, specifier, typeOnly)
        : faultOfPackage(file.path, specifier, typeOnly),
    ),
};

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
