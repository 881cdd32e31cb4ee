import { after, type Cancel } from "./timer.js";

/** Milliseconds until a token that could not be fetched or checked is requested again. */
export const tokenRetryMs = 5_000;
/** Milliseconds that the function `token` has until it is called again. */
const tokenTimeoutMs = 10_000;

interface TokenListener {
  received(token: string): void;
  /** A call has failed or hangs. The request continues. */
  failed(error: Error): void;
}

/**
 * Calls the application's function `token` until it returns one. A slow call is not abandoned when the next one starts: the first
 * token wins.
 */
export class TokenRequest {
  readonly #getToken: () => Promise<string>;
  readonly #listener: TokenListener;
  #isOver = false;
  #cancelTimer: Cancel | undefined;

  constructor(getToken: () => Promise<string>, listener: TokenListener) {
    this.#getToken = getToken;
    this.#listener = listener;
  }

  /** The listener is called later, never during this call. */
  start(): void {
    if (this.#isOver) return;
    const timeout = `the function \`token\` has not returned within ${tokenTimeoutMs / 1_000} seconds`;
    this.#cancelTimer = after(tokenTimeoutMs, () => this.#retry(0, new Error(timeout)));

    this.#getToken().then(
      (token) => this.#finish(token),
      (cause) => this.#retry(tokenRetryMs, new Error(`the function \`token\` failed: ${cause}`, { cause })),
    );
  }

  cancel(): void {
    this.#isOver = true;
    this.#cancelTimer?.();
  }

  #finish(token: string): void {
    if (this.#isOver) return;
    this.cancel();
    this.#listener.received(token);
  }

  #retry(delayMs: number, error: Error): void {
    if (this.#isOver) return;
    this.#cancelTimer?.();
    this.#cancelTimer = after(delayMs, () => this.start());

    console.error("simurgh:", error);
    this.#listener.failed(error);
  }
}
