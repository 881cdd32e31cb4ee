import { readFile, rm } from "node:fs/promises";
import { dirname, extname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { getNodeValue, type ParseError, parseTree, printParseErrorCode } from "jsonc-parser";
import { LoadError } from "../load-error.js";
import type { FieldFault } from "./fields.js";

function invalid(what: string, cause?: unknown): LoadError {
  return new LoadError(what, { cause });
}

/** Reads a text file in UTF-8, or in UTF-16 with a byte order mark. */
export async function readTextFile(file: string): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await readFile(file);
  } catch (error) {
    const { code }: { code?: unknown } = Object(error);
    const reason = { ENOENT: "it does not exist", EISDIR: "it is a folder" }[String(code)] ?? String(error);
    throw invalid(`${file} cannot be read: ${reason}`, error);
  }

  const encoding = getBOMEncoding(bytes) ?? "utf-8";
  const message = `${file} isn't valid ${encoding.toUpperCase()}: check that it's complete, and save it as UTF-8`;
  // UTF-16 without a byte order mark can be valid UTF-8, with a zero in every other byte.
  if (encoding === "utf-8" && bytes.includes(0)) throw invalid(message);

  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    throw invalid(message, error);
  }
}

/** Loads a scenario from a `.json`, `.mjs`, `.js` or `.ts` file. A module has it as its default export. */
export async function loadScenarioFile(file: string): Promise<unknown> {
  const path = resolve(file);
  const text = await readTextFile(file);
  const type = extname(path).toLowerCase();
  if (type === ".json") return parseJson(file, text);
  if (![".mjs", ".cjs", ".js", ".ts", ".mts"].includes(type)) {
    throw invalid(`${file} is not a .json, .mjs, .js or .ts file`);
  }
  const loaded = await importModule(file, path);
  if (loaded.default === undefined) {
    throw invalid(`${file}: expected the scenario as the default export, found none`);
  }
  return loaded.default;
}

/** An error with each invalid field. */
export function faultsError(file: string, faults: readonly FieldFault[]): LoadError {
  const lines = faults.map(
    ({ path, expected, found }) => `${file}: ${path}: expected ${expected}, found ${found}`,
  );
  return invalid(`the scenario is invalid\n${lines.join("\n")}`);
}

/** Parses the text of a JSON file, which can have comments and trailing commas. An error has its line. */
export function parseJson(file: string, text: string): unknown {
  // The parser continues after an error, and would return the first half of a cut-off file.
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true });
  const [first] = errors;
  if (first !== undefined) {
    const line = text.slice(0, first.offset).split("\n").length;
    const reason = printParseErrorCode(first.error);
    throw invalid(`${file}:${line}: expected JSON (${reason}): check for a typo or a cut-off file`);
  }

  if (tree === undefined) throw invalid(`${file} is empty`);
  // The parser's objects have no prototype, so `String` would throw for them.
  return structuredClone(getNodeValue(tree));
}

async function importModule(file: string, path: string): Promise<{ default?: unknown }> {
  try {
    return await import(pathToFileURL(path).href);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "ERR_UNKNOWN_FILE_EXTENSION") return importTypeScript(file, path);
    throw loadFault(file, path, error);
  }
}

/** Older versions of Node.js cannot load TypeScript. Then esbuild is used, if it is installed. */
async function importTypeScript(file: string, path: string): Promise<{ default?: unknown }> {
  const name = "esbuild";
  let esbuild: { build(options: object): Promise<unknown> };
  try {
    esbuild = await import(name);
  } catch (error) {
    const hint = "install esbuild, use an .mjs file, or use Node 22.18 or newer";
    throw invalid(`${file}: Node ${process.version} cannot load TypeScript: ${hint}`, error);
  }
  const outfile = join(dirname(path), `.${process.pid}-${Date.now()}.scenario.mjs`);
  try {
    const fixed = { bundle: true, packages: "external", platform: "node", format: "esm", logLevel: "silent" };
    await esbuild.build({ entryPoints: [path], outfile, ...fixed });
    return await import(pathToFileURL(outfile).href);
  } catch (error) {
    throw loadFault(file, path, error);
  } finally {
    await rm(outfile, { force: true });
  }
}

function loadFault(file: string, path: string, error: unknown): LoadError {
  const message = error instanceof Error ? error.message : String(error);
  const stack = error instanceof Error ? (error.stack ?? "") : "";
  const at = stack.indexOf(path);
  const [, line] = at < 0 ? [] : (/^:(\d+)/.exec(stack.slice(at + path.length)) ?? []);
  return invalid(`${file}${line === undefined ? "" : `:${line}`}: cannot be loaded: ${message}`, error);
}
