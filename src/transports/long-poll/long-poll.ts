import { isUtf8 } from "node:buffer";
import { POLL_ACCEPT } from "../../channels/protocol/extensions.js";
import { webSocketDefaults } from "../../options/option-groups.js";
import { type HttpAnswer, json } from "../../shared/http-answer.js";
import { originPasses } from "../../sockets/check-origin.js";
import { admitHandshake, countRefusal, refuseIfFull } from "../../sockets/connect.js";
import { type AcceptedConnect, type RefusedConnect, toldReason } from "../../sockets/connect-decision.js";
import { type Handshake, header } from "../../sockets/connect-request.js";
import type { Mount } from "../../sockets/mount.js";
import { ENDED, HANDLED, NO_SESSION } from "./poll-answer.js";
import type { PollRouter } from "./poll-router.js";
import { PollSession } from "./poll-session.js";
import { type PostBody, readBody, splitBody } from "./post-body.js";
import { SessionTokens, type TokenSigner } from "./session-tokens.js";

export interface LongPollParts {
  readonly router: PollRouter;
  readonly signerFor: (purpose: string) => TokenSigner;
  /** Whether the node answers polls. */
  readonly isServing: () => boolean;
  /** Whether it also opens new sessions. */
  readonly acceptsClients: () => boolean;
}

/** Maximum size of a body, as in Plug, unless `frameBytesMax` allows a larger message. */
const BODY_BYTES_MAX = 8_000_000;

/** Pages of other origins may read the response, because the origin is checked first. */
const OPEN_TO_ALL = { "access-control-allow-origin": "*" };

const BAD_REQUEST: HttpAnswer = { status: 400, headers: OPEN_TO_ALL };
const NOT_UTF8 = reply({ status: 400, message: "the body is not valid UTF-8" }, 400);
const FORBIDDEN = reply({ status: 403 });
const POSTED_TO_NO_SESSION = reply({ status: 410 });

/** Clients connect again after a 500 in the body. The HTTP status is for proxies and people. */
const UNAVAILABLE = reply({ status: 500 }, 503);

/**
 * For a poll whose session has ended. After a 410 with a new session, which Phoenix sends, older versions of phoenix.js continue without
 * joining their channels again. After a 500 all clients reconnect and join. They need a new connection, or the load balancer could not
 * send them to another node.
 */
function reconnect(code?: number): HttpAnswer {
  return reply({ status: 500, code }, 200, { connection: "close" });
}

/** The long-poll transport of a mount. As in Phoenix, the HTTP status is usually 200 and the body has the real status. */
export class LongPoll {
  readonly mount: Mount;
  readonly #settings: NonNullable<Mount["longpoll"]>;
  readonly #parts: LongPollParts;
  readonly #tokens: SessionTokens;
  /** How long a request waits for the node of its session. */
  readonly #forwardTimeoutMs: number;

  constructor(mount: Mount, settings: NonNullable<Mount["longpoll"]>, parts: LongPollParts) {
    this.mount = mount;
    this.#settings = settings;
    this.#parts = parts;
    this.#forwardTimeoutMs = settings.windowMs + settings.pubsubTimeoutMs;

    // Tokens are valid for one mount only, because mounts may have different rules.
    const signer = parts.signerFor(`simurgh long poll ${mount.path}`);
    this.#tokens = new SessionTokens(signer, settings.tokenMaxAgeS);
  }

  /** Rejects if `checkOrigin` throws or the PubSub engine refuses a topic. */
  async answer(request: Handshake, body: AsyncIterable<Uint8Array>): Promise<HttpAnswer> {
    if (!originPasses(this.mount, request)) return FORBIDDEN;

    switch (request.method) {
      case "OPTIONS":
        return preflight(request);
      case "GET":
        return this.#parts.isServing() ? this.#poll(request) : UNAVAILABLE;
      case "POST":
        return this.#post(request, body);
      default:
        return BAD_REQUEST;
    }
  }

  /** Waits for messages, or opens a session. */
  async #poll(request: Handshake): Promise<HttpAnswer> {
    const token = this.#tokens.read(request);
    if (token === undefined) return this.#connect(request);

    const answer = await this.#parts.router.poll(token, request.gone, this.#forwardTimeoutMs);
    const { status, messages = [], number, code } = answer;

    if (status === ENDED.status) return reconnect(code);
    if (status === NO_SESSION.status) {
      // A client that has received nothing has not joined a channel, so it can continue in a new session.
      return token.received === undefined ? this.#connect(request) : reconnect();
    }
    return reply({ status, token: this.#tokens.next(token, number), messages });
  }

  async #connect(request: Handshake): Promise<HttpAnswer> {
    if (!this.#parts.acceptsClients()) return UNAVAILABLE;

    const decision = await admitHandshake(this.mount, request);
    if (decision.kind === "refused") return refusalOf(decision, toldReason(decision, request));

    const full = refuseIfFull(this.mount, "longpoll");
    if (full !== undefined) return refusalOf(full);

    const isOwnClient = header(request, "accept") === POLL_ACCEPT;
    const session = this.#openSession(decision, request.gone, isOwnClient || this.#settings.binary);
    if (session === undefined) {
      countRefusal(this.mount, "longpoll", "overloaded");
      return UNAVAILABLE;
    }

    // In the protocol of Phoenix, a 410 with a token begins a session.
    const token = this.#tokens.first({ node: this.mount.pubsub.nodeName, session });
    return reply({ status: 410, token, messages: [], ...(isOwnClient && { numbered: true }) });
  }

  /** Returns the id of the new session, or undefined if the node cannot take it. */
  #openSession(accepted: AcceptedConnect, clientGone: AbortSignal, binary: boolean): string | undefined {
    const { path, guards } = this.mount;
    const { router, isServing } = this.#parts;
    const { sessionsMax, windowMs } = this.#settings;

    if (router.sessions.size >= sessionsMax) {
      guards.reports.exceeded("longpoll.sessionsMax", { path });
      return undefined;
    }

    // During `connect` the endpoint may have stopped, or the client disconnected.
    if (!isServing() || clientGone.aborted) return undefined;

    const id = router.createId();
    const session = new PollSession(this.mount, accepted, { windowMs, binary }, (lastAnswer) =>
      router.sessionEnded(id, lastAnswer),
    );
    // The new session may have exceeded a limit.
    if (session.ended) return undefined;

    router.sessions.set(id, session);
    // A client that disconnects now never receives the token.
    clientGone.addEventListener("abort", () => session.end("client", "left during the handshake"), {
      once: true,
    });
    return id;
  }

  async #post(request: Handshake, body: AsyncIterable<Uint8Array>): Promise<HttpAnswer> {
    const token = this.#tokens.read(request);
    if (token === undefined) return POSTED_TO_NO_SESSION;

    const posted = await this.#readMessages(request, body);
    if (!("messages" in posted)) return posted;
    const { messages, fault } = posted;

    // The messages before a faulty one are handled.
    const { status, code } = await this.#parts.router.post(token, messages, this.#forwardTimeoutMs);
    if (status === NO_SESSION.status) return POSTED_TO_NO_SESSION;
    if (status === HANDLED.status && fault !== undefined) return BAD_REQUEST;
    return reply({ status, code });
  }

  /** A method of its own, so that the body is freed while its messages wait. */
  async #readMessages(request: Handshake, body: AsyncIterable<Uint8Array>): Promise<PostBody | HttpAnswer> {
    const { path, websocket, guards } = this.mount;
    const { frameBytesMax } = websocket ?? webSocketDefaults;
    const base64BytesMax = 4 * Math.ceil(frameBytesMax / 3);

    const bytes = await readBody(body, Math.max(BODY_BYTES_MAX, base64BytesMax));
    if (bytes === undefined) return BAD_REQUEST;
    if (!isUtf8(bytes)) return NOT_UTF8;

    const posted = splitBody(header(request, "content-type"), bytes.toString(), frameBytesMax);
    if (posted.fault === "frameBytesMax") guards.reports.exceeded(posted.fault, { path });
    return posted;
  }
}

function refusalOf({ answer: { status, headers }, token }: RefusedConnect, refused?: string): HttpAnswer {
  // After a 403 in the body clients give up, so a temporary refusal has a 500 there.
  const isTemporary = status >= 500 || status === 429;
  if (isTemporary) return reply({ status: 500, refused }, status, headers);

  // The status and the headers say what is wrong with the user's token.
  if (token !== undefined) return reply({ status: 403, refused }, status, headers);
  return reply({ status: 403, refused });
}

function reply(body: object, status = 200, headers: HttpAnswer["headers"] = {}): HttpAnswer {
  return json(status, body, { ...headers, ...OPEN_TO_ALL });
}

function preflight(request: Handshake): HttpAnswer {
  const headers = {
    ...OPEN_TO_ALL,
    "access-control-allow-headers": header(request, "access-control-request-headers") ?? "",
    "access-control-allow-methods": "get, post, options",
    "access-control-max-age": "3600",
  };
  return { status: 200, headers };
}
