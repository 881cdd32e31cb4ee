import type { VerifiedToken } from "../auth/token.js";
import { matchesForUser } from "../auth/user-patterns.js";
import { isServerEvent } from "../channels/reserved-events.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { requireList } from "../options/option-checks.js";
import { callAndReport } from "../shared/error-hook.js";
import { isTrue, type MaybePromise } from "../shared/result.js";
import { type ApiAction, requireActions, type UserCaller } from "./caller.js";
import { notReady } from "./failure.js";
import { guessToken } from "./guess-token.js";
import type { UserLimiters } from "./user-limits.js";

/** What the user of a token may do. */
export interface ApiRights {
  /**
   * The result of the verifier. With it, revoked and expired tokens are refused, and all tokens of a subject share their limits and
   * idempotency keys. Default: the claims of a JSON Web Token; any other token counts as a user of its own.
   */
  readonly token?: VerifiedToken;
  /** Requests of users for `call` and `state` are refused in any case. */
  readonly actions: readonly ApiAction[];
  /** Patterns such as `chat:*`, or a function that decides for each topic. Use a function if topics contain text of users. */
  readonly topics: readonly string[] | ((topic: string) => boolean);
  /**
   * The events that the user may broadcast: patterns such as `typing*`, or a function. Default: all but those of presence,
   * history and rooms.
   */
  readonly events?: readonly string[] | ((event: string, topic: string) => boolean);
  /** Returns how far back the user may read the history of a topic, as for `ch.limitHistory`. Default: no limit. */
  readonly limitHistory?: (topic: string) => MaybePromise<string | undefined>;
}

/** Returns what the user with this token may do. Undefined: the token is not valid. */
export type Authorize = (token: string) => MaybePromise<ApiRights | undefined>;

/** Finds the user with a token. Rejects if `authorize` fails or returns invalid rights, or the node may lack revocations. */
export type UserFinder = (secret: string) => Promise<UserCaller | undefined>;

export function userFinder(core: EndpointCore, authorize: Authorize, limiters: UserLimiters): UserFinder {
  const isUserEvent = (event: string, topic: string) => !isServerEvent(core.pubsub, topic, event);

  return async (secret) => {
    const rights = await callAndReport(core.reportError, { kind: "api" }, () => authorize(secret));
    if (!rights) return undefined;
    if (rights.token !== undefined && hasExpired(rights.token)) return undefined;

    if (!core.serving || !core.auth.admitsTokens()) throw notReady();

    const token = rights.token ?? guessToken(secret);
    if (token !== undefined && isRevoked(core, token)) return undefined;
    if (token === undefined) {
      const fix = "add token to the rights: without it, revocations do not apply and limits apply per token";
      core.logger.warn("authorize names no user", { fix });
    }

    const user = token?.subject || secret;

    // Not `user`, which can be the secret.
    const ask = <Answer>(question: () => Answer, topic?: string, event?: string): Answer =>
      callAndReport(core.reportError, { kind: "api", topic, event, user: token?.subject }, question);

    const limiter = limiters.of(user);
    const actions = ask(() => requireActions("authorize.actions", rights.actions));
    const allowsTopic = ask(() => compileRule("authorize.topics", rights.topics, user));
    const allowsEvent = ask(() => compileRule("authorize.events", rights.events ?? isUserEvent, user));

    return {
      kind: "user",
      secret,
      user,
      limiter,
      actions,
      allowsTopic: (topic) => ask(() => allowsTopic(topic), topic),
      allowsEvent: (event, topic) => ask(() => allowsEvent(event, topic), topic, event),
      historyLimit: (topic) => ask(() => rights.limitHistory?.(topic), topic),
    };
  };
}

function hasExpired({ expiresAtS }: VerifiedToken): boolean {
  return expiresAtS !== undefined && expiresAtS * 1_000 <= Date.now();
}

function isRevoked(core: EndpointCore, token: Omit<VerifiedToken, "claims">): boolean {
  const { subject, tokenId, issuedAtS } = token;
  return core.auth.revocations.revokes({ subject, tokenId, issuedAtS, socketId: undefined });
}

function compileRule<Args extends readonly [name: string, ...more: string[]]>(
  option: string,
  rule: readonly string[] | ((...args: Args) => boolean),
  user: string,
): (...args: Args) => boolean {
  if (typeof rule === "function") return (...args) => isTrue(rule(...args));

  // The patterns are not checked: a `*` before the end may be text of a user, and matches only itself.
  const patterns = requireList(option, rule);
  return (...[name]) => patterns.some((pattern) => matchesForUser(pattern, name, user));
}
