import { ChannelError } from "../errors.js";
import type { Handle } from "../handle.js";
import { safely } from "../listeners.js";
import type { AnyChannelOptions } from "../options.js";
import type { Push } from "../push.js";
import type { Failure } from "./records.js";

/** Tells the application of a topic's failed pushes. */
export class Reporter {
  /** The handles with the option `keep`. The first one gets the reports. */
  readonly handles = new Set<Handle>();

  /** Undefined if no page shows the topic, which is then only joined for its actions. */
  get listener(): AnyChannelOptions["onRefused"] {
    return [...this.handles].find(({ options }) => options.onRefused)?.options.onRefused;
  }

  /** The returned function calls `onRefused` at most once, and returns whether that has happened. */
  tellerOf(
    { event, payload }: Pick<Push, "event" | "payload">,
    caller?: Push["caller"],
  ): (failure: Failure) => boolean {
    let isTold = false;

    return ({ status, response, code, mayHaveRun }) => {
      const onRefused = this.listener;
      if (isTold || onRefused === undefined) return isTold;

      isTold = true;
      if (caller?.promise) caller.promise.isHandled = true;

      const error = new ChannelError(`push ${event}`, status, response, code, undefined, mayHaveRun);
      safely(() =>
        onRefused({ event, payload: typeof payload === "string" ? JSON.parse(payload) : payload, error }),
      );
      return true;
    };
  }
}
