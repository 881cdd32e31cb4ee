import type { Broadcast, BroadcastEvent } from "../channels/delivery/broadcast.js";
import type { NodeGuards } from "../limits/node-guards.js";
import { callAndReport, type ReportError } from "../shared/error-hook.js";
import { isPromise } from "../shared/result.js";

/** Calls the listeners of `endpoint.subscribe`. Nothing waits for their promises, so only the memory limit keeps those from piling up. */
export class ListenerCalls {
  readonly #guards: NodeGuards;
  readonly #reportError: ReportError;

  constructor(guards: NodeGuards, reportError: ReportError) {
    this.#guards = guards;
    this.#reportError = reportError;
  }

  run(listener: (event: BroadcastEvent) => unknown, broadcast: Broadcast): unknown {
    const { messages, reports } = this.#guards;
    const { topic, event } = broadcast;
    const context = { kind: "subscribe", topic, event } as const;
    // Calls overlap, so each counts as a connection of its own.
    const call = {};

    if (!messages.takesBroadcast(call, this, broadcast)) {
      reports.exceeded("messageMemory", { topic });
      const why = "the listener wasn't called, because unfinished listeners hold too much memory";
      this.#reportError(new Error(why), context);
      return undefined;
    }

    const result = callAndReport(this.#reportError, context, () =>
      listener({ topic, event, payload: broadcast.payload }),
    );
    if (!isPromise(result)) return result;

    messages.holdBroadcast(call, this, result, broadcast, 0);
    return result.finally(() => messages.release(result));
  }
}
