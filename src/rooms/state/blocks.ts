/**
 * A client that returns to a room describes the JSON of its state block by block, and the node sends only what is missing, as rsync does.
 * Clients and nodes of all releases MUST compute these numbers alike.
 */

/** A sum is the top 19 bits of its polynomial. Together with a hash, they fit into ten digits of base 36. */
export const SUM_SHIFT = 13;
export const HASH_RANGE = 2 ** 32;

/** The base of the polynomial. */
export const SUM_FACTOR = 0x9e3779b1;

/** The rolling hash of Rabin and Karp, which is cheap to move along a text byte by byte. */
export function sumOf(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => Math.imul(sum + byte, SUM_FACTOR), 0) >>> SUM_SHIFT;
}

/** Not cryptographic: with the default seed, anybody can write two texts with the same hash. */
export function hashOf(bytes: Uint8Array, seed = 1): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const wordBytes = bytes.length & ~3;
  let hash = seed;

  // Two of the three steps do not depend on the hash so far, so the processor runs them ahead.
  for (let at = 0; at < wordBytes; at += 4) hash = mix(hash ^ mix(mix(seed ^ words.getInt32(at, true))));
  for (let at = wordBytes; at < bytes.length; at++) hash = mix(hash ^ words.getUint8(at));
  return hash >>> 0;
}

function mix(hash: number): number {
  // Keep the literal: the bundler turns constants into variables, which makes this hash about 60 % slower.
  return Math.imul(hash ^ (hash >>> 15), 0x9e3779b1);
}
