import { readdirSync } from "node:fs";
import { readText } from "../repository.js";
import { type Finding, isNode, type Node, nameOf, type Rule, type SourceFile } from "../source-file.js";

/** Whether a doc comment with a summary ends before `start`. Line comments are allowed in between. */
function documented(file: SourceFile, start: number): boolean {
  const comment = file.comments.findLast((one) => one.end <= start);
  if (comment === undefined || file.text.slice(comment.end, start).trim() !== "") return false;
  if (comment.type === "Line") return documented(file, comment.start);
  if (!comment.value.startsWith("*")) return false;
  const summary = comment.value.replace(/^[\s*]+/, "");
  return /^[^@\s]/.test(summary);
}

/** The declared names. */
function declaredNames(declaration: Node): string[] {
  if (declaration.type === "VariableDeclaration") {
    return (declaration.declarations as Node[]).map((one) => nameOf(one.id) ?? "a pattern");
  }
  return [nameOf(declaration.id) ?? "default"];
}

interface Declared {
  readonly name: string;
  readonly start: number;
  readonly exported: boolean;
}

/** The top-level declarations. */
function declarationsOf(file: SourceFile): Declared[] {
  return (file.program.body as unknown as Node[]).flatMap((statement) => {
    const exported = /^Export(Named|Default)Declaration$/.test(statement.type);
    const inner = exported ? statement.declaration : statement;
    if (!isNode(inner)) return [];
    if (statement.type === "ExportDefaultDeclaration") {
      return [{ name: nameOf(inner.id) ?? "default", start: statement.start, exported }];
    }
    if (!/Declaration$|^TSDeclareFunction$/.test(inner.type) || inner.type === "ImportDeclaration") return [];
    return declaredNames(inner).map((name) => ({ name, start: statement.start, exported }));
  });
}

/** The names in `export { a, b as c }` that this file declares. */
function listedNames(file: SourceFile): string[] {
  return (file.program.body as unknown as Node[]).flatMap((statement) => {
    if (statement.type !== "ExportNamedDeclaration" || statement.source !== null) return [];
    return (statement.specifiers as Node[]).map((one) => nameOf(one.local) ?? "");
  });
}

/** All exports of these files are public. */
const publicFiles = /^src\/(testing\/)?[^/]+\.ts$/;

/** What the entries export, as "file name". Other names need no comment. */
const publicNames = new Set(
  readdirSync(new URL("../../../src/", import.meta.url), { withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".ts"))
    .flatMap(({ name }) => [
      ...readText(`src/${name}`).matchAll(/export (?:type )?\{([^}]*)\} from "\.(.*)\.js"/g),
    ])
    .flatMap(([, names = "", path]) => (names.match(/\w+/g) ?? []).map((name) => `src${path}.ts ${name}`)),
);

/** Each export of the public API has a summary comment. One signature of an overloaded function is enough. */
export const exportDocs: Rule = {
  name: "export docs",
  applies: (path) => path.startsWith("src/"),
  check: (file) => {
    const listed = new Set(listedNames(file));
    const isPublic = (name: string) => publicFiles.test(file.path) || publicNames.has(`${file.path} ${name}`);
    const declared = declarationsOf(file).filter(
      ({ name, exported }) => (exported || listed.has(name)) && isPublic(name),
    );
    const documentedNames = new Set(
      declared.filter((one) => documented(file, one.start)).map((one) => one.name),
    );
    const findings: Finding[] = [];
    for (const { name, start } of declared) {
      if (documentedNames.has(name)) continue;
      documentedNames.add(name);
      findings.push({ line: file.lineOf(start), what: `${name} is exported without a summary comment` });
    }
    return findings;
  },
};
