import { readFile, rm } from "node:fs/promises";
import { dirname, extname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { encodingOf, plainJson } from "../input.js";
import { LoadError } from "../load-error.js";
import type { FieldFault } from "./fields.js";

function invalid(what: string, cause?: unknown): LoadError {
  return new LoadError(what, { cause });
}

/** Reads a text file in UTF-8 or UTF-16. */
export async function readTextFile(file: string): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await readFile(file);
  } catch (error) {
    const { code }: { code?: unknown } = Object(error);
    const reason = { ENOENT: "it does not exist", EISDIR: "it is a folder" }[String(code)] ?? String(error);
    throw invalid(`${file} cannot be read: ${reason}`, error);
  }
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch (error) {
    throw invalid(`${file} is not UTF-8 text: save it with this encoding`, error);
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

/** Parses the text of a JSON file. An error has its line. */
export function parseJson(file: string, text: string): unknown {
  if (text.trim() === "") throw invalid(`${file} is empty`);
  try {
    return JSON.parse(plainJson(text));
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    const offset = offsetOf(message, plainJson(text));
    const where = offset === undefined ? file : `${file}:${text.slice(0, offset).split("\n").length}`;
    throw invalid(`${where}: expected JSON: ${message}`, error);
  }
}

/** The offset of an error of `JSON.parse`: it is in the message, or the message quotes the text around it. */
function offsetOf(message: string, text: string): number | undefined {
  const [, position] = /position (\d+)/.exec(message) ?? [];
  if (position !== undefined) return Number(position);
  if (/end of JSON/.test(message)) return text.length;
  const [, dots = "", quoted = ""] =
    /, (\.\.\.)?"([\s\S]+)"(?:\.\.\.)? is not valid JSON$/.exec(message) ?? [];
  const at = text.indexOf(quoted);
  // The quote begins 10 characters before the error.
  return at < 0 || quoted === "" ? undefined : at + (dots === "" ? 0 : 10);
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
