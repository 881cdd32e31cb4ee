import { invalid, requireList } from "../options/option-checks.js";
import type { MaybePromise } from "../shared/result.js";
import type { UserLimiter } from "./user-limits.js";

/** What keys and tokens can be used for. */
export const actions = [
  "broadcast",
  "disconnect",
  "revoke",
  "presence",
  "history",
  "nodes",
  "call",
  "state",
] as const;

/** What only a key that names it can do. */
const operatorActions = [
  "rooms/list",
  "rooms/show",
  "rooms/export",
  "rooms/import",
  "rooms/set",
  "rooms/erase",
  "rooms/retry",
  "rooms/resolve",
] as const;

export type OperatorAction = (typeof operatorActions)[number];

export const allActions = [...actions, ...operatorActions];

/** What a request to the HTTP API wants to do. */
export type ApiAction = (typeof allActions)[number];

interface Rights {
  /** The key or token as it was sent. */
  readonly secret: string;
  readonly actions: readonly ApiAction[];
  /** Whether the caller may broadcast to the topic, read it, and use its room. */
  allowsTopic(topic: string): boolean;
  /** Whether the caller may broadcast the event, or call the action of this name. */
  allowsEvent(event: string, topic: string): boolean;
}

/** A server of the application, with a key. */
export interface ServerCaller extends Rights {
  readonly kind: "server";
}

/** A user, with a token. The rules of sockets apply as well: limits, `intercept` and revocation. */
export interface UserCaller extends Rights {
  readonly kind: "user";
  /** The subject of the token, or without one the token itself. */
  readonly user: string;
  readonly limiter: UserLimiter;
  /** False once the token has expired or been revoked. */
  isStillValid(): Promise<boolean>;
  /** How far back the user may read the history of a topic. Undefined: all of it. */
  historyLimit(topic: string): MaybePromise<string | undefined>;
}

/** Who sent a request, and with which rights. */
export type Caller = ServerCaller | UserCaller;

/** Throws `endpoint_config_invalid` for unknown actions. `name` is for the message. */
export function requireActions(name: string, given: readonly ApiAction[]): readonly ApiAction[] {
  const unknown = requireList(name, given).find((action) => !allActions.includes(action));
  if (unknown !== undefined) throw invalid(`${name}: ${unknown} is none of ${allActions.join(", ")}`);

  return given;
}
