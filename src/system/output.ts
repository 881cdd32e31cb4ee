import type { Writable } from "node:stream";
import { WriteStream } from "node:tty";
import { settlesWithin } from "../shared/settles-within.js";
import { systemClock } from "./clock.js";
import { isWindows } from "./windows.js";

/** Maximum size of the queued output. Further lines are dropped. */
const waitingBytesMax = 1_048_576;

/** Terminals and log viewers read these as commands, line breaks or a change of direction. `JSON.stringify` escapes only those below U+0020. */
export const controlCharacters = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Escapes all control characters as JSON does, so a JSON text keeps its values. */
export function asOneLine(text: string): string {
  return text.replace(controlCharacters, escaped);
}

/** Like `asOneLine`, but keeps line feeds and tabs. All output passes here, because clients choose topics, keys and states. */
export function asText(text: string): string {
  return text.replace(controlCharacters, (found) => ("\n\t".includes(found) ? found : escaped(found)));
}

/** A sequence that only sets a colour. */
const colors = new RegExp(`(${String.fromCharCode(0x1b)}\\[[\\d;]*m)`);

/** Like `asText`, but keeps the colours of the application's own output, which `simurgh up` passes on. */
function asColoredText(line: string): string {
  // The sequences are at the odd places.
  return line
    .split(colors)
    .map((part, index) => (index % 2 === 1 ? part : asText(part)))
    .join("");
}

/** For the result of a command. Unlike `lineWriter`, it drops nothing. */
export function writeOut(text: string): void {
  process.stdout.write(asText(text));
}

/**
 * JSON for the standard output. PowerShell decodes what it redirects with the console's code page, which would change all text that isn't
 * ASCII. So on Windows, that text is escaped.
 */
export function asJsonOutput(json: string): string {
  const isRedirectedOnWindows = isWindows && !process.stdout.isTTY;
  return asText(isRedirectedOnWindows ? json.replace(/[\u0080-\uffff]/g, escaped) : json);
}

export function writeErr(text: string): void {
  process.stderr.write(asText(text));
}

interface Output {
  readonly stream: Writable;
  readonly write: (line: string) => void;
}

/** One per stream, so that all writers share the count of dropped lines. */
const outputs = new Map<Writable, Output>();

/**
 * Returns a function that writes lines to a stream. It never throws or blocks. Lines are dropped while 1 MiB is
 * queued, or if the stream fails. Their number is written later.
 */
export function lineWriter(stream: Writable): (line: string) => void {
  const known = outputs.get(stream);
  if (known !== undefined) return known.write;

  const output = openOutput(withoutBlocking(stream));
  outputs.set(stream, output);
  return output.write;
}

function openOutput(stream: Writable): Output {
  let dropped = 0;
  // Without a listener, an error would end the process. The callback of `write` counts lost lines.
  stream.on("error", () => {});

  const write = (line: string, lines: number) => {
    stream.write(`${asColoredText(line)}\n`, (error) => {
      if (error) dropped += lines;
    });
  };
  const reportDropped = () => {
    if (dropped === 0) return;
    const lines = dropped;
    dropped = 0;
    write(`(${lines} lines dropped: the output was not read fast enough, or could not be written)`, lines);
  };

  return {
    stream,
    write: (line) => {
      if (stream.writableLength > waitingBytesMax) {
        if (dropped === 0) stream.once("drain", reportDropped);
        dropped += 1;
        return;
      }
      reportDropped();
      write(line, 1);
    },
  };
}

/**
 * Node writes to terminals synchronously, so a terminal stopped with Ctrl-S would block the process. Opens the
 * terminal again for writes that do not block. Returns other streams unchanged.
 */
function withoutBlocking(stream: Writable): Writable {
  if (!(stream instanceof WriteStream) || process.versions.bun !== undefined) return stream;

  const terminal = new WriteStream(stream === process.stdout ? 1 : 2);
  // Node has no public API for this. Without the method, writes block as before.
  const { _handle: handle } = terminal as { _handle?: { setBlocking?: (isBlocking: boolean) => void } };
  handle?.setBlocking?.(false);
  return terminal;
}

/** Waits up to `limitMs` until all output is written. `process.exit` would drop it. */
export async function flushOutput(limitMs: number): Promise<void> {
  const streams = [process.stdout, process.stderr, ...[...outputs.values()].map(({ stream }) => stream)];
  // A stream reports a write error in the next turn.
  await new Promise((resolve) => setImmediate(resolve));

  const written = streams
    .filter(({ writableLength }) => writableLength > 0)
    .map((stream) => new Promise((resolve) => stream.write("", resolve)));
  await settlesWithin(systemClock, limitMs, Promise.all(written));
}
