import { unescape as urlDecode } from "node:querystring";
import type { SocketAuth } from "../auth/auth-options.js";
import type { MountAuth, TokenCheck } from "../auth/mount-auth.js";
import type { TokenRefusal } from "../auth/token.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import type { OriginPolicy } from "./check-origin.js";
import { cookieValues, type Handshake, header, queryOf } from "./connect-request.js";
import { mayUseCookies } from "./cookie-origin.js";

/** The start of the subprotocol that carries a token, as phoenix.js sends it. */
export const TOKEN_PREFIX = "base64url.bearer.phx.";
/**
 * phoenix.js sends base64, despite the name of the prefix. Browsers refuse its `/` in a subprotocol, so base64url is accepted too. The
 * padding may be missing.
 */
const BASE64 = /^(?:[\w+/-]{4})*(?:[\w+/-]{2}(?:==)?|[\w+/-]{3}=?)?$/;

/** What a client sent as a subprotocol, or as a long-poll header. */
export interface OfferedToken {
  readonly value: string | undefined;
  /** Why there is no value: it cannot be decoded, or there are several. */
  readonly fault?: "invalid" | "ambiguous";
  /** The offered subprotocols without the token; undefined if none was offered. */
  readonly subprotocols: readonly string[] | undefined;
}

/** Removes the token from the offered subprotocols. Like Phoenix, it uses none of several. */
export function offeredToken(handshake: Handshake): OfferedToken {
  if (handshake.transport === "longpoll")
    return { value: header(handshake, "x-phoenix-authtoken"), subprotocols: undefined };

  const offered = header(handshake, "sec-websocket-protocol")
    ?.split(",")
    .map((name) => name.trim());
  const [only, another] = offered?.filter((name) => name.startsWith(TOKEN_PREFIX)) ?? [];
  if (only === undefined) return { value: undefined, subprotocols: offered };
  if (another !== undefined) return { value: undefined, subprotocols: offered, fault: "ambiguous" };

  const others = offered?.filter((name) => name !== only);
  const subprotocols = others?.length === 0 ? undefined : others;
  const encoded = only.slice(TOKEN_PREFIX.length);
  if (!BASE64.test(encoded)) return { value: undefined, subprotocols, fault: "invalid" };

  return { value: Buffer.from(encoded, "base64").toString("utf8"), subprotocols };
}

/** What a page sends without a token: in a URL, JavaScript writes these values as text. */
const ABSENT = ["", "undefined", "null"];

/** Maximum chunks of a cookie. Each has about 4 KB, and Node accepts 16 KB of headers by default. */
const COOKIE_CHUNKS_MAX = 16;

/** The token of a handshake, from any place that the socket allows. */
export function findToken(
  auth: SocketAuth,
  handshake: Handshake,
  offered: OfferedToken,
  policy: OriginPolicy,
): { readonly value: string | undefined } | { readonly reason: TokenRefusal } {
  if (offered.fault !== undefined) return { reason: offered.fault };

  const { param, cookie } = auth;
  const inHeader = offered.value === undefined ? [] : [offered.value];
  const inQuery = param === undefined ? [] : queryOf(handshake).getAll(param);
  const usesCookie = cookie !== undefined && mayUseCookies(policy, handshake);
  const inCookies = usesCookie ? sessionCookies(handshake, cookie).map(urlDecode) : [];

  const [value, another] = [...inHeader, ...inQuery, ...inCookies].filter((text) => !ABSENT.includes(text));
  if (another !== undefined) return { reason: "ambiguous" };
  if (value !== undefined) return { value };
  return auth.required === false ? { value: undefined } : { reason: "missing" };
}

const IN_URL = 'the URL has a token: set param: "token" in the socket\'s auth, or authToken in the client';

const REVOCATIONS_UNKNOWN: TokenCheck = {
  ok: false,
  reason: "unavailable",
  fix: "this node has not read the stored revocations yet: check its store",
};

/** Native clients and gateways send the token in this header. Browsers cannot. */
function bearerToken(handshake: Handshake): string | undefined {
  const [, token = ""] = /^Bearer +(.*)$/i.exec(header(handshake, "authorization") ?? "") ?? [];
  return ABSENT.includes(token) ? undefined : token;
}

/** Finds the token of a handshake and checks it, before the socket has an id. Never rejects. */
export async function verifyHandshake(
  auth: MountAuth,
  handshake: Handshake,
  offered: OfferedToken,
  policy: OriginPolicy,
): Promise<TokenCheck> {
  const { settings, admitsTokens, verify } = auth;
  const found = findToken(settings, handshake, offered, policy);
  if ("reason" in found && found.reason !== "missing") return { ok: false, ...found };
  if ("value" in found && found.value !== undefined)
    return admitsTokens() ? verify(found.value) : REVOCATIONS_UNKNOWN;

  const bearer = bearerToken(handshake);
  if (bearer !== undefined) return admitsTokens() ? verifyBearer(auth, bearer) : REVOCATIONS_UNKNOWN;
  if (settings.required === false) return verify(undefined);

  // Most clients of Phoenix applications send it like this: `params: { token }`.
  const isInUrl =
    "value" in findToken({ verifier: settings.verifier, param: "token" }, handshake, offered, policy);
  return { ok: false, reason: "missing", fix: isInUrl ? IN_URL : undefined };
}

/** A gateway may have added a header of its own, which must not shut out anonymous clients. */
async function verifyBearer({ settings, verify }: MountAuth, token: string): Promise<TokenCheck> {
  const checked = await verify(token);
  return checked.ok || settings.required !== false ? checked : verify(undefined);
}

/** The values of a cookie. Auth.js splits a cookie that is too large for browsers into `name.0`, `name.1` and so on. */
function sessionCookies(handshake: Handshake, name: string): string[] {
  const whole = cookieValues(handshake, name);
  const chunks: string[] = [];

  while (chunks.length < COOKIE_CHUNKS_MAX) {
    const [chunk, another] = cookieValues(handshake, `${name}.${chunks.length}`);
    if (chunk === undefined) break;
    // Another site of the same domain can add a cookie. The caller refuses more than one value.
    if (another !== undefined) return [chunk, another];
    chunks.push(chunk);
  }

  return chunks.length === 0 ? whole : [...whole, chunks.join("")];
}

/** Seconds after which a client may try again if its token could not be checked. */
const RETRY_AFTER_S = "5";

/** The response to a refused token. It gives no hint about the reason. */
export function answerOf(reason: TokenRefusal): HttpAnswer {
  if (reason === "unavailable") return { status: 503, headers: { "retry-after": RETRY_AFTER_S } };
  if (reason === "ambiguous")
    return { status: 400, headers: { "www-authenticate": 'Bearer error="invalid_request"' } };

  const challenge = reason === "missing" ? "Bearer" : 'Bearer error="invalid_token"';
  return { status: 401, headers: { "www-authenticate": challenge } };
}
