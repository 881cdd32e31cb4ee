import { fstatSync, readSync, writeSync } from "node:fs";
import { tombstoneIdPrefix } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import { withoutRoom } from "../../../history/room-label.js";
import { SimurghError } from "../../../shared/errors.js";
import { textHash } from "../../../shared/text-hash.js";
import { type Batch, decodeLines, encodeLine, FORMAT, type Line, type Seal } from "./lines.js";
import type { FileName } from "./topic-folder.js";

/** The memory of a file's index, and of each message in it. */
const INDEX_BYTES = { file: 1_000, message: 24 };

/** Fits V8's small integers, which arrays hold and search without objects. */
function hashOf(id: string): number {
  return textHash(withoutRoom(id)) >> 2;
}

function readBytes(descriptor: number, start: number, end: number): Buffer {
  const bytes = Buffer.allocUnsafe(Math.max(0, end - start));
  return bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, start));
}

/** What a process knows of one file. It holds no message, only where each one is. The methods take the open file. */
export class TopicFile {
  readonly name: FileName;
  /** Undefined until the head is read, and if the head is damaged. */
  base: Position | undefined = undefined;
  last: Position = { epoch: "", offset: 0 };
  seal: Seal | undefined = undefined;
  /** Whether a tombstone was appended, so that the file holds erased messages. */
  hasErased = false;
  /** As of the last `catchUp`. */
  bytes = 0;
  writtenAtMs = 0;
  #readBytes = 0;
  /** For each message, the hash of its id, and the byte at which its line begins. */
  readonly #hashes: number[] = [];
  readonly #starts: number[] = [];

  constructor(name: FileName) {
    this.name = name;
  }

  get count(): number {
    return this.#starts.length;
  }

  get memoryBytes(): number {
    return INDEX_BYTES.file + this.count * INDEX_BYTES.message;
  }

  /** Reads what was appended since the last call. */
  catchUp(descriptor: number): void {
    const { size, mtimeMs } = fstatSync(descriptor);
    this.bytes = size;
    this.writtenAtMs = mtimeMs;
    if (size === this.#readBytes) return;

    const { lines, end } = decodeLines(readBytes(descriptor, this.#readBytes, size), this.#readBytes);
    for (const line of lines) this.#take(line);
    this.#readBytes = end;
  }

  /** Appends a line, unless another process has written since `catchUp`. Returns whether the line counts. */
  append(descriptor: number, content: Batch | Seal): boolean {
    const at = this.bytes;
    const line = encodeLine(at, content);

    // One call, so that the appends of several processes don't mix.
    if (writeSync(descriptor, line) < line.length)
      throw Object.assign(new Error("a message was only partly written: is the disk full?"), {
        code: "ENOSPC",
      });
    if (!readBytes(descriptor, at, at + line.length).equals(line)) return false;

    this.#take({ at, ...content });
    this.bytes = at + line.length;
    this.#readBytes = this.bytes;
    return true;
  }

  has(descriptor: number, id: string): boolean {
    const hash = hashOf(id);

    for (let index = this.#hashes.indexOf(hash); index >= 0; index = this.#hashes.indexOf(hash, index + 1)) {
      const [batch] = this.batches(descriptor, index, index + 1);
      if (batch?.messages.some(([storedId]) => withoutRoom(storedId) === withoutRoom(id))) return true;
    }
    return false;
  }

  /** The batches that have the messages from one index up to another. */
  batches(descriptor: number, from = 0, to = this.count): Batch[] {
    const start = this.#starts[from];
    if (start === undefined) return [];

    const lastStart = this.#starts[to - 1];
    const end = this.#starts[this.#starts.lastIndexOf(lastStart ?? start) + 1] ?? this.#readBytes;
    const firstOffset = this.last.offset - this.count + 1;

    return decodeLines(readBytes(descriptor, start, end), start).lines.flatMap(({ at, ...line }) =>
      "messages" in line && this.#starts[line.first.offset - firstOffset] === at ? line : [],
    );
  }

  #take(line: Line): void {
    if (this.seal !== undefined) return;

    if ("format" in line) {
      if (line.format > FORMAT)
        throw new SimurghError("store_refused", `the history has format ${line.format}: upgrade this node`);

      this.base = line.base;
      this.last = line.base;
    } else if ("next" in line) {
      this.seal = line;
    } else if (line.first.offset === this.last.offset + 1) {
      // A crash of the machine can leave a hole in the middle of a file. The batches after it don't count.
      this.#index(line);
    }
  }

  #index({ at, first, messages }: Batch & Line): void {
    for (const [id] of messages) {
      this.#hashes.push(hashOf(id));
      this.#starts.push(at);
      this.hasErased ||= at >= this.name.createdBytes && id.startsWith(tombstoneIdPrefix);
    }
    this.last = { epoch: first.epoch, offset: first.offset + messages.length - 1 };
  }
}
