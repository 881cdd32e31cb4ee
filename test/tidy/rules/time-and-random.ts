import { type Finding, isReference, memberName, type Node, nameOf, type Rule, walk } from "../source-file.js";

/** The folders that talk to the outside world, and may use the time and random numbers of the system. */
const outside =
  /^src\/(adapters|ai|cli|client|dashboard|http-api|publisher|system|transports(?!\/long-poll)|yjs\/client)\//;
const inside = /^(src\/|test\/simulator\/(?!tests\/))/;

const members = new Set([
  "Date.now",
  "Math.random",
  "performance.now",
  "process.hrtime",
  "process.uptime",
  "crypto.randomUUID",
  "crypto.getRandomValues",
  "crypto.randomBytes",
  "crypto.randomInt",
]);
const names = new Set(["setTimeout", "setInterval"]);
const imported = /^(random(Bytes|UUID|Int|Fill|FillSync)|webcrypto|getRandomValues|performance)$/;

function faultOf(node: Node, parent: Node | undefined): string | undefined {
  const member = memberName(node);
  if (member !== undefined) {
    if (members.has(member)) return member;
    return /^(globalThis|global|window)\.(setTimeout|setInterval)$/.test(member) ? member : undefined;
  }
  if (node.type === "NewExpression" && nameOf(node.callee) === "Date") {
    return Array.isArray(node.arguments) && node.arguments.length === 0 ? "new Date()" : undefined;
  }
  if (node.type === "ImportSpecifier") {
    const name = nameOf(node.imported) ?? "";
    return imported.test(name) ? `the import of ${name}` : undefined;
  }
  const name = nameOf(node);
  if (name === undefined || !names.has(name) || !isReference(node, parent)) return undefined;
  return name;
}

/** Time and random numbers are passed as arguments, so that the simulator can control them. */
export const timeAndRandom: Rule = {
  name: "time and random numbers",
  applies: (path) => inside.test(path) && !outside.test(path),
  check: (file) => {
    const findings: Finding[] = [];
    const report = (offset: number, what: string) =>
      findings.push({ line: file.lineOf(offset), what: `${what}: take a Clock or Random as an argument` });
    walk(file.program, (node, [parent]) => {
      const fault = faultOf(node, parent);
      if (fault !== undefined) report(node.start, fault);
      if (node.type === "ImportDeclaration" && /timers/.test(String((node.source as Node).value))) {
        const names = (node.specifiers as Node[]).map(({ imported }) => nameOf(imported));
        // Unlike the global function, it also works while the tests of an application use fake timers.
        if (!names.every((name) => name === "setImmediate")) report(node.start, "Node's timers");
      }
    });
    return findings;
  },
};
