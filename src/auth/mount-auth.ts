import type { Counters } from "../metrics/counters.js";
import { invalid, requireList, requireMethod } from "../options/option-checks.js";
import { optionTables } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import type { Clock } from "../shared/clock.js";
import type { ReportError } from "../shared/error-hook.js";
import { stackOf } from "../shared/errors.js";
import { isRecord } from "../shared/json.js";
import type { Logger } from "../shared/logger.js";
import { meansNo, requireSync } from "../shared/result.js";
import type { SocketAuth } from "./auth-options.js";
import { claimsHasher } from "./claims-hash.js";
import type { EndpointAuth } from "./endpoint-auth.js";
import {
  type Permissions,
  type PermissionsOfTopic,
  permissionFault,
  permissionListFault,
} from "./permissions.js";
import type { TokenRefusal, Verification, VerifiedToken } from "./token.js";

/** The part of a token that a connection keeps. Without the claims, to save memory. */
export interface Credential {
  readonly subject: string | undefined;
  readonly tokenId: string | undefined;
  readonly issuedAtS: number | undefined;
  /** Undefined for a client without a token. */
  readonly expiresAtS: number | undefined;
  /** Equal for tokens with the same subject and watched claims. Empty for a client without a token. */
  readonly claimsHash: string;
  /** Undefined: everything is allowed. */
  readonly permissions: Permissions | PermissionsOfTopic | undefined;
}

/** `cause` is an exception of the application. */
export interface RefusedToken {
  readonly reason: TokenRefusal;
  readonly fix?: string | undefined;
  readonly cause?: unknown;
}

/** The result of a token check. Without `token` the client sent none. */
export type TokenCheck =
  | { readonly ok: true; readonly token: VerifiedToken | undefined; readonly credential: Credential }
  | ({ readonly ok: false } & RefusedToken);

/** Tolerated seconds between the issue time of a token and this node's clock. */
const ISSUE_AHEAD_S = 10;

interface AuthContext {
  readonly clock: Clock;
  readonly counters: Counters;
  readonly logger: Logger;
  readonly reportError: ReportError;
}

/** Checks the tokens of one socket: expiry, revocation and permissions. */
export type MountAuth = ReturnType<typeof mountAuth>;

/** Throws `endpoint_config_invalid` for options that cannot work. */
export function mountAuth(
  path: string,
  settings: SocketAuth,
  { revocations, lifetimeMaxS, admitsTokens, hashAssigns }: EndpointAuth,
  { clock, counters, logger, reportError }: AuthContext,
) {
  const { warningLeadMs, tokenBytesMax } = readOptions(optionTables.socketAuth, settings, { logger });
  const { verifier, permissions } = settings;
  requireValidSettings(path, settings);
  const hashClaims = claimsHasher(settings);

  /** Undefined: everything is allowed. The result may be invalid. */
  const permissionsOf = async (token: VerifiedToken | undefined): Promise<Credential["permissions"]> => {
    // A token without the claim has no permissions. The caller checks the claim.
    if (typeof permissions === "string") return (token?.claims[permissions] ?? {}) as Permissions;

    const given = await permissions?.(token);
    return typeof given === "function" ? (topic) => askApplication(given, topic, token?.subject) : given;
  };

  /** Never throws: a function that fails permits nothing. */
  const askApplication = (
    permissionsOfTopic: PermissionsOfTopic,
    topic: string,
    user: string | undefined,
  ) => {
    try {
      const granted = requireSync("permissions of a topic", permissionsOfTopic(topic));
      const fault = permissionListFault(granted, user);
      if (fault === undefined) return granted;

      logger.warn("permissions of a token are invalid", {
        path,
        fault,
        fix: "correct the token's claim, or what auth.permissions returns",
      });
    } catch (cause) {
      logger.error("permissions crashed", { path, error: stackOf(cause) });
      reportError(cause, { kind: "auth", topic, user });
    }
    return [];
  };

  const revokes = (credential: Credential, socketId: string | undefined): boolean =>
    // Without an expiry, the client has no token.
    credential.expiresAtS !== undefined && revocations.revokes({ ...credential, socketId });

  /** Checks the age and the permissions of a verified token, or of a client without one. */
  const check = async (
    token: VerifiedToken | undefined,
    socketId: string | undefined,
  ): Promise<TokenCheck> => {
    const life = token === undefined ? ENDLESS : lifeOf(token, clock.now() / 1_000, lifetimeMaxS);
    const hasExpired = life.expiresAtS !== undefined && life.expiresAtS * 1_000 <= clock.now();
    if (hasExpired) {
      const isTooOld = life.expiresAtS !== token?.expiresAtS;
      const fix = isTooOld ? "it was issued too long ago: increase auth.lifetimeMaxS" : undefined;
      return { ok: false, reason: "expired", fix };
    }

    const permitted = await permissionsOf(token);
    const hasPatterns = permissions !== undefined && typeof permitted !== "function";
    const fault = hasPatterns ? permissionFault(permitted, token?.subject) : undefined;
    if (fault !== undefined) {
      logger.warn("permissions of a token are invalid", {
        path,
        fault,
        fix: "correct the token's claim, or what auth.permissions returns",
      });
      return { ok: false, reason: "wrong_claim" };
    }

    const credential = {
      subject: token?.subject,
      tokenId: token?.tokenId,
      ...life,
      claimsHash: token === undefined ? "" : hashClaims(token),
      permissions: permitted,
    };
    // Last, because a revocation can arrive during the steps that wait.
    if (revokes(credential, socketId)) return { ok: false, reason: "revoked" };

    return { ok: true, token, credential };
  };

  /** Verifies and checks a token, or a client without one. Never rejects. */
  const verify = async (
    text: string | undefined,
    socketId: string | undefined,
    knownUser?: string,
  ): Promise<TokenCheck> => {
    if (text !== undefined && text.length > tokenBytesMax) return { ok: false, reason: "too_large" };

    let user = knownUser;
    try {
      if (text === undefined) return await check(undefined, socketId);

      const verified = readVerification(await verifier.verify(text));
      if (!verified.ok) return verified;

      // A verifier in plain JavaScript can leave out the token.
      user = verified.token?.subject ?? user;
      return await check(verified.token, socketId);
    } catch (cause) {
      reportError(cause, { kind: "auth", user });
      return { ok: false, reason: "unavailable", cause };
    }
  };

  // An application that names its claims wants these reconnects.
  let owesHint = settings.watchedClaims === undefined;

  const reportOtherClaims = (): void => {
    if (!owesHint) return;
    owesHint = false;

    const fix =
      "if routine renewals change a claim, list the claims that connect reads in auth.watchedClaims";
    logger.warn("a renewed token has different claims, so its client reconnects", { path, fix });
  };

  return {
    path,
    settings,
    warningLeadMs,
    clock,
    counters,
    logger,
    admitsTokens,
    verify,
    revokes,
    hashAssigns,
    reportOtherClaims,
  };
}

/** A verifier in plain JavaScript can return anything, such as `null` for a session that it hasn't found. */
function readVerification(result: unknown): Verification {
  const fields = Object(result);
  const { ok, token, reason, fix } = fields;

  const isAccepted = "ok" in fields ? ok : isRecord(token) && !meansNo(result);
  if (isAccepted) return { ok: true, token };
  if (ok === false && typeof reason === "string") return fields;

  return {
    ok: false,
    reason: "invalid",
    fix: fix ?? "verify must return { ok: true, token } or { ok: false, reason }",
  };
}

function requireValidSettings(path: string, settings: SocketAuth): void {
  const { verifier, permissions, watchedClaims = [], param, cookie } = settings;
  requireList(`auth.watchedClaims of ${path}`, watchedClaims);
  requireMethod(`auth.verifier of ${path}`, verifier, "verify", "a verifier, such as jwt({ … })");
  if (param === "" || cookie === "") throw invalid(`auth of ${path}: param and cookie must not be empty`);

  const isClaimName = typeof permissions === "string" && permissions !== "";
  if (permissions !== undefined && typeof permissions !== "function" && !isClaimName) {
    throw invalid(`auth.permissions of ${path} must be the name of a claim, or a function`);
  }
}

/** A client without a token. */
const ENDLESS = { issuedAtS: undefined, expiresAtS: undefined };

function lifeOf(
  { issuedAtS, expiresAtS = Number.POSITIVE_INFINITY }: VerifiedToken,
  nowS: number,
  maxS: number,
) {
  // An issue time in the future means now, so that a revocation "until now" includes the token.
  const isAhead = issuedAtS !== undefined && issuedAtS > Math.floor(nowS) + ISSUE_AHEAD_S;
  return {
    issuedAtS: isAhead ? Math.floor(nowS) : issuedAtS,
    // Without an issue time, the maximum age begins now.
    expiresAtS: Math.min(expiresAtS, (issuedAtS ?? nowS) + maxS),
  };
}
