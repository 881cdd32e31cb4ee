import type { KnownBlocks, StatePieces } from "../channels/protocol/room.js";
import { HASH_RANGE, hashOf, sumOf } from "../rooms/state/blocks.js";
import type { Json } from "../shared/json.js";
import { toBytes, toText } from "./text.js";

/** The hashes of a smaller state would add more than a few percent to its size. */
const bytesMin = 16_000;

/** The state that a client had when it sent a join. The server then sends only the blocks that differ. */
export interface KnownState {
  readonly blocks: KnownBlocks;
  /** Returns the server's state, or undefined if the pieces do not add up to it. */
  complete(pieces: StatePieces): Json | undefined;
}

/** Undefined if the state is small. */
export function knownStateOf(state: Json): KnownState | undefined {
  const bytes = toBytes(JSON.stringify(state));
  if (bytes.length < bytesMin) return undefined;

  // At this size, the hashes cost about as much as two changed blocks.
  const size = 2 * Math.ceil(Math.sqrt(bytes.length));
  const hashes: string[] = [];

  for (let start = 0; start + size <= bytes.length; start += size) {
    const block = bytes.subarray(start, start + size);
    hashes.push((sumOf(block) * HASH_RANGE + hashOf(block)).toString(36));
  }

  return {
    blocks: { size, hashes: hashes.join() },
    complete({ pieces, seed, checksum }) {
      const whole = concatenate(
        pieces.map((piece) => (typeof piece === "string" ? toBytes(piece) : bytes.subarray(...piece))),
      );
      return hashOf(whole, seed) === checksum ? JSON.parse(toText(whole)) : undefined;
    },
  };
}

function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let offset = 0;

  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}
