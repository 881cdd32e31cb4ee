import type { Logger } from "../shared/logger.js";
import { isFailedResponse, Refuse, Stop } from "../shared/result.js";

/**
 * Catches the wrong ways to refuse a client in `join` and `enter`. It throws for those that can only mean no, and warns of those that a
 * short arrow function can return by accident.
 */
export function checkAdmissionResult(
  callback: "join" | "enter",
  result: unknown,
  topic: string,
  logger: Logger,
): void {
  if (result instanceof Stop || result instanceof Refuse)
    throw new TypeError(`${callback} must return error(…) instead of stop(…) or refuse(…)`);

  if (result === false || isFailedResponse(result)) {
    const message = result === false ? "client joined with false" : "client joined with a failed Response";
    logger.warn(message, { topic, callback, fix: "return error(…) to refuse the client" });
  }
}
