import type { KnownBlocks } from "../../channels/protocol/room.js";
import { HASH_RANGE, hashOf, SUM_FACTOR, SUM_SHIFT } from "../state/blocks.js";

/**
 * Searching a text costs several times as much as sending it. So the search gives up when it has passed more unknown bytes than this many
 * blocks have, plus this share of the bytes that it has found.
 */
const UNKNOWN_BLOCKS_MAX = 16;
const UNKNOWN_SHARE_MAX = 1 / 3;

/** With less, the whole text is cheaper: it needs no escapes, and many clients can share it. */
const KNOWN_SHARE_MIN = 2 / 3;

const FILTER_MASK = 0xffff;

/** A stretch of a text that the client has too. */
export interface Match {
  readonly start: number;
  end: number;
  /** Where it begins in the client's text. */
  readonly knownStart: number;
}

/** The stretches of `text` that the client has, in order. Undefined if too much is unknown. */
export function findMatches(text: Uint8Array, blocks: KnownBlocks): Match[] | undefined {
  return new BlockSearch(text, blocks).run();
}

class BlockSearch {
  readonly #text: Uint8Array;
  readonly #size: number;
  /** For each block of the client, its sum times `HASH_RANGE`, plus its hash. */
  readonly #blocks: readonly number[];
  /** The factor of a block's first byte in its polynomial. */
  #oldestWeight = 1;
  /** Undefined until the first difference. */
  #index: BlockIndex | undefined = undefined;
  /** The bytes that may still be passed, or hashed in vain. A client could name sums that match everywhere. */
  #budget: number;

  constructor(text: Uint8Array, { size, hashes }: KnownBlocks) {
    this.#text = text;
    this.#size = size;
    this.#blocks = hashes.split(",").map((digits) => Number.parseInt(digits, 36));
    this.#budget = size * UNKNOWN_BLOCKS_MAX;
    for (let step = 0; step < size; step++) this.#oldestWeight = Math.imul(this.#oldestWeight, SUM_FACTOR);
  }

  run(): Match[] | undefined {
    const size = this.#size;
    const matches: Match[] = [];
    let at = 0;
    let expected = 0;

    while (at + size <= this.#text.length) {
      const isExpected = (this.#blocks[expected] ?? Number.NaN) % HASH_RANGE === this.#hashAt(at);
      const found = isExpected ? { start: at, block: expected } : this.#searchFrom(at);
      if (found === undefined) break;

      const last = matches.at(-1);
      if (isExpected && last !== undefined) last.end += size;
      else matches.push({ start: found.start, end: found.start + size, knownStart: found.block * size });

      this.#budget += Math.floor(size * UNKNOWN_SHARE_MAX);
      at = found.start + size;
      expected = found.block + 1;
    }

    const knownBytes = matches.reduce((bytes, { start, end }) => bytes + end - start, 0);
    return knownBytes < this.#text.length * KNOWN_SHARE_MIN ? undefined : matches;
  }

  /** The next place at which any block of the client begins. */
  #searchFrom(from: number): { readonly start: number; readonly block: number } | undefined {
    const text = this.#text;
    const size = this.#size;
    this.#index ??= new BlockIndex(this.#blocks);
    const index = this.#index;

    let polynomial = 0;
    let limit = Math.min(from + size + this.#budget, text.length);

    for (let end = from + 1; end <= limit; end++) {
      const start = end - size;
      const leaving = start > from ? Math.imul(text[start - 1] ?? 0, this.#oldestWeight) : 0;
      polynomial = Math.imul(polynomial + (text[end - 1] ?? 0) - leaving, SUM_FACTOR);

      // What `sumOf` gives for the bytes from `start` up to `end`.
      const sum = polynomial >>> SUM_SHIFT;
      if (start < from || !index.hasSum(sum)) continue;

      const block = index.find(sum, this.#hashAt(start));
      if (block !== undefined) {
        this.#budget -= start - from;
        return { start, block };
      }

      this.#budget -= size;
      limit = Math.min(from + size + this.#budget, text.length);
    }
    return undefined;
  }

  #hashAt(start: number): number {
    return hashOf(this.#text.subarray(start, start + this.#size));
  }
}

class BlockIndex {
  /** By the low bits of a sum. It spares nearly every byte of a search the lookup in `#sums`. */
  readonly #filter = new Uint8Array(FILTER_MASK + 1);
  readonly #sums = new Set<number>();
  /** Of equal blocks, the first: a run of them can continue from there. */
  readonly #places = new Map<number, number>();

  constructor(blocks: readonly number[]) {
    blocks.forEach((block, place) => {
      const sum = Math.floor(block / HASH_RANGE);
      this.#filter[sum & FILTER_MASK] = 1;
      this.#sums.add(sum);
      if (!this.#places.has(block)) this.#places.set(block, place);
    });
  }

  hasSum(sum: number): boolean {
    return this.#filter[sum & FILTER_MASK] === 1 && this.#sums.has(sum);
  }

  find(sum: number, hash: number): number | undefined {
    return this.#places.get(sum * HASH_RANGE + hash);
  }
}
