import { invalid, requireList } from "../options/option-checks.js";
import type { Logger } from "../shared/logger.js";
import { isTrue } from "../shared/result.js";
import { type Handshake, header } from "./connect-request.js";
import { type OriginParts, type OriginRule, originAllowed, parseOrigin } from "./origin.js";

/**
 * Which web pages may connect.
 *
 * - `true` (default): pages of `url.host`, or of the request's own host if `url.host` is not set.
 * - A list: entries such as `https://example.com`, `//example.com:81`, `//*.example.com`. Only the given parts are
 * compared. A scheme implies its default port. `file://` and `null` are the pages of some apps, such as Electron's.
 * - `"same"`: scheme, host and port must be those of the request.
 * - A function: returns whether the page may connect. It must not return a promise.
 * - `false`: all pages may connect.
 *
 * The names of this machine (`localhost`, `127.0.0.1`, `[::1]`) are equal.
 */
export type CheckOrigin =
  | boolean
  | "same"
  | readonly string[]
  | ((origin: OriginParts & { readonly text: string }) => boolean);

/** Compiles a `checkOrigin` setting. `host` is the public host of the endpoint. */
export function compileOrigin(setting: CheckOrigin, host: string | undefined): OriginRule {
  if (setting === false) return "any";
  if (setting === true) {
    return host === undefined ? "host" : [compileEntry(host.includes("//") ? host : `//${host}`)];
  }
  if (setting === "same") return "same";
  if (typeof setting === "function") return (origin) => isTrue(setting(origin));
  return requireList("checkOrigin", setting).map(compileEntry);
}

function compileEntry(entry: string): OriginParts {
  // Plain JavaScript can pass anything.
  const parts = parseOrigin(String(entry));
  if (parts.host === undefined && entry !== "file://" && entry !== "null") {
    const expected =
      'expected "//host", "//host:port" or "scheme://host"; checkOrigin: false allows all pages';
    throw invalid(`${JSON.stringify(entry)} in checkOrigin or url.host: ${expected}`);
  }
  return parts;
}

function requestOrigin(handshake: Handshake): OriginParts {
  return parseOrigin(`${handshake.secure ? "https" : "http"}://${header(handshake, "host") ?? ""}`);
}

// Without the flag `i`, whose first use costs more than the rest of the check.
const URL_ORIGIN = /^[A-Za-z][A-Za-z0-9+.-]*:\/\/[^/?#]*/;

/** Maximum characters of an origin in a log line, because clients choose it. */
export const ORIGIN_LOG_LENGTH = 100;

export interface OriginPolicy {
  readonly path: string;
  readonly origin: OriginRule;
  readonly logger: Logger;
}

/**
 * Whether the origin of a handshake is allowed. Refusals are logged. Browsers send no `origin` with a GET request to
 * the same site. The referrer is checked then, so that a client is refused at its first poll or never.
 */
export function originPasses({ origin: rule, path, logger }: OriginPolicy, handshake: Handshake): boolean {
  const origin = header(handshake, "origin") ?? URL_ORIGIN.exec(header(handshake, "referer") ?? "")?.[0];
  if (origin === undefined || originAllowed(origin, rule, requestOrigin(handshake))) return true;

  // The browser reports the same origin. A proxy may have changed the host.
  if (typeof rule === "string" && header(handshake, "sec-fetch-site") === "same-origin") return true;

  const { expected, fix } = advice(rule, handshake);
  logger.warn("origin refused", { path, origin: origin.slice(0, ORIGIN_LOG_LENGTH), expected, fix });
  return false;
}

function advice(rule: OriginRule, handshake: Handshake): { readonly expected: string; readonly fix: string } {
  if (typeof rule === "function") {
    return { expected: "true", fix: "checkOrigin must return true, not a promise" };
  }

  if (typeof rule === "object") {
    return {
      expected: rule.map(({ host, scheme }) => host ?? scheme).join(" "),
      fix: "change url.host, or add the origin to checkOrigin",
    };
  }

  const expected = (header(handshake, "host") ?? "").slice(0, ORIGIN_LOG_LENGTH);
  return { expected, fix: "have the proxy pass on the Host header, or set checkOrigin" };
}
