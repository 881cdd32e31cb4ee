import { ORIGIN_LOG_LENGTH, type OriginPolicy } from "./check-origin.js";
import { type Handshake, header } from "./connect-request.js";
import { compareOrigin, listsOrigin, parseOrigin, type RequestTarget } from "./origin.js";

/**
 * Whether the cookies of a handshake may be used without a CSRF token. Browsers add them to the requests of any page, so the page
 * must have the origin of the socket, or be another origin of the same host that `checkOrigin` lists.
 */
export function mayUseCookies({ origin: rule, path, logger }: OriginPolicy, handshake: Handshake): boolean {
  const origin = header(handshake, "origin");
  const site = header(handshake, "sec-fetch-site");

  // The browser knows better than the headers that a proxy has passed on.
  if (site === "same-origin") return true;
  // Browsers send no origin with a GET of the same origin, nor for images and scripts of other sites. Other clients send neither header.
  if (origin === undefined) return site === undefined || site === "none";

  const page = parseOrigin(origin);
  const target = targetOf(handshake);
  const relation = compareOrigin(page, target);
  if (relation === "other_host") return false;
  if (relation === "same_origin" || listsOrigin(rule, page)) return true;

  if (header(handshake, "cookie") !== undefined) {
    logger.warn("cookies of another origin ignored", {
      path,
      origin: origin.slice(0, ORIGIN_LOG_LENGTH),
      host: header(handshake, "host")?.slice(0, ORIGIN_LOG_LENGTH),
      fix: "if the page is yours, list its origin in checkOrigin, or have the proxy pass on the Host header with its port",
    });
  }
  return false;
}

function targetOf(handshake: Handshake): RequestTarget {
  const { host, port } = parseOrigin(`//${header(handshake, "host") ?? ""}`);
  // Any client can send this header, but it only makes the check stricter. The first proxy wrote the first value.
  const isForwardedTls = /^(https|wss)\b/.test(header(handshake, "x-forwarded-proto") ?? "");
  return { host, port, isSecure: handshake.secure || isForwardedTls };
}
