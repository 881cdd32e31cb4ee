import type { Position } from "../position.js";

/** How long a server knows the last position of a topic that no node uses: a day, in milliseconds. */
export const positionMs = 86_400_000;

/** A message in the stream of a topic. */
export interface StreamEntry {
  /** The epoch of the message before this one. */
  readonly before: string;
  readonly at: Position;
  readonly id: string;
  readonly data: Uint8Array;
}

/** The last position of a stream, and the messages that were read. They have no holes. */
export interface StreamPage {
  readonly last: Position;
  readonly entries: readonly StreamEntry[];
}

/** The server has a message. */
export interface Confirmation {
  /** At or after the message. */
  readonly position: Position;
  /** False if the stream had the id already. */
  readonly isNew: boolean;
}

/** One connection to a server that orders and stores the messages of topics. After a failure, another link takes its place. */
export interface StreamLink {
  /** Resolves when new entries of the stream are passed to the history. Rejects if the server refuses that, or the link is lost. */
  follow(stream: string): Promise<void>;
  unfollow(stream: string): void;
  /** Reads the entries after an offset, or all that a client can ask for. Where the server may have lost some, the stream has a gap. */
  read(stream: string, after?: number): Promise<StreamPage>;
  /** Appends a message, unless the stream has its id. MUST keep the order of the calls. A tombstone MUST remove the data before it. */
  append(stream: string, id: string, data: Buffer): Promise<Confirmation>;
  /** Whether an error concerns only its request, so that the link can stay. */
  isRefusal(error: unknown): boolean;
  lose(reason: string): void;
}

export function encodeEntry({ before, at, id, data }: StreamEntry): Buffer {
  const head = `${before} ${at.epoch} ${at.offset} ${Buffer.byteLength(id)} ${id}`;
  return Buffer.concat([Buffer.from(head), data]);
}

/** Reads `before epoch offset idBytes id+data`. It copies the data, because the bytes can be part of a large buffer. */
export function decodeEntry(message: Uint8Array): StreamEntry {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.byteLength);
  let start = 0;
  const nextField = (): string => {
    const end = bytes.indexOf(" ", start);
    const field = bytes.toString("latin1", start, end);
    start = end + 1;
    return field;
  };

  const before = nextField();
  const at = { epoch: nextField(), offset: Number(nextField()) };
  const idBytes = Number(nextField());

  const dataStart = start + idBytes;
  return {
    before,
    at,
    id: bytes.toString("utf8", start, dataStart),
    data: Buffer.from(bytes.subarray(dataStart)),
  };
}
