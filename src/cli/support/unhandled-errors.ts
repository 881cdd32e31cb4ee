import { stackOf } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import { ThrottledLogger } from "../../shared/throttled-logger.js";
import { systemClock } from "../../system/clock.js";

const messages = {
  unhandledRejection: "unhandled rejection",
  /** In a timer or an event listener. */
  uncaughtException: "uncaught exception",
};

/** Logs these errors. By default, Node.js ends the process, and one faulty callback would disconnect all clients. */
export function logUnhandled(event: keyof typeof messages, logger: Logger): void {
  // Clients may be able to cause these errors repeatedly.
  const throttled = new ThrottledLogger(logger, systemClock);
  process.on(event, (cause: unknown) => throttled.error(messages[event], { error: stackOf(cause) }));
}
