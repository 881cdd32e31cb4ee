import {
  type Finding,
  isNode,
  type Node,
  nameOf,
  type Rule,
  rootName,
  type SourceFile,
  walk,
} from "../source-file.js";
import { importsOf } from "./imports.js";

const isTest = (path: string): boolean => /^test\/.*\.ts$/.test(path);

/** The name of the function that resolves the nearest promise around a node: `done` in `new Promise((done) => …)`. */
function resolverName(ancestors: readonly Node[]): string | undefined {
  const index = ancestors.findIndex(
    (node) => node.type === "NewExpression" && nameOf(node.callee) === "Promise",
  );
  const executor = index > 0 ? ancestors[index - 1] : undefined;
  return nameOf((executor?.params as Node[] | undefined)?.[0]);
}

/** Whether a call of `setTimeout` only resolves a promise. */
function onlyResolves(call: Node, resolver: string): boolean {
  const [callback] = call.arguments as Node[];
  if (nameOf(callback) === resolver) return true;
  const body = isNode(callback?.body) ? callback.body : undefined;
  const statements = body?.type === "BlockStatement" ? (body.body as Node[]) : [body];
  const [first] = statements;
  const only = first?.type === "ExpressionStatement" ? first.expression : first;
  return statements.length === 1 && isNode(only) && nameOf(only.callee) === resolver;
}

function faultOfCall(file: SourceFile, node: Node, ancestors: readonly Node[]): string | undefined {
  const callee = nameOf(node.callee);
  if (callee === "setTimeout") {
    const resolver = resolverName(ancestors);
    if (resolver === undefined || !onlyResolves(node, resolver)) return undefined;
    return "a promise of setTimeout: wait for a condition with `until`, or drive a clock";
  }
  const [first] = node.arguments as Node[];
  if (callee === "promisify" && nameOf(first) === "setTimeout") return "a promise of setTimeout";
  return file.text.startsWith("Atomics.wait", node.start) ? "Atomics.wait" : undefined;
}

/** Tests wait for conditions or control a clock. They do not sleep. */
export const noSleep: Rule = {
  name: "no sleep",
  applies: (path) => isTest(path) && !path.startsWith("test/support/"),
  check: (file) => {
    const findings: Finding[] = importsOf(file)
      .filter(({ specifier }) => /timers\/promises$/.test(specifier))
      .map(({ start }) => ({ line: file.lineOf(start), what: "Node's promised timers" }));
    if (!/setTimeout|Atomics/.test(file.text)) return findings;

    walk(file.program, (node, ancestors) => {
      if (node.type !== "CallExpression") return;
      const what = faultOfCall(file, node, ancestors);
      if (what !== undefined) findings.push({ line: file.lineOf(node.start), what });
    });
    return findings;
  },
};

const runners = /^(describe|suite|it|test|bench)$/;
const banned = /^(skip|only|todo|fails)$/;
const conditional = /^(skipIf|runIf)$/;
const shorthands = /^(xit|xtest|xdescribe|fit|fdescribe)$/;
/** A file without these words needs no syntax tree. */
const mayDisableTests = /\.(skip|only|todo|fails|runIf)|\b[xf](it|test|describe)\s*\(/;

/** No test is skipped or exclusive. A suite can be skipped if a program is not installed. */
export const noSkips: Rule = {
  name: "no skips",
  applies: isTest,
  check: (file) => {
    if (!mayDisableTests.test(file.text)) return [];

    const givesReasons = importsOf(file).some(({ specifier }) =>
      /(servers|support\/skips)\.js$/.test(specifier),
    );
    const findings: Finding[] = [];
    const report = (node: Node, what: string) => findings.push({ line: file.lineOf(node.start), what });
    walk(file.program, (node, [parent]) => {
      if (
        parent?.type === "CallExpression" &&
        parent.callee === node &&
        shorthands.test(nameOf(node) ?? "")
      ) {
        report(node, `${nameOf(node)} disables a test`);
      }
      if (node.type !== "MemberExpression" || !runners.test(rootName(node.object) ?? "")) return;
      const member = nameOf(node.property) ?? "";
      if (banned.test(member)) report(node, `.${member} on a test`);
      if (conditional.test(member) && !givesReasons) {
        report(node, `.${member} without a reason from test/support/servers.ts or skips.ts`);
      }
    });
    return findings;
  },
};

/** The tests of `npm test` need only Node. */
export const noPrograms = (layers: readonly string[]): Rule => ({
  name: "no programs",
  applies: (path) => layers.some((layer) => path.startsWith(`test/${layer}/`)),
  check: (file) =>
    importsOf(file)
      .filter(({ specifier }) => /support\/servers\.js$/.test(specifier))
      .map(({ start }) => ({
        line: file.lineOf(start),
        what: "a test that needs a program belongs in test/servers",
      })),
});

/** Tests are in a folder of the test runner. */
export const testLayers = (layers: readonly string[]): Rule => ({
  name: "test layers",
  applies: (path) => /^(?!create-simurgh\/template\/).*\.test\.[cm]?[jt]sx?$/.test(path),
  check: ({ path }) => {
    const [top, layer, ...rest] = path.split("/");
    if (top === "test" && rest.length > 0 && layers.includes(layer ?? "") && path.endsWith(".test.ts"))
      return [];
    return [{ line: 1, what: `a test outside of test/{${layers.join(",")}}` }];
  },
});
