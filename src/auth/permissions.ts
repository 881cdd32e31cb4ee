import { isEmptyList, isRecord } from "../shared/json.js";
import { matchesForUser, userPatternFault } from "./user-patterns.js";

/**
 * `join`: join the topic. `push`: push any event. `push:new_msg`, `push:typing*`: push matching events. `presence`: be
 * tracked by presence. `*`: all of these.
 */
export type Permission = "join" | "push" | `push:${string}` | "presence" | "*";

/**
 * Permissions by topic pattern: `{ "chat:*": ["join", "push:new_msg"], "chat:42": ["*"] }`. `*` is allowed only at the
 * end of a pattern; in the subject of the token it is an ordinary character. A topic has the permissions of all patterns
 * that match it. Everything else is denied.
 */
export interface Permissions {
  readonly [topicPattern: string]: readonly Permission[];
}

/** Returns the permissions in one topic. Use it for topics that contain text of users, which must not become a pattern. */
export type PermissionsOfTopic = (topic: string) => readonly Permission[];

/** What a client may do in one topic. */
export interface TopicPermissions {
  readonly mayJoin: boolean;
  readonly mayTrack: boolean;
  mayPush(event: string): boolean;
}

/** Limits of the permissions in one token. A token with more is refused. */
export const permissionLimits = {
  topicsMax: 1_000,
  perTopicMax: 100,
  /** Length of a topic pattern or a permission. */
  patternLengthMax: 1_024,
} as const;

const PUSH_PREFIX = "push:";

/** Returns what is wrong with the permissions of `user`, which may be any value from a token. */
export function permissionFault(value: unknown, user?: string): string | undefined {
  if (isEmptyList(value)) return undefined;
  if (!isRecord(value)) return "permissions must be an object";

  const topics = Object.entries(value);
  if (topics.length > permissionLimits.topicsMax) return "too many topics";

  for (const [index, [pattern, list]] of topics.entries()) {
    const fault = faultOfPattern(pattern, user) ?? permissionListFault(list, user);
    // Without the pattern: this is logged, and logs must not contain parts of a token.
    if (fault !== undefined) return `topic ${index + 1}: ${fault}`;
  }
  return undefined;
}

/** Returns what is wrong with the permissions in one topic. */
export function permissionListFault(list: unknown, user?: string): string | undefined {
  if (!Array.isArray(list)) return "permissions of a topic must be a list";
  if (list.length > permissionLimits.perTopicMax) return "too many permissions";

  for (const permission of list) {
    if (typeof permission !== "string") return "a permission must be a string";
    if (["*", "join", "presence", "push"].includes(permission)) continue;
    if (!permission.startsWith(PUSH_PREFIX)) return "a permission is join, push, push:<event>, presence or *";

    const fault = faultOfPattern(permission.slice(PUSH_PREFIX.length), user);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function faultOfPattern(pattern: string, user: string | undefined): string | undefined {
  if (pattern.length > permissionLimits.patternLengthMax) return "the pattern is too long";
  return userPatternFault(pattern, user);
}

/** What `user` may do in a topic. */
export function permissionsFor(
  topic: string,
  permissions: Permissions | PermissionsOfTopic,
  user?: string,
): TopicPermissions {
  const granted = new Set(
    typeof permissions === "function" ? permissions(topic) : grantedByPatterns(topic, permissions, user),
  );
  const may = (permission: Permission) => granted.has("*") || granted.has(permission);
  const eventPatterns = [...granted]
    .filter((permission) => permission.startsWith(PUSH_PREFIX))
    .map((permission) => permission.slice(PUSH_PREFIX.length));

  return {
    mayJoin: may("join"),
    mayTrack: may("presence"),
    mayPush: (event) => may("push") || eventPatterns.some((pattern) => matchesForUser(pattern, event, user)),
  };
}

function grantedByPatterns(topic: string, permissions: Permissions, user: string | undefined): Permission[] {
  const matching = Object.entries(permissions).filter(([pattern]) => matchesForUser(pattern, topic, user));
  return matching.flatMap(([, list]) => list);
}
