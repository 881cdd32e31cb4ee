/** The source of random numbers. The simulator replaces it with a seeded one. */
export interface Random {
  /** A number in [0, 1). Suitable for jitter, not for secrets. */
  fraction(): number;
  /** `length` random bytes. The system implementation MUST be cryptographically secure. */
  bytes(length: number): Uint8Array;
}
