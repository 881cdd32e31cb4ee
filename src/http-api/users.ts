import type { VerifiedToken } from "../auth/token.js";
import { isToken, liveToken } from "../auth/token-life.js";
import { matchesForUser } from "../auth/user-patterns.js";
import { isServerEvent } from "../channels/reserved-events.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { refuseUnset, requireList } from "../options/option-checks.js";
import { checkOptionsOf } from "../options/read-options.js";
import { callAndReport } from "../shared/error-hook.js";
import { isTrue, type MaybePromise, meansNo } from "../shared/result.js";
import { type ApiAction, requireActions, type UserCaller } from "./caller.js";
import { notReady } from "./failure.js";
import { guessToken } from "./guess-token.js";
import type { UserLimiters } from "./user-limits.js";

/** What the user of a token may do. */
export interface ApiRights {
  /**
   * The result of the verifier. With it, revoked and expired tokens are refused, and all tokens of a subject share their limits and
   * idempotency keys. Default: the claims of a JSON Web Token. Any other token is refused, unless the rights are `anonymous`.
   */
  readonly token?: VerifiedToken;
  /** Set it if the token belongs to no user, as a public key does. Without `token`, it then neither expires nor can be revoked. */
  readonly anonymous?: boolean;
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

const RIGHTS = {
  token: true,
  anonymous: true,
  actions: true,
  topics: true,
  events: true,
  limitHistory: true,
} as const;

/** As an entrance, the API has no names for a client. Its `path` is that of no socket. */
const API = { path: "api", namesUsers: false, id: undefined, user: undefined };

const NAME_THE_USER =
  "add token: { subject, issuedAtS, claims } to the rights, so that revocations apply, or anonymous: true if there is no user";

export function userFinder(core: EndpointCore, authorize: Authorize, limiters: UserLimiters): UserFinder {
  const isUserEvent = (event: string, topic: string) => !isServerEvent(core.pubsub, topic, event);

  const { entrances } = core.auth.signOuts;
  const entrance = entrances.add({ name: "the HTTP API", id: undefined, namesUsers: false });
  const isRevocable = (token: TokenFacts | undefined): boolean =>
    token !== undefined && (Boolean(token.subject) || entrances.admitsWithoutSubject(entrance));

  return async (secret) => {
    const sinceMs = core.auth.clock.now();
    const rights = await callAndReport(core.reportError, { kind: "api" }, () => authorize(secret));
    if (!rights || meansNo(rights)) return undefined;

    await core.auth.freezes.whenCaughtUp();
    if (!core.serving || !core.auth.admitsTokens()) throw notReady();

    const isAnonymous = rights.anonymous === true;
    const token = isToken(rights.token) ? rights.token : tokenInBearer(secret, isAnonymous);
    const verifying = { text: secret, sinceMs, nowMs: core.auth.clock.now() };
    const life = token && liveToken(token, verifying, core.auth.lifetimeMaxS);
    const findRefusal = () => life && refusalOf(core, life, isAnonymous && !token.subject);

    core.auth.signOuts.checkIssueTime(token?.issuedAtS);
    const refusal = findRefusal();
    if (refusal !== undefined) {
      core.logger.warn("http api refused a token", refusal);
      return undefined;
    }

    if (!isAnonymous && !isRevocable(token)) {
      core.logger.error("authorize names no user, so the request is refused", { fix: NAME_THE_USER });
      return undefined;
    }

    const user = token?.subject || secret;

    // Not `user`, which can be the secret.
    const ask = <Answer>(question: () => Answer, topic?: string, event?: string): Answer =>
      callAndReport(core.reportError, { kind: "api", topic, event, user: token?.subject }, question);

    ask(() => checkOptionsOf("authorize", rights, RIGHTS));
    ask(() => refuseUnset("authorize", rights, ["events", "limitHistory"], "for the default, leave it out"));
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
      async isStillValid() {
        await core.auth.freezes.whenCaughtUp();
        return findRefusal() === undefined;
      },
      allowsTopic: (topic) => ask(() => allowsTopic(topic), topic),
      allowsEvent: (event, topic) => ask(() => allowsEvent(event, topic), topic, event),
      historyLimit: (topic) => ask(() => rights.limitHistory?.(topic), topic),
    };
  };
}

type TokenFacts = Omit<VerifiedToken, "claims">;

/** A project's public key can be a JSON Web Token that is years old. It has no subject. */
function tokenInBearer(bearer: string, isAnonymous: boolean): TokenFacts | undefined {
  const token = guessToken(bearer);
  return isAnonymous && !token?.subject ? undefined : token;
}

/** The sign-out of one user of a public key must not revoke the key, so it isn't checked as a token that a socket has seen. */
function refusalOf({ auth }: EndpointCore, life: ReturnType<typeof liveToken>, isPublic: boolean) {
  if ("reason" in life) return life;
  if (life.expiresAtS * 1_000 <= auth.clock.now()) return { reason: "expired" };

  return auth.signOuts.isRevoked(life, isPublic ? undefined : API) ? { reason: "revoked" } : undefined;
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
