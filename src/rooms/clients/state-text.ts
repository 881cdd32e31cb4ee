import { Buffer } from "node:buffer";
import type { KnownBlocks, StatePieces } from "../../channels/protocol/room.js";
import type { Json } from "../../shared/json.js";
import type { Random } from "../../shared/random.js";
import { hashOf } from "../state/blocks.js";
import { findMatches } from "./block-search.js";

/** A state as JSON text, for clients that return to its room. */
export class StateText {
  readonly json: string;
  readonly #bytes: Buffer;
  /** The seed is chosen after the state is fixed, so nobody can write a state that passes for another. */
  #check: Pick<StatePieces, "seed" | "checksum"> | undefined = undefined;

  constructor(state: Json) {
    this.json = JSON.stringify(state);
    this.#bytes = Buffer.from(this.json);
  }

  /** The text for a client that has these blocks. Undefined if it needs the whole text. */
  piecesFor(blocks: KnownBlocks, random: Random): StatePieces | undefined {
    const bytes = this.#bytes;
    const matches = findMatches(bytes, blocks);
    if (matches === undefined) return undefined;

    const pieces: StatePieces["pieces"][number][] = [];
    let sentUntil = 0;

    for (const match of matches) {
      // Each piece must consist of whole characters.
      let { start, end } = match;
      while (continuesCharacter(bytes[start])) start++;
      while (continuesCharacter(bytes[end])) end--;

      const shift = match.knownStart - match.start;
      pieces.push(bytes.toString("utf8", sentUntil, start), [start + shift, end + shift]);
      sentUntil = end;
    }
    pieces.push(bytes.toString("utf8", sentUntil));

    if (this.#check === undefined) {
      const seed = Buffer.from(random.bytes(4)).readInt32BE();
      this.#check = { seed, checksum: hashOf(bytes, seed) };
    }
    return { pieces, ...this.#check };
  }
}

/** Whether this byte of UTF-8 is not the first of its character. */
function continuesCharacter(byte = 0): boolean {
  return (byte & 0xc0) === 0x80;
}
