import type { Identity } from "./hello.js";
import { Listeners } from "./listeners.js";
import type { Push, Pushes } from "./pushes.js";

const otherUser = { reason: "another user has signed in" };
const otherClaims = { reason: "claims changed" };

interface UserSocket {
  readonly options: { readonly token?: unknown };
  readonly connection: { readonly url: string };
  readonly pushes: Pushes;
  clearTopics(): void;
  requireSameParams(pushes: readonly Push[]): void;
  rejoinRefusedTopics(): void;
}

/** The data is shown. */
interface Known {
  readonly kind: "known";
  /** Who new pushes belong to. A missing hash matches any next connection. */
  readonly identity: Identity;
  readonly earlierPushes?: undefined;
}

/** The data is hidden until the server identifies the next connection's user. */
interface Unknown {
  readonly kind: "unknown";
  readonly identity: Identity;
  /** Who gets the hidden event lists back. Undefined once they are discarded. */
  previous: Identity | undefined;
  /** The pushes that `previous` has made before a sign-in. Undefined without a sign-in. */
  readonly earlierPushes?: readonly Push[];
}

/** `renewToken()` is under way. Joins and pushes wait, because the connection may be the previous user's. */
interface SigningIn {
  readonly kind: "signing in";
  before: Known | Unknown;
  readonly earlierPushes: readonly Push[];
}

/** What is known of a new token that needs a new connection. */
export type TokenResult = "unconfirmed" | "other claims" | "other user" | "signed out";

/**
 * Who the client's user is, and which pushes, lists and values are theirs:
 *
 *     known ── renewToken() ──→ signing in ── token accepted ──→ known
 *       │                           │ reconnect
 *       └── refused or revoked ──→ unknown ── greeted ──→ known
 */
export class User {
  /** How often the server's data was hidden. A rejoin brings states and presences back. */
  resets = 0;
  /** How often the event lists were discarded. After other resets they come back, because a rejoin doesn't bring them. */
  discards = 0;
  /** Called after `identity` has changed, and when data was hidden or has lost its user. */
  readonly listeners = new Listeners();
  readonly #socket: UserSocket;
  #state: Known | Unknown | SigningIn = { kind: "known", identity: {} };
  /** Who is using the page. Each sign-in makes a new object, whose `id` changes if the user turns out to be another one. */
  #author = { id: 0 };
  /** The URL of the last connection that the server has greeted. */
  #url = "";

  constructor(socket: UserSocket) {
    this.#socket = socket;
  }

  get status(): "known" | "unknown" | "signing in" {
    return this.#state.kind;
  }

  /** Who new pushes belong to. With `auth`, it's a new object for each token and connection. */
  get identity(): Identity {
    return this.#current.identity;
  }

  /** From `renewToken()` until the server has identified the user. */
  get hasUnconfirmedSignIn(): boolean {
    return this.#state.earlierPushes !== undefined;
  }

  get canCompareAssigns(): boolean {
    return this.#confirmed?.assigns_hash !== undefined;
  }

  /** The last identity that the server has confirmed, unless that user has left. */
  get #confirmed(): Identity | undefined {
    const state = this.#current;
    return state.kind === "known" ? state.identity : state.previous;
  }

  /** The pushes from before the sign-in. Without one, that is all of them. */
  get #earlierPushes(): readonly Push[] {
    return this.#state.earlierPushes ?? this.#socket.pushes.all();
  }

  /** The state apart from a sign-in, during which the server can still greet the client. */
  get #current(): Known | Unknown {
    return this.#state.kind === "signing in" ? this.#state.before : this.#state;
  }

  /** Returns a function that tells whether the user is still the same as now, or undefined if that isn't known yet. */
  remember(): () => boolean | undefined {
    const author = this.#author;

    return () => {
      if (author.id !== this.#author.id) return false;
      return author === this.#author || this.status === "known" ? true : undefined;
    };
  }

  beginSignIn(): void {
    const { pushes } = this.#socket;
    const [before, earlierPushes, author] = [this.#current, this.#earlierPushes, this.#author];
    this.#state = { kind: "signing in", before, earlierPushes };
    this.#author = { ...author };

    // If this sign-in overtakes another one, the server will never say who has used the page in between.
    pushes.reject(
      pushes.all().filter((push) => !earlierPushes.includes(push)),
      otherUser,
    );
    if (awaitsSubject(before)) author.id = -1;
  }

  /** The connection ends for a new token. A push waits for the next one only if their assigns can be compared. */
  rejectEarlierPushes(
    result: TokenResult,
    rejection = result === "other claims" ? otherClaims : otherUser,
  ): void {
    const canCompare = !hasLeft(result) && this.canCompareAssigns;
    const canWait = ({ transmissions, topic }: Push) => canCompare && (transmissions === 0 || topic.canRetry);
    this.#socket.pushes.reject(
      this.#earlierPushes.filter((push) => !canWait(push)),
      rejection,
    );
  }

  /** The open connection has a new token, whose permissions may differ. */
  tokenAccepted(assigns_hash: string | undefined): void {
    this.#state = { kind: "known", identity: { ...this.identity, assigns_hash } };
  }

  /** A sign-in continues with a new connection. */
  reconnecting(result: TokenResult): void {
    const { user_hash } = this.identity;
    const previous = this.#confirmed;
    this.rejectEarlierPushes(result);

    let identity: Identity = {};
    if (result === "other claims") identity = { user_hash };
    if (result === "signed out") identity = { user_hash: "", claims_hash: "" };
    this.#state = { kind: "unknown", identity, previous, earlierPushes: this.#earlierPushes };

    if (hasLeft(result) && user_hash !== "") this.#author.id++;
    if (hasLeft(result) || !previous?.user_hash) this.#discard();
    this.#hide();
  }

  /** The server has refused a token, which may only have expired. */
  tokenRefused(): void {
    const state = this.#current;
    if (state.kind === "known" && state.identity.claims_hash) this.#becomeUnknown();
  }

  /** A cookie may only have expired, unless the application has announced a change. */
  refusedWithoutToken(): void {
    if (this.#socket.options.token || awaitsSubject(this.#current)) this.signedOut();
  }

  tokenRevoked(): void {
    if (this.status === "known") this.#becomeUnknown();
    this.signedOut();
  }

  /** What is hidden does not come back, even for the same user. */
  signedOut(): void {
    this.#discard();
    this.listeners.call();
  }

  /** Every connection fetches a token, which can be anybody's even without a sign-in. No join is accepted yet. */
  greeted(hello: Identity): void {
    const before = this.#current;
    if (before.kind === "unknown") this.#settle(before, hello);
    this.#url = this.#socket.connection.url;

    const identity = hello.claims_hash === undefined ? before.identity : hello;
    if (this.#state.kind === "signing in") this.#state.before = { kind: "known", identity };
    else this.#state = { kind: "known", identity };

    const { user_hash = identity.user_hash, claims_hash = identity.claims_hash } = before.identity;
    const isSameUser = user_hash === identity.user_hash;
    const isExpected = isSameUser && claims_hash === identity.claims_hash;

    const { pushes } = this.#socket;
    if (isExpected || continues(before.identity, hello)) {
      if (!isExpected) this.#socket.requireSameParams(pushes.all());
      this.listeners.call();
    } else {
      pushes.reject(pushes.all(), isSameUser ? otherClaims : otherUser);
      if (!isSameUser) this.#author = { id: this.#author.id + 1 };
      this.discards++;
      this.#hide();
    }
    if (!isExpected) this.#socket.rejoinRefusedTopics();
  }

  /** Keeps or drops the previous user's pushes, lists and presence. */
  #settle(state: Unknown, hello: Identity): void {
    const { previous = {}, earlierPushes } = state;
    const { options, connection, pushes } = this.#socket;
    const isSameUser = hasSameSubject(previous, hello);
    if (awaitsSubject(state) && !isSameUser) this.#author.id++;

    if (earlierPushes) this.#socket.requireSameParams(earlierPushes);
    if (hasSameAssigns(previous, hello)) return;
    pushes.reject(earlierPushes ?? [], isSameUser ? otherClaims : otherUser);

    // With equal claims, another tenant can still be in the params, or in the cookies of a sign-in.
    const mayBeOtherTenant = connection.url !== this.#url || (earlierPushes !== undefined && !options.token);
    if (mayBeOtherTenant || !continues(previous, hello)) this.#discard();
  }

  #becomeUnknown(): void {
    const { identity } = this.#current;
    this.#state = { kind: "unknown", identity, previous: identity };
    this.#hide();
  }

  #discard(): void {
    const state = this.#current;
    if (state.kind === "known" || state.previous === undefined) return;

    this.#socket.pushes.reject(state.earlierPushes ?? [], otherUser);
    state.previous = undefined;
    this.discards++;
  }

  #hide(): void {
    this.resets++;
    this.#socket.clearTopics();
    this.listeners.call();
  }
}

function hasLeft(result: TokenResult): boolean {
  return result === "other user" || result === "signed out";
}

/** Whether somebody has signed in, and the server has yet to say who. */
function awaitsSubject(state: Known | Unknown): boolean {
  return state.kind === "unknown" && state.identity.user_hash === undefined;
}

function hasSameSubject(before: Identity, next: Identity): boolean {
  return Boolean(before.user_hash) && before.user_hash === next.user_hash;
}

/** The hash covers the subject and the permissions too. */
function hasSameAssigns(before: Identity, next: Identity): boolean {
  return before.assigns_hash !== undefined && before.assigns_hash === next.assigns_hash;
}

/** Whether `next` is the same user with the same rights. */
function continues(before: Identity, next: Identity): boolean {
  return (
    hasSameSubject(before, next) && (before.claims_hash === next.claims_hash || hasSameAssigns(before, next))
  );
}
