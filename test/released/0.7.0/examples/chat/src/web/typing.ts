/** Interval at which the typing state is repeated, because another node may have taken over. */
const againMs = 3_000;
/** Typing ends after this time without a key. */
const pauseMs = 4_000;

/** Sends few messages for many key strokes: at the start, at an interval, and at the end. */
export class TypingTeller {
  readonly #tell: (typing: boolean) => void;
  #toldAtMs: number | undefined;
  #pause: number | undefined;

  /** `tell` is called with each change of the typing state. */
  constructor(tell: (typing: boolean) => void) {
    this.#tell = tell;
  }

  /** Call it after each change of the text. */
  wrote(isEmpty: boolean): void {
    if (isEmpty) {
      this.stop();
      return;
    }

    clearTimeout(this.#pause);
    this.#pause = setTimeout(() => this.stop(), pauseMs);
    const now = performance.now();
    if (this.#toldAtMs !== undefined && now - this.#toldAtMs < againMs) return;
    this.#toldAtMs = now;
    this.#tell(true);
  }

  /** Call it after the message was sent or deleted. */
  stop(): void {
    clearTimeout(this.#pause);
    if (this.#toldAtMs === undefined) return;
    this.#toldAtMs = undefined;
    this.#tell(false);
  }
}
