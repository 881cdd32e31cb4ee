/** The source of random numbers. The simulator replaces it with a seeded one. */
export interface Random {
  /** A number in [0, 1). Suitable for jitter, not for secrets. */
  fraction(): number;
  /** `length` random bytes. The system implementation MUST be cryptographically secure. */
  bytes(length: number): Uint8Array;
}

/**
 * Random bytes as text, for an id or a nonce.
 *
 * There is no single id of the process. An engine, a discovery or a presence tracker can start again in the same process, and the other
 * nodes must see that its state and its counters are new. So each makes an id when it starts.
 */
export function randomText(random: Random, bytes: number, encoding: "hex" | "base64url"): string {
  return Buffer.from(random.bytes(bytes)).toString(encoding);
}
