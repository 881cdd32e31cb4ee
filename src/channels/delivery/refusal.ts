import { type ErrorCode, SimurghError } from "../../shared/errors.js";
import { Reply } from "../../shared/result.js";

/**
 * An error reply of the server itself. Clients of this package also get its `code`, beside the response, where no reply of an
 * application can put one. They decide by the code whether to try again.
 */
export class Refusal extends Reply<"error", { readonly reason: string }> {
  readonly code: string;

  constructor(reason: string, details?: object) {
    super("error", { reason, ...details });
    this.code = reason.replaceAll(" ", "_");
  }
}

/** The reply when the store hasn't answered. The action may have committed, so `simurgh/client` retries its push. */
export const STORE_UNAVAILABLE = new Refusal("store unavailable");

/** The store or the history has failed. If a handler throws this, its push gets the refusal, and the channel goes on. */
export class RefusalError extends SimurghError {
  readonly refusal: Refusal;

  constructor(code: ErrorCode, message: string, refusal: Refusal) {
    super(code, message);
    this.refusal = refusal;
  }
}
