import type { UntypedChannelBinding } from "../../client/bindings/channel-binding.js";
import { ChannelError } from "../../client/errors.js";
import { reasons, type StoredChat } from "../chat-state.js";

export function stateOf(room: UntypedChannelBinding): StoredChat | undefined {
  // `withAnswers` takes only channels with this state.
  return room.get().state as StoredChat | undefined;
}

/** The error that the chat should show. A lost connection is none, because the client joins again. */
export function problemOf(room: UntypedChannelBinding): string | undefined {
  const { status, error, hasEnded } = room.get();
  if (hasEnded) return "room ended";
  if (status === "closed") return error?.reason ?? "closed";

  const { answer, answerRefusal } = stateOf(room) ?? {};
  if (answer === "failed") return answerRefusal ?? reasons.failed;
  return answer === "full" ? reasons.full : undefined;
}

/** The error for a failed push. If the join has failed, its reason says more. */
export function errorFor(room: UntypedChannelBinding, cause: unknown): unknown {
  if (!(cause instanceof ChannelError)) return cause;
  return new Error(room.get().error?.reason ?? cause.reason ?? cause.status, { cause });
}

/** Whether the room has found nothing new in a page's decisions and outputs, as when another tab was first. */
export function isNothingNew(cause: unknown): cause is ChannelError {
  return (
    cause instanceof ChannelError &&
    [reasons.notWaiting, reasons.noApproval, reasons.noOutput].some((one) => one === cause.reason)
  );
}
