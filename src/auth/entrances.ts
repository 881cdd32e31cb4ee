import { isApplicationKey, type RevocationEntry } from "./revocation-table.js";

/** A socket with `auth`, or the HTTP API with `authorize`. */
export interface Entrance {
  /** For messages. */
  readonly name: string;
  readonly hasId: boolean;
  /** Whether a `user` function says whose a token is, or that it is nobody's. */
  readonly namesUsers: boolean;
}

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

  /** Undefined if the revocations hold everywhere. Otherwise the cause and the fix. */
  whyMissed(entries: readonly RevocationEntry[]): string | undefined {
    const names = (kind: "user" | "socket"): boolean =>
      entries.some(({ key }) => isApplicationKey(kind, key));

    if (this.#withUnknownUser !== undefined && names("user")) {
      const fix = "sign them with sub, or give the socket a user function, which returns null for a guest";
      return `${this.#withUnknownUser.name} accepts tokens that name no user, so this user's may still work: ${fix}`;
    }

    const withoutId = this.#all.find(({ hasId }) => !hasId);
    if (withoutId !== undefined && names("socket")) {
      const fix = "revoke the user or the tokenId instead";
      return `${withoutId.name} has no socket ids, so this socket's tokens may still work there: ${fix}`;
    }
    return undefined;
  }
}
