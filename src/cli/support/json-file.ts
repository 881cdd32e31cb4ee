import { readFile } from "node:fs/promises";
import type { ParseError } from "jsonc-parser";

/** Reads a JSON file, which can have comments and trailing commas. Its objects have no prototype. */
export async function readJsonFile(path: string): Promise<unknown> {
  // Loaded here, because most commands read no file.
  const { getBOMEncoding } = await import("@exodus/bytes/encoding-lite.js");
  const { getNodeValue, parseTree, printParseErrorCode } = await import("jsonc-parser");

  const bytes = await readFile(path);
  const text = decode(bytes, getBOMEncoding(bytes) ?? "utf-8");

  // The parser continues after an error, and would return the first half of a cut-off file.
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true });
  const [first] = errors;
  if (first !== undefined) {
    const line = text.slice(0, first.offset).split("\n").length;
    const reason = printParseErrorCode(first.error);
    throw new Error(`line ${line}: expected JSON (${reason}): check for a typo or a cut-off file`);
  }

  if (tree === undefined) throw new Error("it is empty");
  return getNodeValue(tree);
}

function decode(bytes: Uint8Array, encoding: string): string {
  const message = `it isn't valid ${encoding.toUpperCase()}: check that it's complete, and save it as UTF-8`;
  // UTF-16 without a byte order mark can be valid UTF-8, with a zero in every other byte.
  if (encoding === "utf-8" && bytes.includes(0)) throw new Error(message);

  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new Error(message, { cause });
  }
}
