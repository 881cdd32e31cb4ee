import type { AttachedChannel, AttachedSession, SessionAttachment } from "../channels/attachment.js";
import { Refusal } from "../channels/delivery/refusal.js";
import { closeCodes } from "../channels/protocol/close-codes.js";
import { REFRESH_EVENT } from "../channels/protocol/internal-events.js";
import { type Message, phx } from "../channels/protocol/message.js";
import { isRecord } from "../shared/json.js";
import { Reply } from "../shared/result.js";
import { settlesWithin } from "../shared/settles-within.js";
import { hashOf } from "./claims-hash.js";
import type { Credential, MountAuth, TokenCheck } from "./mount-auth.js";
import { permissionsFor, type TopicPermissions } from "./permissions.js";

/** Pushed in the topic `phoenix` before the token expires. */
export const EXPIRING_EVENT = "token_expiring";

/** Maximum seconds between the expiry of a token and the close, while a new one is checked. */
const REFRESH_WAIT_S = 10;
/** Maximum new tokens of one client that wait for their check. */
const TOKENS_MAX = 4;
/** Maximum replies to one token. Clients may send it once in each channel. */
const ANSWERS_MAX = 1_000;
/** Milliseconds for one check. After that, the token is `unavailable`. */
const CHECK_TIMEOUT_MS = 10_000;
/** Maximum topics whose permissions are cached for one client. */
const TOPICS_MAX = 200;

/** The address of messages that belong to no channel. */
const CONNECTION = { topic: phx.topic, joinRef: null };

const UNAUTHORIZED = new Refusal("unauthorized");

/** A new token that waits for its check, with a way to answer each message that contains it. */
interface Refresh {
  readonly token: string;
  readonly answers: ((reply: Reply) => void)[];
}

/** The current token of a connection: its permissions, expiry and replacement. */
export class SessionAuth implements SessionAttachment {
  readonly #session: AttachedSession;
  readonly #mount: MountAuth;
  #credential: Credential;
  /** The second in which `checkExpiry` must be called next. */
  dueS = Number.POSITIVE_INFINITY;
  /** Whether the time for `token_expiring` has passed. */
  #isExpiring = false;
  /** Whether the token has expired, was revoked, or has outdated claims. Messages that still wait are refused. */
  #isInvalid = false;
  readonly #refreshes: Refresh[] = [];
  /** Undefined until they are needed, to save memory in idle connections. */
  #permissionsByTopic: Map<string, TopicPermissions> | undefined = undefined;
  /** Cached, because a client can repeat its greeting and the assigns can be large. */
  #hello: object | undefined = undefined;

  constructor(session: AttachedSession, mount: MountAuth, credential: Credential) {
    this.#session = session;
    this.#mount = mount;
    this.#credential = credential;
    this.#schedule();
  }

  /** The client compares these with the hashes of its previous connection. */
  hello(): object {
    const { subject, claimsHash } = this.#credential;
    this.#hello ??= {
      user_hash: subject === undefined ? "" : hashOf(subject),
      claims_hash: claimsHash,
      assigns_hash: this.#assignsHash(this.#credential),
    };
    return this.#hello;
  }

  /** Equal for two connections that the application cannot tell apart. Undefined in doubt. */
  #assignsHash({ subject, permissions, claimsHash }: Credential): string | undefined {
    const { settings, path, hashAssigns } = this.#mount;
    const { assigns, id, clientName } = this.#session;
    if (!subject || clientName === undefined) return undefined;

    // A claim that the application has named counts, even if it doesn't reach the assigns.
    const watched = settings.watchedClaims && claimsHash;
    return hashAssigns?.({ path, subject, id, assigns, permissions, watched });
  }

  // Permissions.

  pushRefusal(_session: AttachedSession, topic: string, event: string): Reply | undefined {
    return this.#refusalUnless(this.#permissionsOf(topic)?.mayPush(event) ?? true);
  }

  joinRefusal(_session: AttachedSession, topic: string): Reply | undefined {
    return this.#refusalUnless(this.#permissionsOf(topic)?.mayJoin ?? true);
  }

  mayTrack(_session: AttachedSession, topic: string): boolean {
    return this.#isValid() && (this.#permissionsOf(topic)?.mayTrack ?? true);
  }

  #refusalUnless(isPermitted: boolean): Reply | undefined {
    if (isPermitted && this.#isValid()) return undefined;

    this.#mount.counters.denied_total++;
    return UNAUTHORIZED;
  }

  #isValid(): boolean {
    // The regular checks don't reach a closed connection, but its channels may still have messages.
    if (this.#session.ended) this.#isInvalid ||= this.#isExpiredOrRevoked();
    return !this.#isInvalid;
  }

  #isExpiredOrRevoked(): boolean {
    const { expiresAtS = Number.POSITIVE_INFINITY } = this.#credential;
    return (
      expiresAtS * 1_000 <= this.#mount.clock.now() || this.#mount.revokes(this.#credential, this.#session)
    );
  }

  /** Undefined: everything is allowed. */
  #permissionsOf(topic: string): TopicPermissions | undefined {
    const { permissions, subject } = this.#credential;
    if (permissions === undefined) return undefined;

    this.#permissionsByTopic ??= new Map();
    const cache = this.#permissionsByTopic;
    const cached = cache.get(topic);
    if (cached !== undefined) return cached;

    if (cache.size >= TOPICS_MAX) cache.clear();
    const found = permissionsFor(topic, permissions, subject);
    cache.set(topic, found);
    return found;
  }

  // New tokens.

  /** Handles a message with a new token. */
  consume(session: AttachedSession, message: Message, channel: AttachedChannel | undefined): boolean {
    const { topic, event, ref, payload } = message;
    if (event !== REFRESH_EVENT) return false;

    // Supabase's clients send the token in their channels. For clients with a name, the event belongs to the application there.
    const isToken = channel === undefined ? topic === phx.topic : session.clientName === undefined;
    if (!isToken) return false;

    const token = isRecord(payload) ? payload[REFRESH_EVENT] : undefined;
    const answer = (reply: Reply): void => session.writer.reply(channel ?? CONNECTION, ref, reply);
    if (typeof token === "string" && token !== "") this.#queueRefresh(token, answer);
    else answer(new Refusal("token missing"));
    return true;
  }

  #queueRefresh(token: string, answer: (reply: Reply) => void): void {
    const last = this.#refreshes.at(-1);
    if (last?.token === token && last.answers.length < ANSWERS_MAX) {
      last.answers.push(answer);
      return;
    }
    if (this.#refreshes.length >= TOKENS_MAX) {
      answer(new Refusal("too many tokens"));
      return;
    }

    const isChecking = this.#refreshes.length > 0;
    this.#refreshes.push({ token, answers: [answer] });
    if (!isChecking) void this.#checkRefreshes();
  }

  /** Checks the new tokens, one after the other. A token stays in the queue during its check, so that retries can share it. */
  async #checkRefreshes(): Promise<void> {
    for (let next = this.#refreshes[0]; next !== undefined; next = this.#refreshes[0]) {
      const checking = this.#mount.verify(next.token, this.#session);
      const isInTime = await settlesWithin(this.#mount.clock, CHECK_TIMEOUT_MS, checking);
      const result: TokenCheck = isInTime ? await checking : { ok: false, reason: "unavailable" };
      if (this.#session.ended) return;

      this.#refreshes.shift();
      if (!result.ok) {
        this.#refuseRefresh(next, result.reason, result.cause);
        continue;
      }

      const fault = replacementFault(this.#credential, result.credential);
      if (fault === undefined) this.#acceptRefresh(next, result.credential);
      else this.#refuseRefresh(next, fault, undefined);

      if (fault === "other_claims") {
        // `connect` has made the assigns from the old claims, and runs only for a new connection.
        this.#isInvalid = true;
        this.#mount.reportOtherClaims();
        this.#session.close(closeCodes.claimsChanged, "claims changed");
        return;
      }
    }
  }

  #refuseRefresh({ answers }: Refresh, reason: string, cause: unknown): void {
    const { counters, logger, path } = this.#mount;
    counters.refused_refreshes_total++;
    if (cause === undefined) logger.debug("token refresh refused", { path, reason });
    else logger.error("token check crashed", { error: String(cause) });

    const reply = new Refusal(`token ${reason.replaceAll("_", " ")}`);
    for (const answer of answers) answer(reply);
  }

  #acceptRefresh({ answers }: Refresh, credential: Credential): void {
    this.#mount.counters.token_refreshes_total++;

    // First the reply, because the new token may end its channel.
    const reply = new Reply("ok", {
      expires_at: credential.expiresAtS ?? null,
      assigns_hash: this.#assignsHash(credential),
    });
    for (const answer of answers) answer(reply);

    this.#credential = credential;
    this.#permissionsByTopic = undefined;
    this.#hello = undefined;
    this.#isExpiring = false;
    this.#schedule();
    if (credential.permissions !== undefined) this.#applyPermissions();
  }

  #applyPermissions(): void {
    for (const channel of [...this.#session.channels]) {
      if (this.#permissionsOf(channel.topic)?.mayJoin === false) {
        this.#mount.counters.lost_permissions_total++;
        channel.end({ kind: "permission_lost" });
      } else {
        channel.applyPermissions();
      }
    }
  }

  // Revocation and expiry.

  /** Closes the connection if its token is revoked. MUST NOT throw. */
  checkRevoked(): void {
    if (!this.#mount.revokes(this.#credential, this.#session) || this.#session.ended) return;

    this.#isInvalid = true;
    this.#mount.counters.revoked_closes_total++;
    this.#session.close(closeCodes.tokenRevoked, "token revoked");
  }

  /** Warns the client before its token expires, and closes the connection afterwards. MUST NOT throw. */
  checkExpiry(): void {
    const { expiresAtS } = this.#credential;
    const nowMs = this.#mount.clock.now();
    // The client may have renewed its token since this call was queued.
    if (expiresAtS === undefined || this.#session.ended || this.dueS * 1_000 > nowMs) return;

    const leftMs = expiresAtS * 1_000 - nowMs;
    if (leftMs > 0) {
      this.#warn(expiresAtS, leftMs);
      return;
    }

    const waitsForRefresh = this.#refreshes.length > 0 && -leftMs < REFRESH_WAIT_S * 1_000;
    if (waitsForRefresh) return;

    this.#isInvalid = true;
    this.#mount.counters.expired_closes_total++;
    this.#session.close(closeCodes.tokenExpired, "token expired");
  }

  #warn(expiresAtS: number, leftMs: number): void {
    if (!this.#isExpiring && this.#mount.warningLeadMs > 0) {
      const payload = { expires_at: expiresAtS, expires_in_ms: Math.ceil(leftMs) };
      this.#session.writer.push(CONNECTION, EXPIRING_EVENT, payload);
    }

    this.#isExpiring = true;
    this.#schedule();
  }

  #schedule(): void {
    const { expiresAtS = Number.POSITIVE_INFINITY, issuedAtS = 0 } = this.#credential;
    // Some providers issue tokens for one minute. The client would renew such a token at once, again and again.
    const leadS = Math.min(this.#mount.warningLeadMs / 1_000, (expiresAtS - issuedAtS) / 2);
    this.dueS = this.#isExpiring ? expiresAtS : expiresAtS - leadS;
  }
}

type ReplacementFault = "other_subject" | "older" | "other_claims";

/** Why a valid token cannot replace the current one, if so. */
function replacementFault(current: Credential, next: Credential): ReplacementFault | undefined {
  if (current.subject === undefined || next.subject !== current.subject) return "other_subject";

  // An older token would bring back the permissions that the current one has taken away.
  const isOlder = next.issuedAtS !== undefined && next.issuedAtS < (current.issuedAtS ?? 0);
  if (isOlder && next.permissions !== undefined) return "older";

  return next.claimsHash === current.claimsHash ? undefined : "other_claims";
}
