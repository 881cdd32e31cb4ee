/** The parts of the header `Origin`. */
export interface OriginParts {
  readonly scheme: string | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;
}

export type OriginRule =
  | "any"
  /** The host must be that of the request. */
  | "host"
  /** Scheme, host and port must be those of the request. */
  | "same"
  /** The origin must match one of these. */
  | readonly OriginParts[]
  /** The application decides. */
  | ((origin: OriginParts & { readonly text: string }) => boolean);

/** Names of the local machine. They are treated as the same host. */
const LOOPBACK = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])$/;

const ORIGIN = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?\/\/(\[[^\]/]*\]|[^:/?#]*)(?::(\d{1,5}))?(?:[/?#]|$)/;
const DEFAULT_PORTS: ReadonlyMap<string, number> = new Map([
  ["http", 80],
  ["ws", 80],
  ["https", 443],
  ["wss", 443],
]);

/** Parses `scheme://host:port`, `//host` and `//host:port`, in any case. The port defaults to that of the scheme. */
export function parseOrigin(text: string): OriginParts {
  const match = ORIGIN.exec(text.toLowerCase());
  if (match === null) return { scheme: undefined, host: undefined, port: undefined };

  const [, scheme, host, port] = match;
  return { scheme, host: host || undefined, port: port === undefined ? defaultPort(scheme) : Number(port) };
}

function defaultPort(scheme: string | undefined): number | undefined {
  return scheme === undefined ? undefined : DEFAULT_PORTS.get(scheme);
}

/**
 * Whether a request with this `origin` header may connect. Requests without the header may, because only browsers are
 * required to send it.
 */
export function originAllowed(origin: string | undefined, rule: OriginRule, request: OriginParts): boolean {
  if (origin === undefined || rule === "any") return true;

  const parts = parseOrigin(origin);
  if (typeof rule === "function") return rule({ ...parts, text: origin });
  if (typeof rule === "object") return rule.some((entry) => matches(parts, entry));

  if (parts.host === undefined || !isSameHost(parts.host, request.host)) return false;
  return rule === "host" || (parts.scheme === request.scheme && parts.port === request.port);
}

/** Where a request was sent to. The `Host` header has no scheme, and no port if that is the default one. */
export interface RequestTarget extends Pick<OriginParts, "host" | "port"> {
  /** False also if a proxy has ended TLS without saying so. */
  readonly isSecure: boolean;
}

/**
 * How the origin of a page relates to the target of its request. Browsers send the cookies of a host to all its ports, so
 * `same_host` is a page that has the cookies, but may belong to another application.
 */
export function compareOrigin(
  page: OriginParts,
  target: RequestTarget,
): "same_origin" | "same_host" | "other_host" {
  if (page.host === undefined || !isSameHost(page.host, target.host)) return "other_host";

  // During development, the page and the socket often have a port each.
  if (LOOPBACK.test(page.host)) return "same_origin";

  const isSamePort = page.port === (target.port ?? defaultPort(page.scheme));
  const isInsecurePage = target.isSecure && page.scheme === "http";
  return isSamePort && !isInsecurePage ? "same_origin" : "same_host";
}

/** Whether a rule is a list with an entry for this page that has a port. */
export function listsOrigin(rule: OriginRule, page: OriginParts): boolean {
  return typeof rule === "object" && rule.some((entry) => entry.port !== undefined && matches(page, entry));
}

function isSameHost(one: string, other: string | undefined): boolean {
  return one === other || (other !== undefined && LOOPBACK.test(one) && LOOPBACK.test(other));
}

function matches(origin: OriginParts, entry: OriginParts): boolean {
  // `null` and `file://` have no host.
  if (origin.host === undefined || entry.host === undefined) {
    return origin.host === entry.host && origin.scheme === entry.scheme;
  }

  return (
    (entry.scheme === undefined || entry.scheme === origin.scheme) &&
    (entry.port === undefined || entry.port === origin.port) &&
    hostMatches(origin.host, entry.host)
  );
}

function hostMatches(host: string, pattern: string): boolean {
  if (!pattern.startsWith("*.")) return isSameHost(host, pattern);
  return host === pattern.slice(2) || host.endsWith(pattern.slice(1));
}
