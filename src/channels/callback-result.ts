/** What becomes of a callback's result if the callback has used the store or the history, which may have failed. */

import type { Logger } from "../shared/logger.js";
import { OptionalPromise } from "../shared/optional-promise.js";
import { type HandlerResult, type MaybePromise, type Reply, Stop } from "../shared/result.js";
import { type Call, firstFailure } from "./call.js";
import { RefusalError, STORE_UNAVAILABLE } from "./delivery/refusal.js";

/**
 * The result of a push's handler. It ends as if it had awaited each `ch.call`, so that no reply confirms a call that has failed, and no
 * later push overtakes it. A `RefusalError` becomes the reply, and any other error is thrown.
 */
export async function resultOfHandler(
  call: Call,
  returned: MaybePromise<HandlerResult>,
  logger: Logger,
): Promise<HandlerResult> {
  let result: HandlerResult;
  try {
    result = await returned;
  } catch (cause) {
    if (!(cause instanceof RefusalError)) throw cause;

    logger.warn("push failed", { event: call.event, error: cause.message });
    result = cause.refusal;
  }

  const failure = call.roomCalls && (await failureOfRoomCalls(call, call.roomCalls));
  if (!(result instanceof Stop)) return failure ?? result;

  // A stop must reply before it ends the channel, so it waits here for the conditions of its reply.
  const answer = failure ?? (await firstFailure(call.conditions ?? []));
  return answer === undefined ? result : new Stop(result.reason, answer);
}

/** A handler that catches a failure gives its own reply, unless the client must retry to learn whether the action has committed. */
async function failureOfRoomCalls(
  { pushId }: Call,
  roomCalls: readonly OptionalPromise<Reply>[],
): Promise<Reply | undefined> {
  let failure: Reply | undefined;

  for (const roomCall of roomCalls) {
    try {
      await roomCall.work;
    } catch (cause) {
      const refusal = cause instanceof RefusalError ? cause.refusal : undefined;
      const needsRetry = pushId !== undefined && refusal === STORE_UNAVAILABLE;
      if (roomCall.isCaught && !needsRetry) continue;
      if (refusal === undefined) throw cause;

      if (failure !== STORE_UNAVAILABLE) failure = refusal;
    }
  }
  return failure;
}

/** The result of a callback that answers no push, such as `info`. */
export async function resultOfOther(
  call: Call,
  returned: MaybePromise<HandlerResult>,
): Promise<HandlerResult> {
  const result = await withoutRefusal(returned);
  if (result instanceof Stop) await firstFailure(call.conditions ?? []);
  return result;
}

/** A callback that returns a call or a broadcast has run to its end. If nobody gets its result, that failure is only logged. */
export function withoutRefusal<Result>(returned: MaybePromise<Result>): MaybePromise<Result | undefined> {
  if (!(returned instanceof OptionalPromise)) return returned;

  return returned.work.catch((cause: unknown) => {
    if (!(cause instanceof RefusalError)) throw cause;
  });
}

/** A join whose room has failed gets that refusal, after which clients join again. */
export function refusalOfJoin(cause: unknown): Reply {
  if (cause instanceof RefusalError && cause.code === "room_unavailable") return cause.refusal;
  throw cause;
}
