/**
 * The format of a topic's file. Each line is a line feed followed by a JSON object, so a line whose writer has died doesn't parse, and the
 * next line ends it.
 *
 * A line has the byte `at` which its writer expected it, and counts only if it's there. All processes append, so of two lines that were
 * meant for the same place, exactly one counts. This is a compare-and-swap without a lock, which a frozen process would hold.
 */

import type { Position } from "../../../history/position.js";

/** Every later release must open it. */
export const FORMAT = 1;

const LINE_FEED = 10;

/** The first line. `base` is the position before the file's first message. */
export interface Head {
  readonly format: number;
  readonly base: Position;
}

/** An id, and the message in base64 unless that has been dropped. */
export type StoredMessage = readonly [id: string, data?: string];

/** Messages that were appended together. `first` is the position of the first one. */
export interface Batch {
  readonly timeMs: number;
  readonly first: Position;
  readonly messages: readonly StoredMessage[];
}

/** Ends a file. `next` names the file that replaces it, and is null if the topic is removed. */
export interface Seal {
  readonly next: string | null;
}

export type Line = (Head | Batch | Seal) & { readonly at: number };

/** A file that isn't larger has only its head. */
export const EMPTY_BYTES_MAX = 100;

export function encodeLine(at: number, content: Head | Batch | Seal): Buffer {
  if (!("messages" in content)) return Buffer.from(`\n${JSON.stringify({ at, ...content })}`);

  // Base64 needs no escapes, and looking for them takes a twelfth of a large message's time.
  const { messages, ...head } = content;
  const list = messages.map(
    ([id, data]) => `[${JSON.stringify(id)}${data === undefined ? "" : `,"${data}"`}]`,
  );
  return Buffer.from(`\n${JSON.stringify({ at, ...head }).slice(0, -1)},"messages":[${list.join()}]}`);
}

export function encodeFile(base: Position, batches: readonly Batch[] = []): Buffer {
  const lines: Buffer[] = [];
  let at = 0;

  for (const content of [{ format: FORMAT, base }, ...batches]) {
    const line = encodeLine(at, content);
    lines.push(line);
    at += line.length;
  }
  return Buffer.concat(lines);
}

/** The lines that count in a part of a file, which begins at the byte `start`. `end` is before a last line that may still be growing. */
export function decodeLines(bytes: Buffer, start: number): { readonly lines: Line[]; readonly end: number } {
  const lines: Line[] = [];
  let end = start;

  for (let from = 0; from < bytes.length; ) {
    const feed = bytes.indexOf(LINE_FEED, from + 1);
    const to = feed < 0 ? bytes.length : feed;
    const line = parse(bytes.toString("utf8", from, to));

    if (line?.at === start + from) lines.push(line);
    if (line !== undefined || feed >= 0) end = start + to;
    from = to;
  }
  return { lines, end };
}

function parse(text: string): Line | undefined {
  try {
    return JSON.parse(text);
  } catch {
    // The line is torn.
    return undefined;
  }
}
