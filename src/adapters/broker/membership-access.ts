import type { Cancel, Clock } from "../../shared/clock.js";

const retryMs = 1_000;

export interface AccessHandler {
  /** Retries the operations that the broker has refused. */
  retry(): void;
  /** Whether the broker answers. Otherwise a missing refusal means nothing. */
  isBrokerAnswering(): boolean;
  onRestored(): void;
}

/**
 * Whether the broker lets this node announce itself, and listen to the others. A broker refuses that without a permission, but also
 * for a while, at a quota. Brokers report only refusals, so access is restored when a retry has caused none.
 */
export class MembershipAccess {
  readonly #clock: Clock;
  readonly #handler: AccessHandler;
  #state: "granted" | "refused" | "retried" = "granted";
  #cancelRetries: Cancel = () => {};

  constructor(clock: Clock, handler: AccessHandler) {
    this.#clock = clock;
    this.#handler = handler;
  }

  get isGranted(): boolean {
    return this.#state === "granted";
  }

  onRefused(): void {
    if (this.isGranted) this.#cancelRetries = this.#clock.every(retryMs, () => this.#check());
    this.#state = "refused";
  }

  /** Forgets the refusals, because their link has ended. */
  reset(): void {
    this.#cancelRetries();
    this.#state = "granted";
  }

  #check(): void {
    if (this.#state === "refused") {
      this.#state = "retried";
      this.#handler.retry();
    } else if (this.#handler.isBrokerAnswering()) {
      this.reset();
      this.#handler.onRestored();
    }
  }
}
