import { type Comment, type EcmaScriptModule, type Program, parseSync, visitorKeys } from "oxc-parser";

/** A node of a syntax tree. */
export interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [key: string]: unknown;
}

/** A file of the repository. */
export interface SourceFile {
  /** The path from the root of the repository, with forward slashes. */
  readonly path: string;
  readonly text: string;
  readonly lines: readonly string[];
  readonly program: Program;
  readonly comments: readonly Comment[];
  readonly module: EcmaScriptModule;
  /** The line of an offset, from 1. */
  lineOf(offset: number): number;
}

/** A violation of a rule. */
export interface Finding {
  readonly line: number;
  readonly what: string;
}

/** A rule that checks a single file. */
export interface Rule {
  readonly name: string;
  applies(path: string): boolean;
  check(file: SourceFile): Finding[];
}

/** Whether the parser can read a file. */
const isProgram = (path: string): boolean => /\.(ts|tsx|mts|js|mjs|cjs)$/.test(path);

/** Parses a file. Other files than programs have an empty tree. */
export function sourceFile(path: string, text: string): SourceFile {
  const parsed = parseSync(isProgram(path) ? path : "empty.ts", isProgram(path) ? text : "");
  const starts = [0];
  for (let at = text.indexOf("\n"); at !== -1; at = text.indexOf("\n", at + 1)) starts.push(at + 1);
  return {
    path,
    text,
    lines: text.split("\n"),
    // The parser builds the tree when it is first read, and most rules need it only for a few files.
    get program() {
      return parsed.program;
    },
    comments: parsed.comments,
    module: parsed.module,
    lineOf: (offset) => starts.findLastIndex((start) => start <= offset) + 1,
  };
}

/** Calls `enter` for each node, outer nodes first. `ancestors` starts with the parent, and is valid only during the call. */
export function walk(program: Program, enter: (node: Node, ancestors: readonly Node[]) => void): void {
  const ancestors: Node[] = [];

  function visit(value: unknown): void {
    if (Array.isArray(value)) for (const item of value) visit(item);
    if (!isNode(value)) return;

    enter(value, ancestors);
    ancestors.unshift(value);
    for (const key of visitorKeys[value.type] ?? []) visit(value[key]);
    ancestors.shift();
  }
  visit(program);
}

/** Whether a value is a node. */
export function isNode(value: unknown): value is Node {
  return typeof value === "object" && value !== null && typeof (value as Node).type === "string";
}

/** The name of an identifier. Undefined: another node. */
export function nameOf(node: unknown): string | undefined {
  return isNode(node) && node.type === "Identifier" ? String(node.name) : undefined;
}

/** A member expression as text, such as "a.b". Undefined: another node. */
export function memberName(node: unknown): string | undefined {
  if (!isNode(node) || node.type !== "MemberExpression" || node.computed === true) return undefined;
  const [object, property] = [nameOf(node.object), nameOf(node.property)];
  return object === undefined || property === undefined ? undefined : `${object}.${property}`;
}

/** The first name of a chain: `describe` of `describe.skipIf(x)("…", f)`. */
export function rootName(node: unknown): string | undefined {
  if (!isNode(node)) return undefined;
  if (node.type === "MemberExpression") return rootName(node.object);
  if (node.type === "CallExpression") return rootName(node.callee);
  if (node.type === "TaggedTemplateExpression") return rootName(node.tag);
  return nameOf(node);
}

/** Whether an identifier is a value, and not the name of a member or key. */
export function isReference(node: Node, parent: Node | undefined): boolean {
  if (node.type !== "Identifier" || parent === undefined) return false;
  if (parent.type === "MemberExpression") return parent.object === node || parent.computed === true;
  if (parent.type === "Property") return parent.shorthand === true || parent.value === node;
  return !/^(TSPropertySignature|TSMethodSignature|MethodDefinition|PropertyDefinition|TSQualifiedName|ImportSpecifier)$/.test(
    parent.type,
  );
}
