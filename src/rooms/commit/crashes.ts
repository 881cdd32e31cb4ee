import type { CallbackKind, ErrorContext } from "../../shared/error-hook.js";
import { stackOf } from "../../shared/errors.js";
import type { LogFields } from "../../shared/logger.js";
import type { RoomHead } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { isChangeOfFrozen, isMissingField } from "../state/state.js";

interface Crash {
  readonly kind: CallbackKind;
  readonly cause: unknown;
  /** The record whose state the callback has got. */
  readonly record?: RoomHead | undefined;
}

const OLD_STATE = {
  likelyCause: "the stored state may be from earlier code and lack a field that you have added since",
  fix: "raise the state's version and add migrate, or start without stored rooms: simurgh dev --fresh",
};

const FROZEN_STATE = {
  likelyCause: "the state that a view gets is frozen",
  fix: "return new objects, and copy a list before you sort it",
};

/** Maximum characters of a job's error, because every commit stores it. */
const ERROR_LENGTH_MAX = 200;

/** What a job keeps of an error: the beginning of its message. */
export function summaryOf(cause: unknown): string {
  const [message = ""] = stackOf(cause).split(/\n +at /, 1);
  // A copy, because a slice would keep the whole stack in memory.
  return Buffer.from(message.slice(0, ERROR_LENGTH_MAX)).toString();
}

/** Logs and counts the error of a room's callback. */
export function reportCrash(context: RoomContext, crash: Crash, fields: LogFields): void {
  const { counters, ids, logger } = context;
  const { kind, cause } = crash;

  counters.crashes_total++;
  context.crashes?.push(cause);
  logger.error(`${kind} crashed`, { ...fields, ...hintFor(crash, ids.process), error: stackOf(cause) });
}

/** For a value that JSON changes, but that is sent all the same. */
export function reportLoss(context: RoomContext, cause: unknown, where: ErrorContext): void {
  context.logger.error(`${where.kind} lost a value`, { topic: where.topic, error: stackOf(cause) });
  context.reportError(cause, where);
}

function hintFor({ kind, cause, record }: Crash, ownProcess: string): LogFields {
  if (isChangeOfFrozen(cause)) return kind === "view" ? FROZEN_STATE : {};

  const beganElsewhere = record?.status === "open" && !record.epoch.startsWith(ownProcess);
  return beganElsewhere && isMissingField(cause) ? OLD_STATE : {};
}
