import { invalid } from "../../options/option-checks.js";
import { plainReasonOf } from "../../shared/connect-error.js";
import { SimurghError, StoreUnreachableError } from "../../shared/errors.js";
import { isBrokerPrefix } from "./broker-options.js";

/** The version of what the stores on servers hold. */
export const STORE_FORMAT = 1;

/** Throws `endpoint_config_invalid`. */
export function requirePrefix(prefix: string): void {
  if (isBrokerPrefix(prefix)) return;
  throw invalid("prefix must be at most 64 letters, digits, - and _, optionally separated by single dots");
}

/** Throws `store_unusable` if this release does not know the format. */
export function requireKnownFormat(store: string, format: number): void {
  if (format <= STORE_FORMAT) return;
  throw unusable(store, `a later release of Simurgh has written it, in format ${format}: upgrade this node`);
}

/** The error of a store that a node cannot start with. `reason` says what to change. */
export function unusable(store: string, reason: string, cause?: unknown): SimurghError {
  return new SimurghError("store_unusable", `${store}: ${reason}`, { cause });
}

/** The error of a command that finds nothing with its prefix. */
export function noStoreWith(store: string, prefix: string): SimurghError {
  return unusable(
    store,
    `the server has no rooms or history with the prefix ${prefix}; use the same address and prefix as the nodes`,
  );
}

/** The error of a store whose first request has failed. `explain` adds what to change. */
export function cannotOpen(store: string, cause: unknown, explain = plainReasonOf): SimurghError {
  const code = cause instanceof SimurghError ? cause.code : "engine_unreachable";
  if (cause instanceof SimurghError && (code === "store_unusable" || code === "engine_not_installed"))
    return cause;

  const reason = explain(cause);
  if (code === "engine_unreachable") return new StoreUnreachableError(`${store}: ${reason}`, cause);
  return unusable(store, reason, cause);
}
