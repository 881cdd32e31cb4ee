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
