import { SimurghError } from "../../runtime/errors.js";
import { invalid } from "../../runtime/options/option-checks.js";
import { isBrokerPrefix } from "./broker-options.js";
import { reasonOf } from "./connect-error.js";

/** The version of what the stores on servers hold. */
export const STORE_FORMAT = 1;

/** Throws `endpoint_config_invalid`. */
export function requirePrefix(prefix: string): void {
  if (isBrokerPrefix(prefix)) return;
  throw invalid("prefix must be at most 64 letters, digits, - and _, in parts with single dots between");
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

/** Like {@link unusable}, for an error of the first connection to Redis or NATS. */
export function cannotOpen(store: string, cause: unknown): SimurghError {
  const isFinal =
    cause instanceof SimurghError && ["store_unusable", "engine_not_installed"].includes(cause.code);
  return isFinal ? cause : unusable(store, reasonOf(cause).replace(/^engine_\w+: /, ""), cause);
}
