import type { Owner } from "../../client/owner.js";
import type { Socket } from "../../client/socket.js";
import type { User } from "../../client/user.js";

/** Whose document it is: the first user who has edited or synced it. Other parts of the identity don't count, because the topic names it. */
export class DocumentUser {
  readonly #user: User;
  readonly #renewal: Socket["renewal"];
  readonly #confirmed: (isNew: boolean) => void;
  #owner: Owner | undefined = undefined;
  /** As the server has last said. */
  #wasAway = false;
  #stopWatching: (() => void) | undefined = undefined;

  /**
   * `confirmed` is called for each connection and token that the server accepts, between `watch` and `unwatch`. `isNew`: the user has
   * returned, or has got a guest's document.
   */
  constructor({ user, renewal }: Socket, confirmed: (isNew: boolean) => void) {
    this.#user = user;
    this.#renewal = renewal;
    this.#confirmed = confirmed;
  }

  /** False while the page may be somebody else's. */
  get isPresent(): boolean {
    return this.#isConnected() === true;
  }

  /** Whether the client has connected as somebody else. */
  get isAway(): boolean {
    return !(this.#isConnected() ?? !this.#wasAway);
  }

  /** Without a hash, each token and connection may have others. */
  get permissions(): unknown {
    const { hello } = this.#user;
    return hello?.assigns_hash ? `${hello.assigns_hash} ${this.#renewal.claimChanges}` : hello;
  }

  claim(): void {
    if (this.isPresent || this.#owner === undefined) this.#owner = this.#user.claim();
  }

  watch(): void {
    this.#wasAway = this.isAway;
    this.#stopWatching ??= this.#user.listeners.add(() => {
      if (!this.#user.owner.hello || this.#user.isHidden) return;

      const wasAway = this.#wasAway;
      this.#wasAway = this.isAway;
      const passesOn = this.#owner !== undefined && !this.#user.has(this.#owner, "user");
      if (this.#owner) this.claim();
      this.#confirmed(wasAway || passesOn);
    });
  }

  unwatch(): void {
    this.#stopWatching?.();
    this.#stopWatching = undefined;
  }

  #isConnected(): boolean | undefined {
    const owner = this.#owner;
    const isSame = owner === undefined || this.#user.has(owner, "user");
    return isSame === false && owner ? this.#passesOn(owner) : isSame;
  }

  /** A guest's document passes to the user who signs in. If nothing tells who has edited it, the first greeting decides. */
  #passesOn({ hello, token, expected }: Owner): boolean {
    if (hello === undefined) {
      if (expected) return false;

      // The server doesn't say whose an expired token is.
      const subject = subjectOf(token);
      return subject ? subject === subjectOf(this.#user.owner.token) : token === "";
    }
    return !hello.user_hash && (!hello.claims_hash || Boolean(this.#user.owner.hello?.user_hash));
  }
}

/** The issuer and the subject of a JSON Web Token. Undefined for other tokens. */
function subjectOf(token = ""): string | undefined {
  try {
    const { iss, sub } = JSON.parse(atob(token.split(".")[1]?.replace(/-/g, "+").replace(/_/g, "/") ?? ""));
    return sub ? JSON.stringify([iss, sub]) : undefined;
  } catch {
    return undefined;
  }
}
