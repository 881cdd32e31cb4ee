import { setImmediate } from "node:timers";
import { stackOf } from "./errors.js";
import type { Logger } from "./logger.js";
import { isPromise, onRejection } from "./result.js";

/** The kind of callback that has thrown. */
export type CallbackKind =
  // Sockets
  | "connect"
  | "auth"
  // Channels
  | "join"
  | "afterJoin"
  | "handler"
  | "intercept"
  | "info"
  | "terminate"
  | "latest"
  | "presence"
  // Rooms
  | "state"
  | "action"
  | "timer"
  | "task"
  | "view"
  | "enter"
  | "leave"
  | "idle"
  | "givenUp"
  // The endpoint
  | "http"
  | "api"
  | "subscribe"
  | "watch";

/** Where an error was thrown. Fields that aren't known are undefined. */
export interface ErrorContext {
  readonly kind: CallbackKind;
  readonly topic?: string | undefined;
  /** The event, or the name of the action, timer or task. A client may have chosen it. */
  readonly event?: string | undefined;
  /** The subject of the client's token, or else the result of the socket's `user` or `id`. */
  readonly user?: string | undefined;
}

/** Receives what a callback has thrown or rejected with. */
export type OnError = (error: unknown, context: ErrorContext) => unknown;

/** Passes an error of the application's code to its `onError`. Never throws, and doesn't log the error. */
export type ReportError = (error: unknown, context: ErrorContext) => void;

/**
 * Calls the hook in a later turn. It may broadcast or disconnect clients, which must not happen in the middle of a write or a commit, and
 * may cause the next error by that. Nothing waits for it, and its own errors are only logged.
 */
export function guardHook(onError: OnError, logger: Logger): ReportError {
  const failed = (cause: unknown): void => logger.error("onError crashed", { error: stackOf(cause) });

  const callHook = (error: unknown, context: ErrorContext): void => {
    try {
      onRejection(onError(error, context), failed);
    } catch (cause) {
      failed(cause);
    }
  };
  return (error, context) => void setImmediate(callHook, error, context);
}

/** Calls a callback, and reports what it throws or rejects with. The caller still gets that error. */
export function callAndReport<Result>(
  reportError: ReportError,
  context: ErrorContext,
  callback: () => Result,
): Result {
  const rethrow = (cause: unknown): never => {
    reportError(cause, context);
    throw cause;
  };

  try {
    const returned = callback();
    // The caller gets a promise of the same value, because a query builder runs its query for each call of `then`.
    return isPromise(returned) ? (Promise.resolve(returned).catch(rethrow) as Result) : returned;
  } catch (cause) {
    return rethrow(cause);
  }
}
