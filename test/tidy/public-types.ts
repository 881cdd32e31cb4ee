/** Follows the names in declaration files, from the exports of the entries to every type that their signatures name. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { visitorKeys } from "oxc-parser";
import { isNode, type Node, nameOf, type SourceFile, sourceFile } from "./source-file.js";

/** A name at the top of a file. */
interface Name {
  readonly path: string;
  readonly name: string;
}

/** A type that no entry exports, and the name in whose signature it appears. */
export interface HiddenType extends Name {
  readonly namedBy: string;
}

const keyOf = ({ path, name }: Name) => `${path} ${name}`;

const nodesIn = (value: unknown): Node[] => [value].flat().filter(isNode);

/** For each entry, the types that its signatures name and no entry exports. The entries are paths of `.d.ts` files. */
export function hiddenTypes(entries: readonly string[]): Map<string, HiddenType[]> {
  const files = new DeclarationFiles();
  const publicKeys = new Set(entries.flatMap((entry) => files.exportsOf(entry)).map(keyOf));

  function hiddenIn(entry: string): HiddenType[] {
    // A loop over a map also visits what it adds.
    const reached = new Map(files.exportsOf(entry).map((name) => [keyOf(name), name]));
    const hidden = new Map<string, HiddenType>();

    for (const user of reached.values()) {
      for (const { target, isBase } of files.namedBy(user)) {
        const key = keyOf(target);
        if (publicKeys.has(key)) continue;

        reached.set(key, target);
        // Only the members of a base appear in an inferred type.
        if (!isBase && !hidden.has(key) && files.needsName(target))
          hidden.set(key, { ...target, namedBy: user.name });
      }
    }
    return [...hidden.values()];
  }

  return new Map(entries.map((entry) => [entry, hiddenIn(entry)]));
}

class DeclarationFiles {
  readonly #parsed = new Map<string, SourceFile>();

  exportsOf(path: string): Name[] {
    const entries = this.#file(path).module.staticExports.flatMap(({ entries }) => entries);

    return entries.flatMap(({ exportName, moduleRequest }) => {
      if (exportName.name !== null) return this.#exported(path, exportName.name) ?? [];

      const other = ownFile(path, moduleRequest?.value);
      return other === undefined ? [] : this.exportsOf(other);
    });
  }

  /** The names of this package that appear in the declaration of a name. */
  namedBy({ path, name }: Name): { readonly target: Name; readonly isBase: boolean }[] {
    const file = this.#file(path);
    const references = this.#declarations({ path, name }).flatMap((node) => referencesIn(file, node, []));

    return references.flatMap(({ name, from, isBase }) => {
      const target = from === undefined ? this.#local(path, name) : this.#exported(ownFile(path, from), name);
      return target === undefined ? [] : { target, isBase };
    });
  }

  /** The compiler writes out the type of a value, and an alias that its file does not export. */
  needsName({ path, name }: Name): boolean {
    const kinds = this.#declarations({ path, name }).map(({ type }) => type);
    if (kinds.includes("TSTypeAliasDeclaration")) return this.#exported(path, name) !== undefined;

    return kinds.includes("TSInterfaceDeclaration") || kinds.includes("ClassDeclaration");
  }

  #exported(path: string | undefined, name: string): Name | undefined {
    if (path === undefined) return undefined;

    const entries = this.#file(path).module.staticExports.flatMap(({ entries }) => entries);
    const entry = entries.find(({ exportName }) => exportName.name === name);
    if (entry === undefined) return undefined;

    const { moduleRequest, importName, localName } = entry;
    if (moduleRequest === null) return this.#local(path, localName.name ?? name);
    return this.#exported(ownFile(path, moduleRequest.value), importName.name ?? name);
  }

  /** Undefined: the name is global, or from another package. */
  #local(path: string, name: string): Name | undefined {
    for (const { moduleRequest, entries } of this.#file(path).module.staticImports) {
      const entry = entries.find(({ localName }) => localName.value === name);
      if (entry) return this.#exported(ownFile(path, moduleRequest.value), entry.importName.name ?? name);
    }
    return this.#declarations({ path, name }).length > 0 ? { path, name } : undefined;
  }

  /** Overloads are several declarations, and so are a type and a value of one name. */
  #declarations({ path, name }: Name): Node[] {
    return nodesIn(this.#file(path).program.body)
      .flatMap((statement) => nodesIn(statement.declaration ?? statement))
      .flatMap((declaration) => nodesIn(declaration.declarations ?? declaration))
      .filter(({ id }) => nameOf(id) === name);
  }

  #file(path: string): SourceFile {
    const file = this.#parsed.get(path) ?? sourceFile(path, readFileSync(path, "utf8"));
    this.#parsed.set(path, file);
    return file;
  }
}

/** The declaration file of an import. Undefined: another package. */
function ownFile(importer: string, specifier: string | undefined): string | undefined {
  if (!specifier?.startsWith(".")) return undefined;
  return join(dirname(importer), specifier.replace(/\.js$/, ".d.ts"));
}

interface Reference {
  readonly name: string;
  /** The specifier of `import("…").Name`. */
  readonly from?: string;
  readonly isBase: boolean;
}

/** `outerParameters`: the type parameters in scope, which hide the names of the file. */
function referencesIn(
  file: SourceFile,
  node: Node,
  outerParameters: readonly (string | undefined)[],
): Reference[] {
  if (isInternalMember(file, node)) return [];

  const ownParameters = nodesIn(node.typeParameters).flatMap(({ params }) => nodesIn(params));
  const parameters = [...outerParameters, ...ownParameters.map(({ name }) => nameOf(name))];

  const children = (visitorKeys[node.type] ?? []).flatMap((key) => nodesIn(node[key]));
  const below = children.flatMap((child) => referencesIn(file, child, parameters));

  const own = referenceOf(node);
  return own === undefined || parameters.includes(own.name) ? below : [own, ...below];
}

/** Applications do not read a member with the tag `@internal`, so its type needs no export. */
function isInternalMember({ comments, text }: SourceFile, { type, start }: Node): boolean {
  if (!/^(TS(Property|Method)Signature|(Property|Method)Definition)$/.test(type)) return false;

  const comment = comments.findLast(({ end }) => end <= start);
  return comment?.value.includes("@internal") === true && text.slice(comment.end, start).trim() === "";
}

function referenceOf(node: Node): Reference | undefined {
  const base = nameOf(node.type === "TSInterfaceHeritage" ? node.expression : node.superClass);
  if (base !== undefined) return { name: base, isBase: true };

  const name = nameOf(node.typeName ?? node.exprName ?? node.qualifier);
  if (name === undefined) return undefined;

  const [source] = nodesIn(node.source);
  return { name, isBase: false, ...(source && { from: String(source.value) }) };
}
