import { describe, expect, it } from "vitest";
import { allRules, breaks } from "./rules/all.js";
import { findUsesOfNode } from "./rules/browser.js";
import { exportDocs } from "./rules/export-docs.js";
import { folderImports } from "./rules/folders.js";
import { publicEntries, reExports } from "./rules/imports.js";
import { localReferences } from "./rules/local-references.js";
import { noPrograms, noSkips, noSleep, testLayers } from "./rules/test-habits.js";
import { timeAndRandom } from "./rules/time-and-random.js";
import { findTypeCycles } from "./rules/type-cycles.js";
import { typeDirectives } from "./rules/type-directives.js";
import { type Rule, sourceFile } from "./source-file.js";

const entries = publicEntries(["simurgh", "simurgh/testing"]);
const entryFiles = reExports(["src/index.ts"]);
const knownLayers = testLayers(["rooms", "auth"]);

/** The rule, and the path, text and line of a violation. */
type Violation = readonly [rule: Rule, path: string, text: string, line: number];

const violations: readonly Violation[] = [
  [folderImports, "src/channels/a.ts", '\nimport { x } from "../history/x.js";', 2],
  [folderImports, "src/channels/protocol/a.ts", 'import { x } from "../session.js";', 1],
  [folderImports, "src/auth/a.ts", 'import { x } from "../presence/x.js";', 1],
  [folderImports, "src/rooms/a.ts", 'import { x } from "../system/clock.js";', 1],
  [folderImports, "src/rooms/a.ts", 'const x = await import("../adapters/redis/x.js");', 1],
  [folderImports, "src/adapters/redis/a.ts", 'export * from "../nats/b.js";', 1],
  [folderImports, "src/shared/a.ts", 'import { x } from "../index.js";', 1],
  [folderImports, "src/shared/a.ts", 'import x from "../../package.json";', 1],
  [folderImports, "src/helpers/a.ts", "f();", 1],
  [entries, "examples/chat/a.ts", 'import { x } from "../../src/index.js";', 1],
  [entries, "examples/chat/a.ts", 'import { x } from "simurgh/dist/shared/x.js";', 1],
  [entries, "bench/a.ts", 'import { x } from "../dist/index.js";', 1],
  [entryFiles, "src/shared/index.ts", 'export * from "./a.js";', 1],
  [entryFiles, "src/shared/a.ts", 'f();\nexport type { B } from "./b.js";', 2],
  [timeAndRandom, "src/shared/a.ts", "f(Date.now());", 1],
  [timeAndRandom, "src/shared/a.ts", "const now = Date.now;", 1],
  [timeAndRandom, "src/shared/a.ts", "f(new Date());", 1],
  [timeAndRandom, "src/rooms/a.ts", "\nf(Math.random());", 2],
  [timeAndRandom, "src/rooms/a.ts", "setTimeout(f, 1);", 1],
  [timeAndRandom, "src/rooms/a.ts", "globalThis.setTimeout(f, 1);", 1],
  [timeAndRandom, "src/rooms/a.ts", "const after = { setInterval };", 1],
  [timeAndRandom, "src/testing/a.ts", "f(performance.now());", 1],
  [timeAndRandom, "test/simulator/a.ts", "f(performance.now());", 1],
  [timeAndRandom, "src/auth/a.ts", 'import { randomBytes } from "node:crypto";', 1],
  [timeAndRandom, "src/rooms/a.ts", 'import { setTimeout as s } from "node:timers/promises";', 1],
  [typeDirectives, "src/shared/a.ts", "\n// @ts-nocheck\nf();", 2],
  [typeDirectives, "src/shared/a.ts", "/* @ts-expect-error because */ f();", 1],
  [exportDocs, "src/testing/a.ts", "export const a = 1;", 1],
  [exportDocs, "src/testing/a.ts", "// not a doc comment\nexport function f() {}", 2],
  [exportDocs, "src/testing/a.ts", "/** @internal */\nexport class C {}", 2],
  [exportDocs, "src/testing/a.ts", "/** The file. */\nf();\nexport interface I {}", 3],
  [exportDocs, "src/testing/a.ts", "const a = 1;\nexport { a };", 1],
  [exportDocs, "src/testing/a.ts", "export default function () {}", 1],
  [exportDocs, "src/testing/a.ts", "export type T = 1;", 1],
  [exportDocs, "src/channels/channel-definition.ts", "export function channel() {}", 1],
  [noSleep, "test/rooms/a.test.ts", "await new Promise((r) => setTimeout(r, 10));", 1],
  [noSleep, "test/rooms/a.test.ts", "await new Promise((r) => {\n  setTimeout(() => r(1), 10);\n});", 2],
  [
    noSleep,
    "test/rooms/a.test.ts",
    "await new Promise<void>((go) => { setTimeout(() => { go(); }, 10); });",
    1,
  ],
  [noSleep, "test/rooms/a.test.ts", 'import { setTimeout } from "node:timers/promises";', 1],
  [noSleep, "test/rooms/a.test.ts", "const sleep = promisify(setTimeout);", 1],
  [noSleep, "test/rooms/a.test.ts", "Atomics.wait(a, 0, 0, 10);", 1],
  [
    noPrograms(["rooms"]),
    "test/rooms/a.test.ts",
    'import { requireServer } from "../support/servers.js";',
    1,
  ],
  [noSkips, "test/rooms/a.test.ts", 'it.skip("x", f);', 1],
  [noSkips, "test/rooms/a.test.ts", 'f();\ndescribe.only("x", f);', 2],
  [noSkips, "test/rooms/a.test.ts", 'it.concurrent.only("x", f);', 1],
  [noSkips, "test/rooms/a.test.ts", 'it.todo("x");', 1],
  [noSkips, "test/rooms/a.test.ts", 'it.each([1]).skip("x", f);', 1],
  [noSkips, "test/rooms/a.test.ts", 'xit("x", f);', 1],
  [noSkips, "test/rooms/a.test.ts", 'describe.skipIf(windows)("x", f);', 1],
  [knownLayers, "test/misc/a.test.ts", "f();", 1],
  [knownLayers, "test/a.test.ts", "f();", 1],
  [knownLayers, "src/shared/a.test.ts", "f();", 1],
  [knownLayers, "test/rooms/a.test.js", "f();", 1],
  [localReferences, "docs/a.md", `see ${"/work"}/main/x`, 1],
  [localReferences, "scripts/a.mjs", `read("${"/home"}/ada/x")`, 1],
  [localReferences, "package.json", `"${"registry"}.example.org"`, 1],
  [localReferences, "package-lock.json", `"${"resolved"}": "https://example.org"`, 1],
];

/** Code that is similar to a violation, but valid. */
const validCode: readonly (readonly [rule: Rule, path: string, text: string])[] = [
  [folderImports, "src/rooms/state/a.ts", 'import { x } from "../commit/x.js";'],
  [folderImports, "src/history/a.ts", 'import { x } from "../channels/x.js";\nimport "node:crypto";'],
  [folderImports, "src/channels/a.ts", 'import type { Store } from "../rooms/store.js";'],
  [folderImports, "src/index.ts", 'export { x } from "./system/clock.js";'],
  [
    entries,
    "examples/chat/a.ts",
    'import { x } from "simurgh";\nimport { y } from "./src/y.js";\nimport "express";',
  ],
  [entries, "bench/a.ts", 'import { x } from "simurgh/testing";'],
  [entryFiles, "src/index.ts", 'export * from "./core/a.js";'],
  [entryFiles, "src/shared/a.ts", "const a = 1;\nexport { a };"],
  [timeAndRandom, "src/system/a.ts", "setTimeout(f, Date.now() + Math.random());"],
  [timeAndRandom, "src/cli/a.ts", "setInterval(f, 1);"],
  [timeAndRandom, "src/rooms/a.ts", "queueMicrotask(f);\nsetImmediate(f);\nf(new Date(clock.now()));"],
  [timeAndRandom, "src/rooms/a.ts", "socket.setTimeout(0);\nconst a = { setTimeout: 1 };\nclock.now();"],
  [timeAndRandom, "src/rooms/a.ts", 'f("Math.random()"); // Date.now()'],
  [typeDirectives, "src/shared/a.ts", "f(); // @ts-check"],
  [typeDirectives, "test/rooms/a.test.ts", "/* @ts-expect-error because */ f();"],
  [exportDocs, "src/testing/a.ts", "/** What a is. */\nexport const a = 1;\nconst b = 2;"],
  [exportDocs, "src/testing/a.ts", "/** What a is. */\n// biome-ignore x: y\nexport const a = 1;"],
  [
    exportDocs,
    "src/testing/a.ts",
    "/**\n * What f does.\n */\nexport function f(): void;\nexport function f() {}",
  ],
  [
    exportDocs,
    "src/testing/a.ts",
    "/** What it is. */\nexport default class {}\n/** T. */\ntype T = 1;\nexport { type T };",
  ],
  [
    noSleep,
    "test/rooms/a.test.ts",
    'new Promise((ok, no) => { s.on("open", ok); setTimeout(() => no(e), 10); });',
  ],
  [noSleep, "test/support/a.ts", "new Promise((r) => setTimeout(r, 10));"],
  [
    noSkips,
    "test/servers/a.test.ts",
    'import { r } from "../support/servers.js";\ndescribe.skipIf(r.missing)("x", f);',
  ],
  [noSkips, "test/rooms/a.test.ts", 'list.skip(3);\nit("only", f);\nexpect(a).only;'],
  [knownLayers, "test/rooms/deep/a.test.ts", "f();"],
  [localReferences, "docs/a.md", `https://example.org${"/work"}/x, dist${"/work"}/x/y`],
];

/** Rows with names, for the test titles. */
const titled = <R extends readonly [Rule, string, string, ...unknown[]]>(rows: readonly R[]) =>
  rows.map((row) => [row[0].name, row[1], row[2].slice(0, 60), row] as const);

describe("each rule reports violations", () => {
  it.each(titled(violations))("%s in %s: %j", (_name, _path, _text, [rule, path, text, line]) => {
    const found = breaks(rule, sourceFile(path, text));
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(new RegExp(`^${path}:${line}: ${rule.name}: .`));
  });
});

describe("each rule ignores similar valid code", () => {
  it.each(titled(validCode))("%s in %s: %j", (_name, _path, _text, [rule, path, text]) => {
    expect(breaks(rule, sourceFile(path, text))).toEqual([]);
  });
});

describe("import cycles", () => {
  const cycles = (files: Record<string, string>) =>
    findTypeCycles(Object.entries(files).map(([path, text]) => sourceFile(path, text)));
  /** Files that import each other in a cycle. */
  const ring = (names: string, what: string) =>
    Object.fromEntries(
      [...names].map((name, i) => [
        `src/${name}.ts`,
        `import ${what} from "./${names[(i + 1) % names.length]}.js";`,
      ]),
    );

  it("are found from any file", () => {
    const files = {
      "src/a.ts": 'import { b } from "./x/b.js";',
      "src/x/b.ts": 'export * from "./c.js";',
      "src/x/c.ts": 'const b = await import("./d.js");',
      "src/x/d.ts": 'import type { E } from "./e.js";',
      "src/x/e.ts": 'type B = import("./b.js").B;',
    };
    expect(cycles(files)).toEqual(["src/x/b.ts, src/x/c.ts, src/x/d.ts, src/x/e.ts"]);
  });

  it("of types have at most three files", () => {
    expect(cycles(ring("abc", "type { X }"))).toEqual([]);
    expect(cycles(ring("abcd", "type { X }"))).toEqual(["src/a.ts, src/b.ts, src/c.ts, src/d.ts"]);
  });

  it("with a common file are reported as one", () => {
    const two = { ...ring("abc", "type { X }"), ...ring("cde", "type { X }") };
    const both = `${two["src/c.ts"]}\nimport type { Y } from "./a.js";`;
    expect(cycles({ ...two, "src/c.ts": both })).toHaveLength(1);
  });

  it("do not include two imports of the same file", () => {
    const files = { ...ring("bcd", "type { X }"), "src/a.ts": 'import "./b.js"; import "./c.js";' };
    expect(cycles(files)).toEqual([]);
  });
});

describe("code for browsers", () => {
  const usesIn = (text: string) =>
    findUsesOfNode(
      [sourceFile("src/page.ts", 'export * from "./shared/a.js";'), sourceFile("src/shared/a.ts", text)],
      ["src/page.ts"],
    );

  it.each([
    ['import { x } from "node:fs";', "node:fs"],
    ['const x = await import("ws");', "ws"],
    ['Buffer.from("a");', "Buffer"],
  ])("must not have %j in a file that it imports", (text, what) => {
    expect(usesIn(text)).toEqual([`src/shared/a.ts:1: ${what}`]);
  });

  it("may have types of the server, and its framework", () => {
    expect(usesIn('import type { X } from "../rooms/x.js";\nimport { ref } from "vue";')).toEqual([]);
  });
});

describe("the list of rules", () => {
  it("has only rules with a tested violation", () => {
    const shown = new Set(violations.map(([{ name }]) => name));
    expect(allRules().map(({ name }) => name)).toEqual(expect.arrayContaining([...shown]));
    expect(allRules().filter(({ name }) => !shown.has(name))).toEqual([]);
  });
});
