/** Tells a client whether two of its connections are the same to the application, without showing it the assigns. */

import { hashOf } from "../auth/claims-hash.js";
import type { Credential } from "../auth/mount-auth.js";
import type { ReportError } from "../shared/error-hook.js";
import { stackOf } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { requireSync } from "../shared/result.js";
import { comparableData, IncomparableError } from "./comparable-data.js";
import type { AnySocket } from "./socket-definition.js";

export interface IdentitySigner {
  /** One signature for each key. Two nodes of a cluster have at least one key in common. */
  sign(text: string): readonly string[];
  /** A name that no other connection gets. */
  createName(): string;
}

export interface IdentifiedSession {
  readonly assigns: object;
  readonly id: string | undefined;
  readonly userId: string | undefined;
  /** Whether the handshake had nothing that tells one client from another. */
  readonly isAnonymous: boolean;
}

/** As the greeting has it. */
export interface Identity {
  /** Empty without a user. */
  readonly user_hash: string;
  /** Two connections have the same identity if they have one of these in common. */
  readonly identity: readonly string[];
  /** The same for the identity together with the claims. */
  readonly claims: readonly string[];
  /** The first of those. */
  readonly claims_hash: string | undefined;
  /** Differs if any assign or a permission does. Undefined in doubt. */
  readonly assigns_hash?: string | undefined;
  /** Whether a page may keep data for this identity: the application has stated it for a user, or all clients have the same. */
  readonly identity_lasts?: true | undefined;
}

interface IdentityContext {
  readonly path: string;
  readonly socket: AnySocket;
  readonly identityKeys: IdentitySigner;
  readonly logger: Logger;
  readonly reportError: ReportError;
}

/** 132 bits. */
const NAME_LENGTH = 22;

const ANONYMOUS: Identity = { user_hash: "", identity: [""], claims: [""], claims_hash: "" };

export function needsKey(socket: AnySocket): boolean {
  return socket.auth !== undefined || hasAssigns(socket);
}

/** Without any, there is nothing to guess, and an identity outlasts every key. */
function hasAssigns({ connect, identity, auth }: AnySocket): boolean {
  return (connect ?? identity ?? auth?.watchedClaims) !== undefined;
}

/** Never throws. In doubt, the connection gets an identity of its own. */
export function identify(
  context: IdentityContext,
  session: IdentifiedSession,
  credential: Credential | undefined,
): Identity {
  if (session.isAnonymous) return ANONYMOUS;

  const { socket, identityKeys } = context;
  const { userId } = session;
  const description = describe(context, session, credential) ?? identityKeys.createName();
  const sign = (text: string) => identityKeys.sign(text).map((signature) => signature.slice(0, NAME_LENGTH));
  const identity = hasAssigns(socket) ? sign(description) : [description];
  const claims = credential?.claimsHash ? sign(`${description} ${credential.claimsHash}`) : identity;

  const lasts = userId === undefined ? !needsKey(socket) : socket.identity !== undefined;

  return {
    user_hash: userId === undefined ? "" : hashOf(userId),
    identity,
    claims,
    claims_hash: claims[0],
    assigns_hash: credential && assignsHash(context, session, credential),
    identity_lasts: lasts || undefined,
  };
}

function describe(
  { path, socket, logger, reportError }: IdentityContext,
  { assigns, userId }: IdentifiedSession,
  credential: Credential | undefined,
): string | undefined {
  try {
    if (socket.identity !== undefined) {
      const stated = requireSync("identity", socket.identity({ assigns }));
      // The application has chosen this date.
      return hashOf([path, userId, comparableData(stated, "identity()", "count")]);
    }

    // A claim that the application has named counts, even if it doesn't reach the assigns.
    const watched = socket.auth?.watchedClaims?.length ? credential?.claimsHash : undefined;
    return hashOf([path, userId, comparableData(assigns, "assigns", "ignore"), watched]);
  } catch (cause) {
    if (cause instanceof IncomparableError) {
      logger.warn("assigns cannot be compared, so each reconnect ends a client's pushes and lists", {
        path,
        reason: cause.message,
        fix: "set the socket's identity option to what counts besides the user, such as an organization's id",
      });
    } else {
      logger.error("identity crashed", { path, error: stackOf(cause) });
      reportError(cause, { kind: "connect", user: userId });
    }
    return undefined;
  }
}

/** Tells a Yjs provider when to retry refused edits. Open pages compare it across a deploy, so its form must not change. */
function assignsHash(
  { path, socket, identityKeys }: IdentityContext,
  { assigns, id }: IdentifiedSession,
  { subject, permissions, claimsHash }: Credential,
): string | undefined {
  if (!subject) return undefined;

  try {
    const all = {
      path,
      subject,
      id,
      assigns,
      permissions,
      watched: socket.auth?.watchedClaims && claimsHash,
    };
    return identityKeys.sign(hashOf(comparableData(all, "", "count")))[0];
  } catch {
    // The field is optional, and `describe` has reported what matters.
    return undefined;
  }
}
