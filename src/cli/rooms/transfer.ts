/** The commands that read or write files. */

import { open } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { requireExactJson } from "../../rooms/admin/exact-json.js";
import { isLineOfRoom } from "../../rooms/admin/export-format.js";
import { invalidInput } from "../../rooms/admin/input-checks.js";
import { linesOf, textOf } from "../../rooms/admin/saved-text.js";
import type {
  ImportInput,
  ImportOptions,
  ImportResult,
  StoredRooms,
} from "../../rooms/admin/stored-rooms-types.js";
import { plainMessageOf } from "../../shared/errors.js";
import { systemClock } from "../../system/clock.js";
import { asJsonOutput, writeErr } from "../../system/output.js";

const PROGRESS_MS = 2_000;
const SKIPPED_NAMES_MAX = 10;

export async function exportToOutput(rooms: StoredRooms, pattern: string): Promise<void> {
  const showProgress = progressPrinter();
  let exported = 0;

  async function* lines(): AsyncIterable<string> {
    for await (const line of rooms.export(pattern)) {
      yield asJsonOutput(line);
      if (isLineOfRoom(line)) showProgress(`exported: ${++exported}`);
    }
  }

  await pipeline(lines(), process.stdout, { end: false });
  writeErr(`exported: ${exported}\n`);
}

export async function importFrom(
  rooms: StoredRooms,
  input: ImportInput,
  options: ImportOptions,
): Promise<ImportResult> {
  const showProgress = progressPrinter();
  const result = await rooms.import(input, {
    ...options,
    onProgress: (soFar) => showProgress(countsOf(soFar)),
  });

  for (const { line, reason } of result.failures) writeErr(`line ${line}: ${reason}\n`);
  if (result.skipped > 0) {
    const some = JSON.stringify(result.skippedTopics.slice(0, SKIPPED_NAMES_MAX)).slice(1, -1);
    writeErr(
      `skipped rooms, such as ${some}, exist, have just ended, or are in the input twice: --replace overwrites them\n`,
    );
  }

  if (result.revocations !== undefined) writeErr(`revocations: ${result.revocations}\n`);
  if (result.revokedBeforeMs !== undefined)
    writeErr(`all tokens issued before ${new Date(result.revokedBeforeMs).toISOString()} are revoked\n`);

  const hasNoMatch = result.imported + result.skipped + result.failed === 0;
  if (hasNoMatch && options.pattern !== undefined) throw invalidInput(`no line matches ${options.pattern}`);
  return result;
}

export function countsOf({ imported, skipped, failed }: ImportResult): string {
  return `imported: ${imported}, skipped: ${skipped}, failed: ${failed}`;
}

/** `-` is the standard input. */
export async function openInput(file: string): Promise<ImportInput> {
  if (file === "-") return process.stdin;

  const handle = await open(file).catch((cause: unknown) => {
    throw invalidInput(`cannot read ${file}: ${plainMessageOf(cause)}`);
  });
  return handle.createReadStream();
}

export async function readState(file: string): Promise<unknown> {
  const lines: string[] = [];
  for await (const line of linesOf(await openInput(file))) lines.push(textOf(line));

  const text = lines.join("\n");
  const state = parseState(text);
  requireExactJson(text);
  return state;
}

function parseState(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw invalidInput(`the state is not JSON: ${plainMessageOf(cause)}`);
  }
}

function progressPrinter(): (line: string) => void {
  let printedAtMs = systemClock.monotonic();

  return (line) => {
    if (systemClock.monotonic() - printedAtMs < PROGRESS_MS) return;

    printedAtMs = systemClock.monotonic();
    writeErr(`${line} …\n`);
  };
}
