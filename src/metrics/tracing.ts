import { type TracingChannel, tracingChannel } from "node:diagnostics_channel";
import { isPromise, type MaybePromise } from "../shared/result.js";

/** What subscribers are told of a call, with the fields in docs/tracing.md. They may add fields of their own. */
export interface Trace {
  readonly [field: string]: unknown;
  /** What the call returned, or what its promise resolved with. */
  result?: unknown;
  /** What the call threw, or why its promise was rejected. */
  error?: unknown;
  /** Whether the call has returned a promise. It ends with `asyncEnd` then, otherwise with `end`. */
  async?: boolean;
}

/** Tracing channels of `node:diagnostics_channel`. docs/tracing.md shows how to use them. */
export const traces = {
  connect: tracingChannel<unknown, object>("simurgh:connect"),
  join: tracingChannel<unknown, object>("simurgh:join"),
  handler: tracingChannel<unknown, object>("simurgh:handler"),
  broadcast: tracingChannel<unknown, object>("simurgh:broadcast"),
} as const;

/** Makes a call and tells the subscribers. The call runs in the stores that they have bound to `start`. */
export function traced<Result>(
  channel: TracingChannel<unknown, object>,
  trace: Trace,
  call: () => MaybePromise<Result>,
): MaybePromise<Result> {
  const { start, end, error } = channel;
  if (!start.hasSubscribers) return call();
  // `traceSync` would publish a promise as the result.
  return start.runStores(trace, () => {
    try {
      const result = call();
      trace.async = isPromise(result);
      if (isPromise(result)) void traceEnd(channel, trace, result);
      else trace.result = result;
      return result;
    } catch (cause) {
      trace.error = cause;
      error.publish(trace);
      throw cause;
    } finally {
      end.publish(trace);
    }
  });
}

async function traceEnd(
  { asyncStart, asyncEnd, error }: TracingChannel<unknown, object>,
  trace: Trace,
  result: Promise<unknown>,
): Promise<void> {
  try {
    trace.result = await result;
  } catch (cause) {
    trace.error = cause;
    error.publish(trace);
  }
  asyncStart.publish(trace);
  asyncEnd.publish(trace);
}
