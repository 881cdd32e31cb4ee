/** Reads text as editors and shells save it: UTF-8 or UTF-16, with or without a byte order mark, and with any line ends. */

import { isUtf8 } from "node:buffer";
import { invalidInput } from "./input-checks.js";
import type { ImportInput } from "./stored-rooms-types.js";

const LINE_BYTES_MAX = 64_000_000;

/** By the first two bytes. Windows PowerShell writes the first one for `> file`. */
const WIDE_ENCODINGS: Readonly<Record<string, string>> = { fffe: "utf-16le", feff: "utf-16be" };

/** The lines as UTF-8, without their ends. They stay bytes, so that a damaged one does not affect the others. */
export async function* linesOf(input: ImportInput): AsyncIterable<Buffer> {
  // One character for each byte.
  let line = "";
  let followsReturn = false;

  for await (const bytes of inUtf8(input)) {
    const text = bytes.toString("latin1");
    if (text === "") continue;

    const endsEarlierLine: boolean = followsReturn && text.startsWith("\n");
    const [continued = "", ...begun] = text.slice(endsEarlierLine ? 1 : 0).split(/\r\n|\r|\n/);
    followsReturn = text.endsWith("\r");

    if (line.length <= LINE_BYTES_MAX) line += continued;
    for (const next of begun) {
      yield Buffer.from(line, "latin1");
      line = next;
    }
  }
  yield Buffer.from(line, "latin1");
}

/** Throws `room_input_invalid`. Trimming also removes a byte order mark, which joined files have in the middle. */
export function textOf(line: Buffer): string {
  if (line.length > LINE_BYTES_MAX) throw invalidInput(`the line is longer than ${LINE_BYTES_MAX} bytes`);
  if (!isUtf8(line)) throw invalidInput("the line is damaged, or not saved as UTF-8");

  return line.toString().trim();
}

async function* inUtf8(input: ImportInput): AsyncIterable<Buffer> {
  const pieces = typeof input === "string" || input instanceof Uint8Array ? [input] : input;
  let waiting = Buffer.alloc(0);
  let convert: ((bytes: Buffer) => Buffer) | undefined;

  for await (const piece of pieces) {
    waiting = Buffer.concat([waiting, typeof piece === "string" ? Buffer.from(piece) : piece]);
    if (convert === undefined && waiting.length < 2) continue;

    convert ??= converterFor(waiting);
    yield convert(waiting);
    waiting = Buffer.alloc(0);
  }
  yield waiting;
}

function converterFor(beginning: Buffer): (bytes: Buffer) => Buffer {
  const encoding = WIDE_ENCODINGS[beginning.toString("hex", 0, 2)];
  if (encoding === undefined) return (bytes) => bytes;

  const decoder = new TextDecoder(encoding);
  return (bytes) => Buffer.from(decoder.decode(bytes, { stream: true }));
}
