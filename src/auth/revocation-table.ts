import { textHash } from "../shared/text-hash.js";

export const revocationKinds = ["user", "socket", "token"] as const;

/** Revokes the tokens of `key` that were issued before that time. */
export interface RevocationEntry {
  readonly key: string;
  readonly issuedBeforeS: number;
}

/** A set of revocations. The store has one for each bucket. Times are seconds since 1970, exact to the millisecond. */
export interface Revocations {
  /** The cutoff: all tokens that were issued before it are revoked. 0: there is none. */
  readonly everyoneBeforeS: number;
  readonly entries: readonly RevocationEntry[];
}

export const NO_REVOCATIONS: Revocations = { everyoneBeforeS: 0, entries: [] };

/** What every entrance knows about a token. */
export interface Revocable {
  readonly subject: string | undefined;
  readonly tokenId: string | undefined;
  /** A token without it counts as older than every revocation. */
  readonly issuedAtS: number | undefined;
  /** A hash of its text. */
  readonly fingerprint: string;
}

/** What only a socket knows, after its `connect`. */
export interface SocketNames {
  readonly id: string | undefined;
  /** The result of the socket's `user` function, or without one, its id. */
  readonly user: string | undefined;
}

export interface RevocationLimits {
  /** Above this, one entry that revokes all tokens issued until then replaces the oldest tenth. */
  readonly entriesMax: number;
  readonly lifetimeMaxS: number;
}

/**
 * The issue time in a token may be this much later than its revocation by id, because clocks differ. Until then, a
 * revocation of all tokens does not replace that of the one.
 */
const TOKEN_MARGIN_S = 60;

/** The latest plausible time of an entry. */
export function latestEntryS(nowS: number): number {
  return nowS + TOKEN_MARGIN_S + 15;
}

/** A time in the future comes from a clock that was ahead, and means now. */
export function withoutFuture({ everyoneBeforeS, entries }: Revocations, nowS: number): Revocations {
  const capped = (second: number): number => (second > latestEntryS(nowS) ? nowS + 1 : second);

  return {
    everyoneBeforeS: capped(everyoneBeforeS),
    entries: entries.map(({ key, issuedBeforeS }) => ({ key, issuedBeforeS: capped(issuedBeforeS) })),
  };
}

/** The entry that revokes a user, socket or token from now on, or as of `issuedBeforeS`. */
export function revocationEntry(
  kind: (typeof revocationKinds)[number],
  name: string,
  issuedBeforeS: number,
): RevocationEntry {
  return {
    key: `${kind}:${name}`,
    issuedBeforeS: kind === "token" ? Math.ceil(issuedBeforeS) + TOKEN_MARGIN_S : issuedBeforeS,
  };
}

/** The stored format has three kinds of keys, and no socket has such an id. */
const FINGERPRINT = "socket:phx_token:";

/** The key of one token, everywhere or at the socket with this path. */
export function fingerprintKey({ fingerprint }: Revocable, path = ""): string {
  return FINGERPRINT + fingerprint + path;
}

/** The key of all tokens whose user no entrance can name. */
export const UNNAMED_KEY = `${FINGERPRINT}unnamed`;

export function isApplicationKey(kind: (typeof revocationKinds)[number], key: string): boolean {
  return key.startsWith(`${kind}:`) && !key.startsWith(FINGERPRINT);
}

export function isRevocationKey(key: unknown): key is string {
  return typeof key === "string" && revocationKinds.some((kind) => key.startsWith(`${kind}:`));
}

/** Nodes compare the hash of each bucket, and send only the entries of buckets that differ. The store has a record for each bucket. */
export const bucketCount = 64;

export const allBuckets = Array.from({ length: bucketCount }, (_, bucket) => bucket);

export function bucketOf(key: string): number {
  return textHash(key) % bucketCount;
}

/**
 * The revocations that one node knows. The latest time of each key wins, so nodes can merge them in any order. An
 * entry is deleted when every token that it revokes has expired.
 */
export class RevocationTable {
  readonly #limits: RevocationLimits;
  /** The latest time of each key. */
  readonly #entries = new Map<string, number>();
  readonly #keysByBucket = Array.from({ length: bucketCount }, () => new Set<string>());
  #everyoneBeforeS = 0;
  readonly #hashes: number[] = new Array(bucketCount).fill(0);

  constructor(limits: RevocationLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Whether an entry that the application hasn't asked for leaves enough space for those that it will. */
  get hasSpace(): boolean {
    return this.size < this.#limits.entriesMax / 2;
  }

  get everyoneBeforeS(): number {
    return this.#everyoneBeforeS;
  }

  /** Equal on nodes with the same revocations. Has a hash for each bucket. */
  get digest() {
    return { everyoneBeforeS: this.#everyoneBeforeS, hashes: [...this.#hashes] };
  }

  /** The numbers of the buckets that differ on another node. */
  differingBuckets(hashes: readonly (number | undefined)[]): number[] {
    return this.#hashes.flatMap((hash, bucket) => (hash === hashes[bucket] ? [] : [bucket]));
  }

  entriesOf(buckets: readonly number[]): RevocationEntry[] {
    const keys = this.#keysByBucket.flatMap((ofBucket, bucket) =>
      buckets.includes(bucket) ? [...ofBucket] : [],
    );
    return keys.map((key) => ({ key, issuedBeforeS: this.#entries.get(key) ?? 0 }));
  }

  /** Returns false if the entry has no effect. */
  add({ key, issuedBeforeS }: RevocationEntry, nowS: number): boolean {
    if (issuedBeforeS <= Math.max(this.#everyoneBeforeS, nowS - this.#limits.lifetimeMaxS)) return false;
    if (issuedBeforeS <= (this.#entries.get(key) ?? 0)) return false;
    this.#set(key, issuedBeforeS);
    return true;
  }

  /** Revokes all tokens issued before that time. Returns false if it has no effect. */
  addEveryone(issuedBeforeS: number): boolean {
    if (issuedBeforeS <= this.#everyoneBeforeS) return false;
    this.#everyoneBeforeS = issuedBeforeS;
    this.#dropUntil(issuedBeforeS);
    return true;
  }

  /** Replaces the oldest entries if there are too many. Returns whether there were. */
  fold(): boolean {
    const { entriesMax } = this.#limits;
    if (this.size <= entriesMax) return false;
    const times = [...this.#entries.values()].sort((a, b) => a - b);
    return this.addEveryone(times[this.size - Math.ceil(entriesMax * 0.9) - 1] ?? 0);
  }

  /**
   * Deletes the entries whose tokens have all expired. Times in the future come from a clock that was ahead, and would
   * revoke new tokens, so they become the present.
   */
  prune(nowS: number): void {
    this.#dropUntil(nowS - this.#limits.lifetimeMaxS);
    if (this.#everyoneBeforeS > latestEntryS(nowS)) this.#everyoneBeforeS = nowS;
    for (const [key, second] of this.#entries) if (second > latestEntryS(nowS)) this.#set(key, nowS);
  }

  /** Whether a token is revoked at every entrance. */
  revokes(token: Revocable): boolean {
    if (issueTimeOf(token) < this.#everyoneBeforeS) return true;
    if (this.size === 0) return false;

    const { subject, tokenId } = token;
    // Without a comparison of times: the issue time in the token may be wrong.
    if (tokenId !== undefined && this.#entries.has(`token:${tokenId}`)) return true;

    return subject !== undefined && this.#covers(`user:${subject}`, token);
  }

  /** Whether the socket at `path` has found a token revoked. Default: any socket. */
  hasFingerprint(token: Revocable, path?: string): boolean {
    return this.size > 0 && this.#covers(fingerprintKey(token, path), token);
  }

  /** Whether a token is revoked under a name that its socket has given it. */
  revokesAs(kind: "user" | "socket", name: string | undefined, token: Revocable): boolean {
    return this.size > 0 && name !== undefined && this.#covers(`${kind}:${name}`, token);
  }

  revokesUnnamed(token: Revocable): boolean {
    return this.#covers(UNNAMED_KEY, token);
  }

  #covers(key: string, token: Revocable): boolean {
    return issueTimeOf(token) < (this.#entries.get(key) ?? 0);
  }

  #dropUntil(second: number): void {
    for (const [key, issuedBeforeS] of this.#entries) if (issuedBeforeS <= second) this.#set(key, undefined);
  }

  /** Changes or deletes an entry, and the hash of its bucket. */
  #set(key: string, second: number | undefined): void {
    const bucket = bucketOf(key);

    // XOR takes the old entry out of the hash, and puts the new one in.
    for (const timeS of [this.#entries.get(key), second]) {
      if (timeS !== undefined)
        this.#hashes[bucket] = (this.#hashes[bucket] ?? 0) ^ textHash(`${timeS} ${key}`);
    }

    if (second === undefined) {
      this.#entries.delete(key);
      this.#keysByBucket[bucket]?.delete(key);
    } else {
      this.#entries.set(key, second);
      this.#keysByBucket[bucket]?.add(key);
    }
  }
}

function issueTimeOf({ issuedAtS }: Revocable): number {
  return issuedAtS !== undefined && issuedAtS > 0 ? issuedAtS : 0;
}

/** The latest time of each key, without what has expired or is covered by the cutoff. The entries of `first` keep their order. */
export function merge(first: Revocations, second: Revocations, expiredS = 0): Revocations {
  const cutoffS = Math.max(first.everyoneBeforeS, second.everyoneBeforeS);
  const obsoleteS = Math.max(cutoffS, expiredS);

  const times = new Map<string, number>();
  for (const { key, issuedBeforeS } of [...first.entries, ...second.entries]) {
    if (issuedBeforeS > (times.get(key) ?? obsoleteS)) times.set(key, issuedBeforeS);
  }

  return {
    everyoneBeforeS: cutoffS > expiredS ? cutoffS : 0,
    entries: [...times].map(([key, issuedBeforeS]) => ({ key, issuedBeforeS })),
  };
}
