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

const gapKinds = ["user", "socket"] as const;

export type GapKind = (typeof gapKinds)[number];

/** The kinds of revocations that an entrance of a node cannot apply, each with the cause and the fix. */
export type Gaps = { readonly [Kind in GapKind]?: string | undefined };

/** Where a node accepts tokens. A user or a socket id can be revoked only if each of these places can compute it. */
export class Entrances {
  readonly #all: Entrance[] = [];
  /** One that has admitted a token without knowing its user. */
  #withUnknownUser: Entrance | undefined = undefined;
  readonly #onFirstUnknownUser: () => void;

  constructor(onFirstUnknownUser: () => void) {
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

  get gaps(): Gaps {
    return { user: this.#userGap(), socket: this.#socketGap() };
  }

  #userGap(): string | undefined {
    if (this.#withUnknownUser === undefined) return undefined;

    const fix = "sign them with sub, or give the socket a user function, which returns null for a guest";
    return `${this.#withUnknownUser.name} accepts tokens that name no user, so a sign-out can't tell which are this user's: ${fix}`;
  }

  #socketGap(): string | undefined {
    const withId = this.#all.find(({ id }) => id !== undefined);
    const other = this.#all.find(({ id }) => id === undefined || id !== withId?.id);
    if (other === undefined) return undefined;

    const fix = "revoke the user or the tokenId instead";
    if (other.id === undefined)
      return `${other.name} has no socket ids, so this socket's tokens may still work there: ${fix}`;

    return `${other.name} has another id function than ${withId?.name}, so this socket's tokens may still work there: give both the same function, or ${fix}`;
  }
}

/** The kinds of these revocations that an entrance may be unable to apply. */
export function kindsOf(entries: readonly RevocationEntry[]): GapKind[] {
  return gapKinds.filter((kind) => entries.some(({ key }) => isApplicationKey(kind, key)));
}
