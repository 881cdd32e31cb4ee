import { CountBy } from "../metrics/count-by.js";
import type { LogFields, Logger } from "../shared/logger.js";

const FIX = "if the traffic is legitimate, look up this limit in docs/options.md or docs/limits.md";

export class LimitReports {
  readonly exceededBy = new CountBy<string>();
  readonly #logger: Logger;

  /** `logger` MUST be throttled, because clients can exceed limits at any rate. */
  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** `fields` are logged. They MUST NOT contain secrets. */
  exceeded(limit: string, fields: LogFields = {}): void {
    this.exceededBy.add(limit);
    this.#logger.warn("limit exceeded", { limit, times: 1, ...fields, fix: fields.fix ?? FIX });
  }
}
