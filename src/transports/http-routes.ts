import { FULL_HEADER, SERVING_HEADER } from "../cluster/health.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { stackOf } from "../shared/errors.js";
import { type HttpAnswer, json } from "../shared/http-answer.js";
import { pathOf } from "../shared/request-path.js";
import { andThen, type MaybePromise } from "../shared/result.js";
import { admitHandshake, countRefusal, isFull } from "../sockets/connect.js";
import { type AcceptedConnect, type RefusedConnect, toldReason } from "../sockets/connect-decision.js";
import type { Handshake, PublicRequest } from "../sockets/connect-request.js";
import { offeredToken } from "../sockets/connect-token.js";
import type { Mount } from "../sockets/mount.js";
import { compilePath } from "../sockets/mount-path.js";

/** A header of all responses with the name of the node. */
export const NODE_HEADER = "x-simurgh-node";

/** A request with one of these headers came through a proxy. */
const forwardingHeaders = ["x-forwarded-for", "x-forwarded-host", "x-real-ip", "forwarded", "via"];

const NOT_AN_UPGRADE = "This path accepts only WebSocket connections. Send an upgrade request (RFC 6455).";
const SOCKET_FIX = 'give phoenix.js the path of the mount, such as "/socket"; it appends "/websocket"';
const PATH_LOG_LENGTH = 100;
const LONG_POLL_FIX = "set longpoll: true on the mount, or remove longPollFallbackMs from the client";
const UPGRADE_FIX = "configure the proxy to forward the Upgrade and Connection headers over HTTP/1.1";
export const NOT_ONE_HOST = "A request needs exactly one Host header";
export const FAILED: HttpAnswer = { status: 500 };
/** The endpoint has not started, or is about to stop. */
const NOT_SERVING: HttpAnswer = { status: 503 };

/** Counts and logs an invalid WebSocket handshake. Returns the response. */
export function refuseHandshake(mount: Mount, fault: string): HttpAnswer {
  const { path, logger } = mount;
  countRefusal(mount, "websocket", "refused");
  logger.warn("handshake refused", { path, reason: fault, fix: UPGRADE_FIX });
  const headers = { "content-type": "text/plain; charset=utf-8", "sec-websocket-version": "13" };
  return { status: 400, headers, body: `${fault}\n` };
}

function isWebSocket({ upgrade }: Handshake["headers"]): boolean {
  return String(upgrade).toLowerCase() === "websocket";
}

/** Why a handshake breaks RFC 6455, if it does. Version 8 is an early draft with the same frames. */
function handshakeFault({ headers }: Handshake): string | undefined {
  const { "sec-websocket-key": key, "sec-websocket-version": version } = headers;
  if (!isWebSocket(headers)) return "Invalid Upgrade header";
  // The length of the key is not checked, because a widespread example for curl has a wrong one.
  if (!key) return "Missing Sec-WebSocket-Key header";
  return version === "13" || version === "8" ? undefined : "Missing or invalid Sec-WebSocket-Version header";
}

/** Makes a request the handshake of the socket at its path, if there is one. */
export function findSocket(
  { mounts }: EndpointCore,
  request: Pick<PublicRequest, "path" | "pathParams" | "transport">,
): Mount | undefined {
  for (const mount of mounts) {
    const pathParams = mount.websocket?.match(request.path);
    if (pathParams === undefined) continue;
    Object.assign(request, { pathParams, transport: "websocket" });
    return mount;
  }
  return undefined;
}

/** A refused WebSocket that is opened only to be closed with a reason. */
export interface ToldRefusal {
  readonly kind: "told";
  readonly reason: string;
  readonly subprotocol: string | undefined;
}

export type UpgradeDecision = AcceptedConnect | ToldRefusal | HttpAnswer;

function toldRefusal(refused: RefusedConnect, handshake: Handshake): ToldRefusal | undefined {
  const reason = toldReason(refused, handshake);
  if (reason === undefined) return undefined;

  // A browser that has offered subprotocols needs one of them in the response.
  const subprotocol = offeredToken(handshake).subprotocols?.find((name) => name === "phoenix");
  return { kind: "told", reason, subprotocol };
}

/** Decides about the handshake of a WebSocket. Returns the response if it is refused. As in Phoenix, `connect` is called first. */
export function decide(
  core: EndpointCore,
  mount: Mount,
  handshake: Handshake,
  faultOf = handshakeFault,
): MaybePromise<UpgradeDecision> {
  if (handshake.method !== "GET") return { status: 400 };
  if (!core.acceptsClients) return NOT_SERVING;

  return andThen(admitHandshake(mount, handshake), (decision) => {
    if (decision.kind === "refused") {
      const canUpgrade = faultOf(handshake) === undefined;
      return (canUpgrade ? toldRefusal(decision, handshake) : undefined) ?? decision.answer;
    }

    // The endpoint may have stopped, or its outbox refused it, while the application decided.
    if (!core.serving || core.outbox?.isRefused) return NOT_SERVING;

    const fault = faultOf(handshake);
    return fault === undefined ? decision : refuseHandshake(mount, fault);
  });
}

export class HttpRoutes {
  readonly #core: EndpointCore;
  readonly #hasApp: boolean;
  readonly #isOwner: boolean;

  /** `hasApp`: the application handles other requests. `isOwner`: no other code handles WebSocket handshakes. */
  constructor(core: EndpointCore, hasApp: boolean, isOwner: boolean) {
    this.#core = core;
    this.#hasApp = hasApp;
    this.#isOwner = isOwner;
  }

  /** Returns undefined if the request is not for the endpoint. Never rejects. */
  answer(call: PublicRequest): MaybePromise<HttpAnswer> | undefined {
    const { path } = call;
    if (path === "/health") return this.#health(call);
    if (path === "/ready") return this.#ready();

    const page = this.#core.pagesByPath.get(path);
    if (page !== undefined) return page;
    const api = this.#core.publicApi?.answer(call);
    if (api !== undefined) return api;

    for (const longPoll of this.#core.longPolls) {
      const pathParams = longPoll.mount.longpoll?.match(path);
      if (pathParams === undefined) continue;
      call.pathParams = pathParams;
      return longPoll.answer(call, call.body()).catch((cause: unknown) => {
        this.#core.logger.error("long poll crashed", { path: longPoll.mount.path, error: stackOf(cause) });
        return FAILED;
      });
    }

    const mount = findSocket(this.#core, call);
    if (mount !== undefined) {
      // No request without an upgrade is accepted.
      return decide(this.#core, mount, call, () => NOT_AN_UPGRADE) as MaybePromise<HttpAnswer>;
    }

    return this.#refuseUnknownPath(call);
  }

  /** Returns a 404 with the paths of all sockets for an unknown path, unless other code may handle it. */
  #refuseUnknownPath({ path, headers }: PublicRequest): HttpAnswer | undefined {
    const { mounts, logger } = this.#core;
    const isHandshake = isWebSocket(headers);
    const mount = mounts.find((one) => isBelow(path, one));

    // A client with `longPollFallbackMs` repeats these requests until its page is reloaded.
    const lacksLongPoll = path.endsWith("/longpoll") && mount !== undefined && mount.longpoll === undefined;
    if (lacksLongPoll) logger.warn("long poll is off", { path: mount.path, fix: LONG_POLL_FIX });

    const isBelowMount = mount !== undefined;
    const isRefused = isHandshake
      ? isBelowMount || this.#isOwner
      : isBelowMount && this.#isOwner && !this.#hasApp;
    if (!isRefused) return undefined;

    const reason = "no socket at this path";
    const asked = path.slice(0, PATH_LOG_LENGTH);
    if (isHandshake) logger.warn("handshake refused", { reason, asked, fix: SOCKET_FIX });
    return notFound(mounts, lacksLongPoll ? LONG_POLL_FIX : SOCKET_FIX);
  }

  /** Only local clients get details about the node. */
  #health({ peer, headers }: PublicRequest): HttpAnswer {
    const isLocal = /^(::ffff:)?127\.|^::1$/.test(peer.address);
    if (!isLocal || forwardingHeaders.some((name) => headers[name] !== undefined)) return plain(200, "ok");

    const { name, ready, state, counters, pubsub } = this.#core;
    const { connections, channels } = counters;
    return json(200, {
      node: name,
      ready,
      state,
      connections,
      channels,
      engine: pubsub.engine,
      engine_up: pubsub.healthy,
      nodes: pubsub.nodes(),
      pid: process.pid,
    });
  }

  #ready(): HttpAnswer {
    const { ready, readyLocally } = this.#core;
    const answer = ready ? plain(200, "ok") : plain(503, "not ready");
    const full = isFull(this.#core) && { [FULL_HEADER]: "yes" };
    return {
      ...answer,
      headers: { ...answer.headers, ...full, [SERVING_HEADER]: readyLocally ? "yes" : "no" },
    };
  }
}

function plain(status: number, text: string): HttpAnswer {
  const headers = { "content-type": "text/plain; charset=utf-8", "cache-control": "no-store" };
  return { status, headers, body: `${text}\n` };
}

function isBelow(path: string, mount: Mount): boolean {
  const depth = pathOf(mount.path).split("/").length;
  return compilePath(mount.path)(pathOf(path.split("/").slice(0, depth).join("/"))) !== undefined;
}

function notFound(mounts: readonly Mount[], fix: string): HttpAnswer {
  const sockets = mounts.flatMap(({ path, websocket, longpoll }) =>
    [websocket, longpoll].flatMap((transport) => (transport ? [pathOf(path + transport.path)] : [])),
  );
  return {
    status: 404,
    headers: { "content-type": "text/plain; charset=utf-8" },
    body: `Unknown path. Sockets: ${sockets.join(", ")}. Fix: ${fix}.\n`,
  };
}
