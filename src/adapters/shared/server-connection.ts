import { afterWaiting } from "../../shared/after-waiting.js";
import { reconnectPauseMs } from "../../shared/backoff.js";
import type { Clock } from "../../shared/clock.js";
import { connectError, reasonOf } from "../../shared/connect-error.js";
import { SimurghError } from "../../shared/errors.js";
import { systemRandom } from "../../system/random.js";
import type { BrokerConnect } from "./driver.js";
import type { ErrorClass } from "./error-class.js";

/** How long an attempt to connect to Redis or NATS, or a request to them, may take. */
export const SERVER_TIMEOUT_MS = 5_000;

/** How often and how long a request that collides with others is retried. Then it fails as in an outage, but the link stays. */
const AGAIN = { attemptsMax: 100, forMs: 8_000 };

/** What a {@link ServerConnection} needs to know about one kind of server. */
export interface Connector<Link> {
  /** Makes one attempt, and releases everything if it fails. `dropped`: nobody needs this link any more. */
  connect(request: BrokerConnect, dropped: AbortSignal): Promise<Link>;
  errorClassOf(cause: unknown): ErrorClass;
  /** The text for a refusal. Default: that of the server. */
  explain?(cause: unknown): string;
  /** How long the requests of one call of `use` may take together. Undefined: the link limits each of its requests. */
  readonly workMs?: number;
}

/** A link, from the moment at which it begins to open. */
interface Attempt<Link> {
  readonly link: Promise<Link>;
  readonly dropped: AbortController;
}

/**
 * The connection for requests to a server. It opens when a request needs it, and is dropped only if the server is unreachable. A node
 * that listens to a server must notice a failure without a request, and uses `ReconnectingLink`.
 */
export class ServerConnection<Link extends { destroy(): void }> {
  readonly #connector: Connector<Link>;
  readonly #clock: Clock;
  #state:
    | { readonly kind: "idle" }
    | { readonly kind: "linked"; readonly attempt: Attempt<Link> }
    | { readonly kind: "backing off"; readonly cause: unknown; readonly untilMs: number }
    | { readonly kind: "closed" } = { kind: "idle" };
  /** Links that have failed since the server last answered a request. */
  #failures = 0;

  constructor(connector: Connector<Link>, clock: Clock) {
    this.#connector = connector;
    this.#clock = clock;
  }

  /**
   * Runs requests on the link. `work` MUST be safe to retry. Rejects with `store_refused` if the server refuses it, and with any other
   * error if the server is unreachable, or the request keeps colliding.
   */
  async use<Result>(work: (link: Link) => Promise<Result>): Promise<Result> {
    const untilMs = this.#clock.monotonic() + AGAIN.forMs;

    for (let attempts = 1; ; attempts++) {
      const attempt = this.#currentAttempt();
      const link = await attempt.link;

      try {
        const result = await this.#limited(work(link));
        this.#failures = 0;
        return result;
      } catch (cause) {
        const errorClass = this.#connector.errorClassOf(cause);
        if (errorClass === "unreachable") {
          this.#fail(attempt, cause);
          throw cause;
        }

        this.#failures = 0;
        if (errorClass === "refused") {
          const reason = this.#connector.explain?.(cause) ?? reasonOf(cause);
          throw new SimurghError("store_refused", reason, { cause });
        }

        if (attempts >= AGAIN.attemptsMax || this.#clock.monotonic() >= untilMs) throw cause;
      }
    }
  }

  close(): void {
    if (this.#state.kind === "linked") drop(this.#state.attempt);
    this.#state = { kind: "closed" };
  }

  #limited<Result>(result: Promise<Result>): Promise<Result> {
    const { workMs } = this.#connector;
    if (workMs === undefined) return result;

    return new Promise((resolve, reject) => {
      const cancel = afterWaiting(this.#clock, workMs, () =>
        reject(new Error(`no answer within ${workMs} ms`)),
      );
      result.then(resolve, reject).finally(cancel);
    });
  }

  #currentAttempt(): Attempt<Link> {
    const state = this.#state;
    if (state.kind === "linked") return state.attempt;
    if (state.kind === "closed") throw new Error("the store is closed");
    if (state.kind === "backing off" && this.#clock.monotonic() < state.untilMs) throw state.cause;

    const dropped = new AbortController();
    const onLost = (reason: string) => this.#fail(attempt, new Error(reason));
    const attempt = { link: this.#connect(onLost, dropped.signal), dropped };
    this.#state = { kind: "linked", attempt };

    attempt.link.catch((cause: unknown) => this.#fail(attempt, cause));
    return attempt;
  }

  /** Rejects with a `SimurghError`: `engine_unreachable` if the server is unreachable. */
  async #connect(onLost: (reason: string) => void, dropped: AbortSignal): Promise<Link> {
    const request: BrokerConnect = {
      handler: { onMessage() {}, onRefused() {}, onLeaving: () => onLost("the server stops"), onLost },
      nodeName: "store",
      timeoutMs: SERVER_TIMEOUT_MS,
      clock: this.#clock,
      random: systemRandom,
    };

    try {
      return await this.#connector.connect(request, dropped);
    } catch (cause) {
      if (cause instanceof SimurghError) throw cause;
      throw connectError(cause, this.#connector.errorClassOf(cause) === "refused");
    }
  }

  /** The first link that fails is replaced at once. After further ones, requests fail for a while with the same error. */
  #fail(attempt: Attempt<Link>, cause: unknown): void {
    if (this.#state.kind !== "linked" || this.#state.attempt !== attempt) return;

    const pauseMs = this.#failures === 0 ? 0 : reconnectPauseMs(this.#failures, systemRandom.fraction());
    this.#failures++;
    this.#state = { kind: "backing off", cause, untilMs: this.#clock.monotonic() + pauseMs };
    drop(attempt);
  }
}

function drop({ link, dropped }: Attempt<{ destroy(): void }>): void {
  dropped.abort();
  // Those who wait for a link that does not open get its error.
  link.then((open) => open.destroy()).catch(() => {});
}
