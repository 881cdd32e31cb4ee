import type { VerifiedToken } from "../auth/token.js";
import { hash } from "../shared/hash.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import type { MaybePromise } from "../shared/result.js";

/** A handshake as the transport received it. */
export interface Handshake {
  readonly transport: "websocket" | "longpoll";
  readonly method: string;
  /** Path and query as sent. */
  readonly target: string;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly peer: Peer;
  /** Whether the client came over TLS. */
  readonly secure: boolean;
  /** Aborted if the client disconnects before the response. */
  readonly gone: AbortSignal;
  /** Values of `:name` segments of the mount path. */
  readonly pathParams: Readonly<Record<string, string>>;
}

/** The other end of the TCP connection: a client or a load balancer. */
export interface Peer {
  readonly address: string;
  readonly port: number;
}

/** Parameters of a request by name. The object has no prototype. */
export type Params = { readonly [name: string]: string | undefined };

/** The argument of `connect`. */
export interface ConnectRequest {
  /** Query and path parameters, including `vsn`. The last value of a name wins; `info.uri` has all. */
  readonly params: Params;
  /** The option `authToken` of phoenix.js. Undefined without a valid one. */
  readonly authToken: string | undefined;
  readonly transport: "websocket" | "longpoll";
  readonly info: ConnectInfo;
}

/** The argument of `connect` of a socket with `auth`. */
export interface AuthenticatedRequest<Token extends VerifiedToken | undefined = VerifiedToken>
  extends ConnectRequest {
  /** The verified token of the client. Undefined without a token, if none is required. */
  readonly token: Token;
}

/** Parts of the handshake, as in Phoenix's `connect_info`. */
export interface ConnectInfo {
  readonly peer: Peer;
  /** Scheme, host, port, path and query of the request. */
  readonly uri: string;
  /** All headers without cookies and tokens. Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The result of the `session` function of the mount; undefined if the request may not use cookies. */
  readonly session: unknown;
}

/** What `connect` has read of `info`. */
export interface ReadInfo {
  peer?: ConnectInfo["peer"];
  uri?: string;
  headers?: Record<string, string>;
  /** The marks of all headers that were sent. */
  sent?: string;
  /** Whether the session has turned out to be `null` or `undefined`. */
  lacksSession?: true;
}

/** Stands for a header's name in less memory. */
export function markOf(name: string): string {
  return hash("sha256", name, "base64url").slice(0, 2);
}

/** One header as text: the first when it was sent several times. */
export function header(handshake: Pick<Handshake, "headers">, name: string): string | undefined {
  const value = handshake.headers[name];
  return typeof value === "object" ? value[0] : value;
}

export function queryOf({ target }: Pick<Handshake, "target">): URLSearchParams {
  const question = target.indexOf("?");
  return new URLSearchParams(question < 0 ? "" : target.slice(question));
}

/** Values of a cookie in the order of the request. A name may occur several times. */
export function cookieValues(handshake: Handshake, name: string): string[] {
  return (header(handshake, "cookie") ?? "").split(";").flatMap((pair) => {
    const equals = pair.indexOf("=");
    if (equals < 0 || pair.slice(0, equals).trim() !== name) return [];

    const value = pair.slice(equals + 1).trim();
    const isQuoted = value.length >= 2 && value.startsWith('"') && value.endsWith('"');
    return [isQuoted ? value.slice(1, -1) : value];
  });
}

/** A request at the port of the clients. It becomes the handshake of the socket at its path. */
export interface PublicRequest extends Handshake {
  transport: Handshake["transport"];
  pathParams: Handshake["pathParams"];
  /** The path without the query and empty segments. */
  readonly path: string;
  body(): AsyncIterable<Uint8Array>;
}

/** The HTTP API at the port of the clients. */
export interface PublicApi {
  /** Returns undefined for other requests. MUST NOT reject. */
  answer(request: PublicRequest): MaybePromise<HttpAnswer> | undefined;
  /** False: only keys. */
  readonly acceptsTokens: boolean;
}
