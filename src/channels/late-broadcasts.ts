import { copyText } from "../shared/copy-text.js";
import type { Logger } from "../shared/logger.js";
import type { Call } from "./call.js";
import { Refusal } from "./delivery/refusal.js";
import type { Route } from "./host.js";
import { LOGGED_LENGTH_MAX } from "./joinable-topics.js";

/** With `onOther`, clients can choose the names of events. Beyond this many in a route, drops are only counted. */
const EVENTS_MAX = 100;

/** Beyond this many in a channel, a retry is decided by what it stores. */
const FAILED_PUSHES_MAX = 1_000;

const FIX =
  "if the event must arrive, list it in the receiving channel's .history(…), or broadcast it from an action";

/** The reply to a retry whose broadcast is dropped, because nothing tells whether its first copy has arrived. */
export const POSSIBLY_HANDLED = new Refusal("possibly handled");

/** `failed`: the store hasn't answered, so the client retries. `unknown`: the push stores nothing. */
type Verdict = "send" | "sent before" | "failed" | "unknown";

/**
 * Decides what becomes of a retry's broadcasts without history. Only what the push stores can tell whether it has run before: the run that
 * stores it also broadcasts.
 */
export class LateBroadcasts {
  /** The pushes that have failed in an outage, by id, with whether their broadcasts were sent. */
  readonly #failed = new Map<string, boolean>();

  /** For a first run, which has sent its broadcasts at once. */
  async noteSent({ pushId = "", writes = [] }: Call): Promise<void> {
    if ((await Promise.all(writes)).includes("unconfirmed")) this.#noteFailure(pushId, true);
  }

  async judge({ pushId = "", writes = [] }: Call): Promise<Verdict> {
    const outcomes = await Promise.all(writes);
    const wasSent = this.#failed.get(pushId);
    this.#failed.delete(pushId);

    if (outcomes.includes("unconfirmed")) {
      this.#noteFailure(pushId, wasSent === true);
      return "failed";
    }

    if (wasSent) return "sent before";
    if (outcomes.includes("stored")) return "send";
    if (!outcomes.includes("known")) return "unknown";
    // A retry that has failed here may have stored it.
    return wasSent === false ? "send" : "sent before";
  }

  #noteFailure(pushId: string, wasSent: boolean): void {
    if (this.#failed.size < FAILED_PUSHES_MAX) this.#failed.set(copyText(pushId), wasSent);
  }
}

/** Counts a broadcast that is dropped because its push may have been handled, and warns once for each route and event. */
export function reportLateBroadcast({ pattern, metrics }: Route, event: string, logger: Logger): void {
  metrics.droppedBroadcasts++;

  const name = event.slice(0, LOGGED_LENGTH_MAX);
  if (metrics.droppedEvents.has(name) || metrics.droppedEvents.size >= EVENTS_MAX) return;
  metrics.droppedEvents.add(copyText(name));

  const reason = `${name} from ${pattern} has no history`;
  logger.warn("retried push failed, because it may have been handled", { reason, fix: FIX });
}
