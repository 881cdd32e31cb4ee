import { Fifo } from "../../core/shared/fifo.js";
import type { SocketLimits } from "../options/socket-limits.js";

/** The frames that a session cannot handle yet, as during a join. They are handled afterwards, in order. */
export class HeldFrames extends Fifo<string | Uint8Array> {
  /** Approximate size in characters or bytes. */
  bytes = 0;

  override push(frame: string | Uint8Array): void {
    super.push(frame);
    this.bytes += frame.length;
  }

  override shift(): string | Uint8Array | undefined {
    const frame = super.shift();
    this.bytes -= frame?.length ?? 0;
    return frame;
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
