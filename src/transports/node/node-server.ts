import { once } from "node:events";
import type { RequestListener, Server } from "node:http";
import { type AddressInfo, Server as NetServer, type Socket } from "node:net";
import type { EndpointCore } from "../../endpoint/endpoint.js";
import { bindFailed } from "../../shared/errors.js";
import { createServer } from "../../system/node-http.js";
import { type CloseSignals, type HttpServer, KEEP_ALIVE_TIMEOUT_MS } from "../http-server.js";
import { afterQuietTurn } from "../quiet-turn.js";
import { AcceptBacklog } from "./accept-backlog.js";
import { ExtraListeners } from "./extra-listeners.js";
import { NodeHttp } from "./node-http.js";

/** Maximum number of connections that wait to be accepted. The system may have a lower limit. */
const LISTEN_BACKLOG = 65_535;

export class NodeServer implements HttpServer {
  readonly #server: Server;
  readonly #core: EndpointCore;
  readonly #http: NodeHttp;
  readonly #backlog: AcceptBacklog;
  readonly #extraListeners: ExtraListeners;
  readonly #connectionsMax: number;
  /** Connections that another process or an extra listener has accepted. Node's server does not count these. */
  readonly #takenOver = new Set<Socket>();

  /** `connectionsMax` depends on the limit of open files. */
  constructor(core: EndpointCore, app: RequestListener | undefined, connectionsMax: number) {
    this.#core = core;
    this.#connectionsMax = connectionsMax;

    const { headersTimeoutMs, requestTimeoutMs, headerBytesMax } = core.guards.limits;
    this.#server = createServer({
      headersTimeout: headersTimeoutMs,
      requestTimeout: requestTimeoutMs,
      maxHeaderSize: headerBytesMax,
      // Health checks of some load balancers have no Host header. `NodeHttp` refuses other requests without one.
      requireHostHeader: false,
      keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
    });

    this.#server.maxConnections = connectionsMax;
    const fix = "raise the limit on open files (ulimit -n); up to 256 of them are reserved";
    this.#server.on("drop", () => {
      core.guards.reports.exceeded("open files", { connectionsMax, fix });
    });

    const adopt = (client: Socket): void => this.#adopt(client);
    this.#extraListeners = new ExtraListeners(this.#server, LISTEN_BACKLOG, adopt, core.logger);
    this.#backlog = new AcceptBacklog(core.logger, () => this.#extraListeners.keepOpen());
    this.#http = new NodeHttp(this.#server, core, app, this.#backlog);
  }

  async listen(port: number, host: string | undefined): Promise<number> {
    const server = this.#server;
    server.listen({ port, host, backlog: LISTEN_BACKLOG });
    await once(server, "listening").catch((cause: unknown) => {
      throw bindFailed(port, host, cause);
    });

    // For example, a connection that could not be accepted because of low memory.
    server.on("error", ({ message }) => this.#core.logger.error("server failed", { error: message }));
    // The address of a TCP server is an AddressInfo.
    return (server.address() as AddressInfo).port;
  }

  takeOver(client: Socket): void {
    this.#backlog.expectBalancer();
    this.#adopt(client);
  }

  #adopt(client: Socket): void {
    const server = this.#server;
    this.#takenOver.add(client);
    client.once("close", () => {
      this.#takenOver.delete(client);
      this.#shareLimit();
    });
    this.#shareLimit();

    server.getConnections((_error, accepted) => {
      if (accepted + this.#takenOver.size <= this.#connectionsMax) return;
      this.#takenOver.delete(client);
      client.destroy();
      server.emit("drop");
    });

    // As for the connections that the server accepts.
    client.allowHalfOpen = true;
    client.setNoDelay(true);
    server.emit("connection", client);
  }

  /** Node's server may accept what the other connections leave. For Node 20, a limit of 0 is none. */
  #shareLimit(): void {
    this.#server.maxConnections = Math.max(1, this.#connectionsMax - this.#takenOver.size);
  }

  async close(signals: CloseSignals): Promise<void> {
    const server = this.#server;

    signals.cut.addEventListener("abort", () => {
      server.closeAllConnections();
      for (const client of this.#takenOver) client.destroy();
    });

    // Node accepts one connection in each turn, so even a short turn can leave others in the queue.
    await afterQuietTurn(
      () => this.#closeNow(signals),
      signals.hurry,
      () => this.#backlog.acceptedTotal,
    );
  }

  async #closeNow({ hurry, findSending }: CloseSignals): Promise<void> {
    const server = this.#server;
    // The HTTP server's own `close` ends the idle connections first, and new ones would queue up meanwhile.
    NetServer.prototype.close.call(server);
    this.#extraListeners.close();
    this.#http.stop(hurry.aborted);

    // For Node, a connection is idle as soon as its response has ended, even if most of it is still to be sent.
    for (let client = findSending(); client !== undefined; client = findSending()) await whenClosed(client);

    const closed = [...this.#takenOver].map(whenClosed);
    closed.push(new Promise((resolve) => server.close(() => resolve())));
    server.closeIdleConnections();

    await Promise.all(closed);
  }
}

function whenClosed(client: Socket): Promise<void> {
  return new Promise((resolve) => client.once("close", () => resolve()));
}
