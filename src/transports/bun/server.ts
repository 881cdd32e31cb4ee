import cluster from "node:cluster";
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";
import type { EndpointCore } from "../../endpoint/endpoint.js";
import { bindFailed } from "../../shared/errors.js";
import type { HttpAnswer } from "../../shared/http-answer.js";
import { andThen, type MaybePromise } from "../../shared/result.js";
import { openSession, refuseIfFull } from "../../sockets/connect.js";
import type { Mount } from "../../sockets/mount.js";
import { forward } from "../forward.js";
import { guardListener } from "../http-responses.js";
import {
  decide,
  FAILED,
  findSocket,
  HttpRoutes,
  NODE_HEADER,
  NOT_ONE_HOST,
  refuseHandshake,
} from "../http-routes.js";
import { type CloseSignals, type HttpServer, KEEP_ALIVE_TIMEOUT_MS } from "../http-server.js";
import { afterQuietTurn } from "../quiet-turn.js";
import { type BunApi, type BunListener, BunResponse, type BunSocket, type ServeOptions } from "./api.js";
import { AppServer } from "./app-server.js";
import { RefusedSockets } from "./refused-sockets.js";
import { BunRequest, type Peer } from "./request.js";
import { BunSink } from "./sink.js";

/** Bun accepts no more. */
const IDLE_TIMEOUT_S_MAX = 255;
const STOP_CHECK_MS = 20;
const NOT_FOUND: HttpAnswer = { status: 404 };

export class BunServer implements HttpServer {
  readonly #bun: BunApi;
  readonly #core: EndpointCore;
  readonly #routes: HttpRoutes;
  readonly #app: AppServer | undefined;
  readonly #refused: RefusedSockets;
  #listener: BunListener | undefined = undefined;
  #host = "localhost";
  /** The addresses of the clients that another process has accepted, by the port of the forwarded connection. */
  readonly #clients = new Map<number, Peer>();

  constructor(bun: BunApi, core: EndpointCore, app: RequestListener | undefined) {
    this.#bun = bun;
    this.#core = core;
    this.#routes = new HttpRoutes(core, app !== undefined, true);
    this.#refused = new RefusedSockets(core);
    this.#app = app === undefined ? undefined : new AppServer(guardListener(app, core));
  }

  get pendingRequests(): number {
    return this.#listener?.pendingRequests ?? 0;
  }

  async listen(port: number, host: string | undefined): Promise<number> {
    this.#host = host ?? this.#host;
    try {
      await this.#app?.listen();
      this.#listener = this.#bun.serve(this.#options(port, host));
      return this.#listener.port;
    } catch (cause) {
      throw bindFailed(port, host, cause);
    }
  }

  takeOver(client: Socket): void {
    const { remoteAddress: address = "", remotePort: port = 0 } = client;
    const forwarded = forward(client, { host: this.#host, port: this.#listener?.port ?? 0 });
    forwarded.on("connect", () => {
      const { localPort = 0 } = forwarded;
      this.#clients.set(localPort, { address, port });
      forwarded.on("close", () => this.#clients.delete(localPort));
    });
  }

  #options(port: number, host: string | undefined): ServeOptions {
    const settings = this.#core.mounts.flatMap(({ websocket }) => websocket ?? []);
    return {
      port,
      ...(host !== undefined && { hostname: host }),
      idleTimeout: Math.min(KEEP_ALIVE_TIMEOUT_MS / 1_000, IDLE_TIMEOUT_S_MAX),
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      development: false,
      // Without `development`, Bun would let any program share the port.
      reusePort: cluster.isWorker,
      fetch: (request, listener) => this.#answer(new BunRequest(request, listener, this.#clients), listener),
      error: (cause) => {
        this.#core.logger.error("request crashed", { error: String(cause) });
        return this.#respond(FAILED);
      },
      websocket: {
        maxPayloadLength: Math.max(1, ...settings.map(({ frameBytesMax }) => frameBytesMax)),
        perMessageDeflate: settings.some(({ compress }) => compress),
        // The sessions handle slow and idle clients.
        backpressureLimit: 0,
        idleTimeout: 0,
        sendPings: false,
        ...socketEvents,
      },
    };
  }

  async close({ hurry, cut }: CloseSignals): Promise<void> {
    cut.addEventListener("abort", () => void this.#listener?.stop(true));
    await afterQuietTurn(() => this.#closeNow(), hurry);
  }

  async #closeNow(): Promise<void> {
    const listener = this.#listener;
    const stopped = listener?.stop();
    // Bun also waits for connections that have sent nothing, which browsers open in advance.
    const check = setInterval(() => {
      if (listener?.pendingRequests === 0 && listener.pendingWebSockets === 0) void listener.stop(true);
    }, STOP_CHECK_MS);

    this.#refused.stop();
    await stopped;
    clearInterval(check);
    this.#app?.close();
  }

  #answer(call: BunRequest, listener: BunListener): MaybePromise<Response | undefined> {
    const mount = call.headers.upgrade === undefined ? undefined : findSocket(this.#core, call);
    if (mount !== undefined) return this.#connect(mount, call, listener);

    const answer = this.#routes.answer(call);
    if (answer === undefined) return this.#answerByApp(call);
    // Polls must not keep a stopping server alive.
    return andThen(answer, (settled) =>
      this.#core.state === "ready" ? this.#respond(settled) : this.#refuse(settled),
    );
  }

  async #answerByApp(call: BunRequest): Promise<Response> {
    if (this.#app === undefined) return this.#respond(NOT_FOUND);

    call.mayWait();
    const response = await this.#app.answer(call);
    response.headers.set(NODE_HEADER, this.#core.name);
    // A proxy must not reuse a connection that this node is about to close.
    if (this.#core.state !== "ready") response.headers.set("connection", "close");
    return response;
  }

  /** Resolves with undefined if the request became a WebSocket. */
  async #connect(mount: Mount, call: BunRequest, listener: BunListener): Promise<Response | undefined> {
    if (!call.hasOneHost) return this.#refuse(refuseHandshake(mount, NOT_ONE_HOST));

    const decision = await decide(this.#core, mount, call);
    if ("status" in decision) return this.#refuse(decision);

    const full = decision.kind === "accepted" ? refuseIfFull(mount, "websocket") : undefined;
    if (full !== undefined) return this.#refuse(full.answer);

    const data = new BunSink(mount, (sink) => {
      if (decision.kind === "accepted") return openSession(mount, decision, sink);
      return this.#refused.tell(sink, decision.reason);
    });
    // If the header were missing, Bun would select the client's first subprotocol.
    const headers = { [NODE_HEADER]: this.#core.name, "sec-websocket-protocol": decision.subprotocol ?? "" };
    if (listener.upgrade(call.request, { headers, data })) return undefined;

    return this.#refuse(refuseHandshake(mount, "Invalid Sec-WebSocket-Key header"));
  }

  #refuse(answer: HttpAnswer): Response {
    return this.#respond({ ...answer, headers: { ...answer.headers, connection: "close" } });
  }

  #respond({ status, headers, body }: HttpAnswer): Response {
    try {
      const response = new BunResponse(body ?? null, { status, headers: { ...headers } });
      response.headers.set(NODE_HEADER, this.#core.name);
      return response;
    } catch (cause) {
      // The application's error handler returned an invalid response.
      this.#core.logger.error("answer cannot be written", { error: String(cause) });
      return new BunResponse(null, { status: FAILED.status, headers: { [NODE_HEADER]: this.#core.name } });
    }
  }
}

function sinkOf({ data }: BunSocket): BunSink {
  return data as BunSink; // What `upgrade` was given.
}

const socketEvents = {
  open: (socket: BunSocket): void => sinkOf(socket).opened(socket),
  message: (socket: BunSocket, message: string | Buffer): void => sinkOf(socket).received(message),
  drain: (socket: BunSocket): void => sinkOf(socket).drained(),
  close: (socket: BunSocket, code: number, reason: string): void => sinkOf(socket).closed(code, reason),
  ping: (socket: BunSocket, bytes: Buffer): void => sinkOf(socket).pingReceived(bytes.length),
  pong: (socket: BunSocket, bytes: Buffer): void => sinkOf(socket).pongReceived(bytes),
};
