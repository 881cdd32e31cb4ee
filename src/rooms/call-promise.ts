import { RefusalError } from "../channels/delivery/refusal.js";
import { stackOf } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { OptionalPromise } from "../shared/optional-promise.js";
import type { Reply } from "../shared/result.js";
import { isUnavailable } from "./failures.js";

/** What `ch.call` and `endpoint.room().call` return. It rejects with `room_unavailable` for the replies that `isUnavailable` names. */
export function callPromise(
  replied: Promise<Reply>,
  { topic, action }: { readonly topic: string; readonly action: string },
  logger: Logger,
): OptionalPromise<Reply> {
  const answered = replied.then((reply) => {
    if (!isUnavailable(reply)) return reply;

    const message = `the call of ${action} in ${topic} has failed: ${reply.response.reason}`;
    throw new RefusalError("room_unavailable", message, reply);
  });

  return OptionalPromise.of(answered, (cause) =>
    logger.error("call failed, and nobody awaits it", { topic, action, error: stackOf(cause) }),
  );
}
