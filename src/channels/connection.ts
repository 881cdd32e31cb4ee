import type { BufferHolder } from "../limits/buffer-budget.js";
import type { AttachedSession } from "./attachment.js";
import type { LivenessTarget } from "./liveness.js";

/** A session as the node sees it, for example to drain it or to measure its load. */
export interface Connection extends AttachedSession, BufferHolder, LivenessTarget {
  /** When its client last sent a message to a channel; monotonic milliseconds. */
  readonly activeAtMs: number;
  readonly channelCount: number;
  readonly queuedBytes: number;
}
