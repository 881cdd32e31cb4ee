import type { RateExceeded } from "../limits/client-rate-limiter.js";
import { Fifo } from "../shared/fifo.js";
import type { Steps } from "../shared/json-in-steps.js";
import { needsSteps } from "./delivery/serializer.js";
import type { SessionHost } from "./host.js";
import type { Message } from "./protocol/message.js";
import type { Vsn } from "./protocol/vsn.js";

export interface HeldFrame {
  readonly frame: string | Uint8Array;
  /** Set if the frame only waits for its refusal. */
  readonly exceeded: RateExceeded | undefined;
}

export type HeldLimit = "heldBytesMax" | "heldMessagesMax";

/** What held frames need of their session. */
export interface HoldingSession {
  readonly mount: SessionHost;
  readonly vsn: Vsn;
  needsPacer(frame: string | Uint8Array): boolean;
  handleNow(frame: string | Uint8Array, exceeded: RateExceeded | undefined): void;
  /** Returns undefined for a frame that must not be handled. */
  decodeInSteps(held: HeldFrame): Steps<Message | undefined>;
  handleMessage(message: Message, frame: string | Uint8Array, exceeded: RateExceeded | undefined): void;
  pauseReading(limit: HeldLimit): void;
  /** No more frames can be handled for now. `isDone`: none are left, and nothing holds the next one. */
  onHeldHandled(isDone: boolean): void;
  closeAfterError(cause: unknown): void;
}

/**
 * The frames that a session can't handle yet. Four things hold them: a join that waits, a large frame that waits for the pacer, a channel
 * that works off a burst of actions, and a node that wakes from a freeze. When the last holder lets go, the frames are handled in order.
 */
export class HeldFrames {
  /** Approximate size in characters or bytes. */
  bytes = 0;
  /** Whether reading is paused, because too many frames are held. */
  isPaused = false;
  /** Set while the first frame waits for the pacer. It settles when that frame is handled. */
  firstHandled: Promise<void> | undefined = undefined;
  readonly #session: HoldingSession;
  #frames = new Fifo<HeldFrame>();
  #holders = 0;

  constructor(session: HoldingSession) {
    this.#session = session;
  }

  get isEmpty(): boolean {
    return this.#frames.length === 0;
  }

  add(held: HeldFrame): void {
    this.#frames.push(held);
    this.bytes += held.frame.length;

    const limit = this.#reachedLimit();
    if (limit === undefined || this.isPaused) return;

    this.isPaused = true;
    this.#session.pauseReading(limit);
  }

  #reachedLimit(): HeldLimit | undefined {
    const { heldBytesMax, heldMessagesMax } = this.#session.mount.limits;

    if (this.bytes >= heldBytesMax) return "heldBytesMax";
    return this.#frames.length >= heldMessagesMax ? "heldMessagesMax" : undefined;
  }

  /** Holds all frames until the returned function is called. */
  hold(): () => void {
    this.#holders++;

    return () => {
      this.#holders--;
      try {
        this.handleWaiting();
      } catch (cause) {
        this.#session.closeAfterError(cause);
      }
    };
  }

  /** For a session that is closing, and must not handle these frames. */
  discard(): void {
    this.#frames = new Fifo();
    this.bytes = 0;
    this.firstHandled = undefined;
  }

  /** Handles frames until something holds the next one. */
  handleWaiting(): void {
    while (this.#holders === 0) {
      const first = this.#frames.peek();
      if (first === undefined) break;

      if (this.#session.needsPacer(first.frame)) this.#handleFirstLater(first);
      else this.#handleFirst();
    }

    this.#session.onHeldHandled(this.#holders === 0);
  }

  #handleFirst(): void {
    const held = this.#shift();
    if (held !== undefined) this.#session.handleNow(held.frame, held.exceeded);
  }

  #handleFirstLater({ frame }: HeldFrame): void {
    const { mount, vsn } = this.#session;
    const release = this.hold();

    const handled = needsSteps(vsn, frame)
      ? mount.pacer.runSteps(this.#handleFirstInSteps())
      : mount.pacer.later(() => this.#handleFirst());

    this.firstHandled = handled
      .catch((cause) => this.#session.closeAfterError(cause))
      .then(() => {
        this.firstHandled = undefined;
        release();
      });
  }

  /** The frame stays held until it is decoded, so that it counts as a buffer, and a disconnect waits for it. */
  *#handleFirstInSteps(): Steps<void> {
    const held = this.#frames.peek();
    if (held === undefined) return;

    const message = yield* this.#session.decodeInSteps(held);

    const isStillWanted = this.#shift() === held;
    if (isStillWanted && message !== undefined)
      this.#session.handleMessage(message, held.frame, held.exceeded);
  }

  #shift(): HeldFrame | undefined {
    const held = this.#frames.shift();
    this.bytes -= held?.frame.length ?? 0;
    return held;
  }
}
