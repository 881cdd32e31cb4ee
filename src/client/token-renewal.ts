import { phx } from "../channels/protocol/message.js";
import { ChannelError } from "./errors.js";
import { afterReplies, type PushTopic, repliesWaitMsMax } from "./pushes.js";
import { isTemporary } from "./refusals.js";
import type { Socket } from "./socket.js";
import { after, type Cancel } from "./timer.js";
import { TokenRequest, tokenRetryMs } from "./token.js";
import type { TokenResult } from "./user.js";
import type { ServerReply } from "./wire.js";

/** The topic of the messages about the connection itself. */
const connectionTopic: PushTopic = { name: phx.topic, joinRef: null, canPush: true, canRetry: false };

const tokenFailed = { reason: "token function failed" };

const resultsByCode: Record<string, TokenResult> = {
  token_other_claims: "other claims",
  token_other_subject: "other user",
};

interface Renewal {
  /** `expiry`: the server has warned. `sign-in`: the application has asked, so the user may be another one. */
  readonly cause: "expiry" | "sign-in";
  result: TokenResult;
  /** Ends the current step: fetching the token, waiting for the server's reply, or the pause before another try. */
  cancelStep?: Cancel;
}

/** Gives the server a new token: on the open connection if the user and the claims are the same, otherwise with a new connection. */
export class TokenRenewal {
  readonly #socket: Socket;
  /** Undefined while no renewal runs. */
  #current: Renewal | undefined;
  /** The calls of `signIn` that wait. */
  readonly #callers: (() => void)[] = [];
  #expiresAtMs = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** Resolves when the server knows the current user, or when a new connection is on its way. */
  signIn(): Promise<void> {
    const { connection, options, pushes, user } = this.#socket;
    const finished = new Promise<void>((resolve) => this.#callers.push(resolve));

    pushes.release();
    const renewal = this.#begin("sign-in");
    user.beginSignIn();

    // Cookies travel only with a handshake, so a client without `token` needs a new connection.
    if (options.token && connection.isOpen) this.#fetch(renewal);
    else this.#reconnect(renewal, "unconfirmed");

    // The refusal was that of the previous user.
    if (this.#socket.error?.isRefused) this.#socket.setError(undefined);
    return finished;
  }

  /** The server has warned that the token expires. */
  expiring(leftMs = 0): void {
    // A cookie cannot be renewed. The server closes the connection at the expiry, and the next one sends the current cookie.
    if (!this.#socket.options.token || this.#current) return;

    this.#expiresAtMs = Date.now() + leftMs;
    this.#fetch(this.#begin("expiry"));
  }

  /** Records the server's answer at once. If the claims differ, the connection can close before the push's promise has called back. */
  tokenChecked({ code = "" }: ServerReply): void {
    if (this.#current) this.#current.result = resultsByCode[code] ?? "unconfirmed";
  }

  /** The next connection fetches its own token, which may be anybody's. */
  connectionLost(): void {
    const renewal = this.#current;
    if (renewal === undefined) return;

    if (renewal.cause === "sign-in") this.#socket.user.reconnecting(renewal.result);
    this.#finish(renewal);
  }

  #begin(cause: Renewal["cause"]): Renewal {
    this.#current?.cancelStep?.();
    this.#current = { cause, result: "unconfirmed" };
    return this.#current;
  }

  #fetch(renewal: Renewal): void {
    const request = new TokenRequest(this.#socket.options.token, {
      received: (token) => {
        if (token === "" && renewal.cause === "sign-in") this.#reconnect(renewal, "signed out");
        else void this.#send(renewal, token);
      },
      failed: (error) => {
        // The user may have signed out, and must then lose the connection.
        if (renewal.cause === "sign-in") this.#reconnect(renewal, "other user", tokenFailed);
        this.#socket.setError(error);
      },
    });
    renewal.cancelStep = () => request.cancel();
    request.start();
  }

  async #send(renewal: Renewal, token: string): Promise<void> {
    const step = new AbortController();
    const { signal } = step;
    renewal.cancelStep = () => step.abort();
    this.#socket.connection.token = token;
    if (renewal.cause === "expiry") await this.#awaitReplies();

    this.#socket.pushes.add(connectionTopic, "access_token", { access_token: token }, { signal }).then(
      (reply) => signal.aborted || this.#accepted(renewal, Object(reply).assigns_hash),
      (error) => signal.aborted || this.#refused(renewal, error),
    );
  }

  /** If the new token has other claims, the server closes the connection, and the replies that it still owes are lost. */
  #awaitReplies(): Promise<void> {
    const { pushes, user } = this.#socket;
    const waitMs = Math.max(0, Math.min(repliesWaitMsMax, (this.#expiresAtMs - Date.now()) / 2));
    // New pushes also wait for the token check. If the assigns can't be compared, a reconnect would reject them anyway.
    if (user.canCompareAssigns) pushes.holdBack(2 * waitMs);

    return afterReplies(pushes.sent(), waitMs);
  }

  #accepted(renewal: Renewal, assignsHash: string | undefined): void {
    this.#socket.user.tokenAccepted(assignsHash);
    this.#finish(renewal);
    this.#socket.setError(undefined);
  }

  #refused(renewal: Renewal, error: unknown): void {
    const refusal = error instanceof ChannelError ? error : undefined;

    // A sign-in cannot wait, because the connection may be that of the previous user.
    if (refusal && isTemporary(refusal) && renewal.cause === "expiry") {
      this.#socket.pushes.release();
      renewal.cancelStep = after(tokenRetryMs, () => this.#fetch(renewal));
    } else {
      this.#reconnect(renewal, renewal.result);
    }
  }

  #reconnect(renewal: Renewal, result: TokenResult, rejection?: { reason: string }): void {
    renewal.result = result;
    const isOrdinaryReconnect = renewal.cause === "expiry" && result === "unconfirmed";
    if (!isOrdinaryReconnect) this.#socket.user.rejectEarlierPushes(result, rejection);

    // The old connection must end while the new user's pushes are still held.
    this.#socket.reconnect();
    // If there was none, nothing has reported its loss.
    if (this.#current === renewal) this.connectionLost();
  }

  #finish(renewal: Renewal): void {
    if (this.#current !== renewal) return;
    const socket = this.#socket;
    const isSignIn = renewal.cause === "sign-in";

    this.#current = undefined;
    renewal.cancelStep?.();
    socket.pushes.release();

    for (const resolve of this.#callers.splice(0)) resolve();
    if (isSignIn) {
      socket.resumeJoins();
      socket.pushes.resume();
    }

    // The permissions may have changed, and a room that has ended during a sign-in tells its newcomers nothing.
    socket.user.listeners.call();
    if (isSignIn) socket.rejoinRefusedTopics();
  }
}
