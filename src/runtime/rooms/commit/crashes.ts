import type { LogFields } from "../../../contracts/logger.js";
import type { RoomHead } from "../../../core/rooms/record.js";
import { stackOf } from "../../errors.js";
import type { RoomContext } from "../room-context.js";
import { isTypeError } from "./state.js";

export type CallbackKind =
  | "state"
  | "action"
  | "timer"
  | "task"
  | "view"
  | "enter"
  | "leave"
  | "idle"
  | "givenUp";

interface Crash {
  readonly kind: CallbackKind;
  readonly cause: unknown;
  /** The record whose state the callback has got. */
  readonly record?: RoomHead | undefined;
}

const OLD_STATE = {
  likelyCause: "the stored state may be from earlier code, and lack a field that you have added since",
  fix: "raise the version of the state and add migrate, or begin without stored rooms: simurgh dev --fresh",
};

/** A callback of a room has thrown. */
export function reportCrash(context: RoomContext, { kind, cause, record }: Crash, fields: LogFields): void {
  const { counters, ids, logger } = context;
  const beganElsewhere = record?.status === "open" && !record.epoch.startsWith(ids.process);
  const hint = beganElsewhere && isTypeError(cause) ? OLD_STATE : {};

  counters.crashes_total++;
  context.crashes?.push(cause);
  logger.error(`${kind} crashed`, { ...fields, ...hint, error: stackOf(cause) });
}
