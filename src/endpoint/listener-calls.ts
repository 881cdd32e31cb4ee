import type { Broadcast, BroadcastEvent } from "../channels/delivery/broadcast.js";
import type { NodeGuards } from "../limits/node-guards.js";
import { callAndReport, type ReportError } from "../shared/error-hook.js";
import { isPromise } from "../shared/result.js";

type Listener = (event: BroadcastEvent) => unknown;

/** Calls the listeners of `endpoint.subscribe`. Nothing waits for their promises, so only the memory limit keeps those from piling up. */
export class ListenerCalls {
  readonly #guards: NodeGuards;
  readonly #reportError: ReportError;
  readonly #receivers = new Map<string, object>();

  constructor(guards: NodeGuards, reportError: ReportError) {
    this.#guards = guards;
    this.#reportError = reportError;
  }

  /** Listeners with the same code share an account, as the channels of a route do. So one that hangs doesn't affect the others. */
  wrap(listener: Listener): (broadcast: Broadcast) => unknown {
    const code = String(listener);
    const receiver = this.#receivers.get(code) ?? {};
    this.#receivers.set(code, receiver);

    return (broadcast) => this.#run(listener, receiver, broadcast);
  }

  #run(listener: Listener, receiver: object, broadcast: Broadcast): unknown {
    const { messages, reports } = this.#guards;
    const { topic, event } = broadcast;
    const context = { kind: "subscribe", topic, event } as const;
    // Calls overlap, so each counts as a connection of its own.
    const call = {};

    if (!messages.takesBroadcast(call, receiver, broadcast)) {
      reports.exceeded("messageMemory", { topic });
      const why = "the listener wasn't called, because unfinished listeners hold too much memory";
      this.#reportError(new Error(why), context);
      return undefined;
    }

    const result = callAndReport(this.#reportError, context, () =>
      listener({ topic, event, payload: broadcast.payload }),
    );
    if (!isPromise(result)) return result;

    messages.holdBroadcast(call, receiver, result, broadcast, 0);
    return result.finally(() => messages.release(result));
  }
}
