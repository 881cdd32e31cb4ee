import type { Clock } from "./clock.js";
import type { LogFields, Logger } from "./logger.js";

/** The first place in the code that a stack mentions. */
const SITE = /\n {4}at .*/;

const clientRate = {
  /** Milliseconds between two lines of the same kind. */
  repeatMs: 10_000,
  /** Maximum number of kinds. Above it, lines are distinguished by their message only. */
  kindsMax: 100,
};

/** For lines that other machines can cause, with faults that may last for days. */
export const machineRate = { repeatMs: 600_000, kindsMax: 1_024 };

/**
 * Limits the rate of lines that clients can cause. It writes one warning or error of a kind in ten seconds. `times` is
 * the number of lines since then, if more than one. Without a `kind`, it is the message with its `path`, `limit` and `reason`, and
 * the place of the error.
 */
export class ThrottledLogger implements Logger {
  readonly #logger: Logger;
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #rate: typeof clientRate;
  readonly #written = new Map<string, { readonly atMs: number; leftOut: number }>();

  constructor(logger: Logger, clock: Pick<Clock, "monotonic">, rate = clientRate) {
    this.#logger = logger;
    this.#clock = clock;
    this.#rate = rate;
  }

  debug(message: string, fields?: LogFields): void {
    this.#logger.debug(message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#logger.info(message, fields);
  }

  warn(message: string, fields: LogFields = {}, kind = kindOf(message, fields)): void {
    this.#write("warn", message, fields, kind);
  }

  error(message: string, fields: LogFields = {}): void {
    this.#write("error", message, fields, kindOf(message, fields));
  }

  /** The fault has ended. If it returns, it is written again. */
  forget(kind: string): void {
    this.#written.delete(kind);
  }

  #write(level: "warn" | "error", message: string, fields: LogFields, given: string): void {
    const nowMs = this.#clock.monotonic();
    const kind = this.#hasRoom(given, nowMs) ? given : message;

    const last = this.#written.get(kind);
    if (last !== undefined && nowMs - last.atMs < this.#rate.repeatMs) {
      last.leftOut++;
      return;
    }

    this.#written.set(kind, { atMs: nowMs, leftOut: 0 });
    const leftOut = last?.leftOut ?? 0;
    this.#logger[level](message, leftOut === 0 ? fields : { ...fields, times: leftOut + 1 });
  }

  #hasRoom(kind: string, nowMs: number): boolean {
    const { repeatMs, kindsMax } = this.#rate;
    if (this.#written.size < kindsMax || this.#written.has(kind)) return true;

    for (const [known, { atMs }] of this.#written) if (nowMs - atMs >= repeatMs) this.#written.delete(known);
    return this.#written.size < kindsMax;
  }
}

function kindOf(message: string, { path = "", limit = "", reason = "", error }: LogFields): string {
  return `${message} ${path} ${limit} ${reason}${typeof error === "string" ? siteOf(error) : ""}`;
}

/** What tells an error from others: the place in its stack, or else its text. A long text, which a client may have sent, is left out. */
function siteOf(error: string): string {
  const site = SITE.exec(error)?.[0];
  if (site !== undefined) return site;
  return error.length < 1_000 ? error : "";
}
