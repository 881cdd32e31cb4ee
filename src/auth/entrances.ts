import type { Clock } from "../shared/clock.js";
import { isApplicationKey, type RevocationEntry } from "./revocation-table.js";

/** A socket with `auth`, or the HTTP API with `authorize`. */
export interface Entrance {
  /** For messages. */
  readonly name: string;
  /** The function that makes its socket ids. Entrances with the same one agree on them. */
  readonly id: object | undefined;
  /** Whether a `user` function says whose a token is, or that it is nobody's. */
  readonly namesUsers: boolean;
}

export const gapKinds = ["user", "socket"] as const;

export type GapKind = (typeof gapKinds)[number];

/** The kinds of revocations that an entrance of a node cannot apply, each with the cause and the fix. */
export type Gaps = { readonly [Kind in GapKind]?: string | undefined };

/** Longer than the time between two digests, which repeat the gaps of their sender. */
const HEARD_MS = 12_000;

/** Where the cluster accepts tokens. A user or a socket id can be revoked only if each of these places can compute it. */
export class Entrances {
  readonly #all: Entrance[] = [];
  /** One that has admitted a token without knowing its user. */
  #withUnknownUser: Entrance | undefined = undefined;
  /** The latest gap of each kind on another node. */
  readonly #heard = new Map<GapKind, { readonly reason: string; readonly untilMs: number }>();
  readonly #clock: Clock;
  readonly #onFirstUnknownUser: () => void;

  constructor(clock: Clock, onFirstUnknownUser: () => void) {
    this.#clock = clock;
    this.#onFirstUnknownUser = onFirstUnknownUser;
  }

  get count(): number {
    return this.#all.length;
  }

  add(entrance: Entrance): Entrance {
    this.#all.push(entrance);
    return entrance;
  }

  /** False if only another entrance could tell whose such a token is. */
  admitsWithoutSubject(entrance: Entrance): boolean {
    if (entrance.namesUsers) return true;
    if (this.#all.some(({ namesUsers }) => namesUsers)) return false;

    if (this.#withUnknownUser === undefined) {
      this.#withUnknownUser = entrance;
      this.#onFirstUnknownUser();
    }
    return true;
  }

  /** Those of this node. */
  get gaps(): Gaps {
    return { user: this.#userGap(), socket: this.#socketGap() };
  }

  #userGap(): string | undefined {
    if (this.#withUnknownUser === undefined) return undefined;

    const fix = "sign them with sub, or give the socket a user function, which returns null for a guest";
    return `${this.#withUnknownUser.name} accepts tokens that name no user, so this user's may still work: ${fix}`;
  }

  #socketGap(): string | undefined {
    const withId = this.#all.find(({ id }) => id !== undefined);
    const other = this.#all.find(({ id }) => id === undefined || id !== withId?.id);
    if (other === undefined) return undefined;

    const ids = other.id === undefined ? "no socket ids" : `another id function than ${withId?.name}`;
    return `${other.name} has ${ids}, so this socket's tokens may still work there: revoke the user or the tokenId instead`;
  }

  /** Remembers the gaps of another node. */
  hear(gaps: Gaps): void {
    const untilMs = this.#clock.monotonic() + HEARD_MS;
    for (const kind of gapKinds) {
      const reason = gaps[kind];
      if (reason !== undefined) this.#heard.set(kind, { reason, untilMs });
    }
  }

  /** Undefined if the revocations hold everywhere, as far as this node knows. Otherwise the cause and the fix. */
  whyMissed(entries: readonly RevocationEntry[]): string | undefined {
    const { gaps } = this;
    return kindsOf(entries)
      .map((kind) => gaps[kind] ?? this.#heardGap(kind))
      .find((reason) => reason !== undefined);
  }

  #heardGap(kind: GapKind): string | undefined {
    const heard = this.#heard.get(kind);
    return heard !== undefined && this.#clock.monotonic() < heard.untilMs ? heard.reason : undefined;
  }
}

/** The kinds of these revocations that an entrance may be unable to apply. */
export function kindsOf(entries: readonly RevocationEntry[]): GapKind[] {
  return gapKinds.filter((kind) => entries.some(({ key }) => isApplicationKey(kind, key)));
}
