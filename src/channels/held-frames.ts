import type { RateExceeded } from "../limits/client-rate-limiter.js";
import type { SocketLimits } from "../options/socket-limits.js";
import { Fifo } from "../shared/fifo.js";

export interface HeldFrame {
  readonly frame: string | Uint8Array;
  /** Set if the frame only waits for its refusal. */
  readonly exceeded: RateExceeded | undefined;
}

/** The frames that a session cannot handle yet, as during a join. They are handled afterwards, in order. */
export class HeldFrames extends Fifo<HeldFrame> {
  /** Approximate size in characters or bytes. */
  bytes = 0;
  /** Set while the first frame waits for the pacer. It settles when that frame is handled. */
  firstHandled: Promise<void> | undefined = undefined;

  override push(held: HeldFrame): void {
    super.push(held);
    this.bytes += held.frame.length;
  }

  override shift(): HeldFrame | undefined {
    const held = super.shift();
    this.bytes -= held?.frame.length ?? 0;
    return held;
  }

  /** The limit that is reached, if so. */
  reachedLimit({
    heldBytesMax,
    heldMessagesMax,
  }: SocketLimits): "heldBytesMax" | "heldMessagesMax" | undefined {
    if (this.bytes >= heldBytesMax) return "heldBytesMax";
    return this.length >= heldMessagesMax ? "heldMessagesMax" : undefined;
  }
}
