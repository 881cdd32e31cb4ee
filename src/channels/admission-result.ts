import { isError } from "../shared/json-errors.js";
import type { Logger } from "../shared/logger.js";
import { meansNo, Refuse, Reply, Stop } from "../shared/result.js";

type AdmittingCallback = "join" | "enter" | "state" | "load";

/**
 * Stands in for the `error(…)` of a callback that has said no in another way. It is neither a crash nor a `Refusal` of the server, because
 * clients and rooms retry those.
 */
export class Denial extends Reply<"error", { readonly reason: string }> {
  readonly callback: AdmittingCallback;
  /** The kind of the result, without its content. */
  readonly returned: string;

  constructor(callback: AdmittingCallback, result: unknown) {
    super("error", { reason: "unauthorized" });
    this.callback = callback;
    this.returned = kindOf(result);
  }
}

function kindOf(result: unknown): string {
  if (result instanceof Stop) return "stop(…)";
  if (result instanceof Refuse) return "refuse(…)";
  if (isError(result)) return "an Error";
  return typeof result === "object" && result !== null ? "a failed Response" : String(result);
}

/** Whether a result refuses, but is no reply that the client could get. */
export function refusesWithoutReply(result: unknown): boolean {
  return meansNo(result) && !(result instanceof Reply);
}

/** Replaces a no of `join` or `enter` by a denial. `0` and `""` stay: they can be a count or a text. */
export function admissionOf<Result>(callback: "join" | "enter", result: Result): Result | Denial {
  // As in a handler, the client gets the message of a returned error.
  if (result === undefined || isError(result)) return result;

  const saysNo = result === false || result === null || refusesWithoutReply(result);
  return saysNo ? new Denial(callback, result) : result;
}

/** The client learns nothing from a denial, and a short arrow function can return one by accident, so the log explains it. */
export function logDenial(result: unknown, topic: string, logger: Logger): void {
  if (!(result instanceof Denial)) return;

  const { callback, returned } = result;
  logger.warn(`${callback} refused a client`, {
    topic,
    callback,
    returned,
    fix: `to refuse, return error(…); to admit, return ${callback === "state" ? "a state" : "nothing"}: see docs/reference/channels.md#how-to-refuse`,
  });
}
