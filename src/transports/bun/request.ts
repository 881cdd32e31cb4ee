import { pathOf } from "../../shared/request-path.js";
import type { Handshake, PublicRequest } from "../../sockets/connect-request.js";
import type { BunListener } from "./api.js";

export type Peer = Handshake["peer"];

/** Minimum position of the path in `http://h/path`. */
const TARGET_AT = 8;

export class BunRequest implements PublicRequest {
  transport: Handshake["transport"] = "longpoll";
  pathParams: Handshake["pathParams"] = {};
  readonly request: Request;
  readonly method: string;
  readonly target: string;
  readonly path: string;
  readonly headers: Handshake["headers"];
  /** Read at once. Bun drops it with the request, and the application may need it later. */
  readonly peer: Peer;
  readonly secure = false;
  readonly gone: AbortSignal;
  readonly #listener: BunListener;

  /** `clients`: the addresses of forwarded clients, by the port of their connection. */
  constructor(request: Request, listener: BunListener, clients: ReadonlyMap<number, Peer>) {
    const { url, method, signal } = request;
    const peer = listener.requestIP(request) ?? { address: "", port: 0 };
    this.request = request;
    this.method = method;
    this.target = targetOf(url);
    this.path = pathOf(this.target);
    this.headers = headersOf(request);
    this.peer = clients.get(peer.port) ?? peer;
    this.gone = signal;
    this.#listener = listener;
    // A client that sends a body slowly must not keep its connection.
    if (method === "GET") this.mayWait();
  }

  /** Bun joins the values of a repeated header with ", ", which no host contains. */
  get hasOneHost(): boolean {
    const { host } = this.headers;
    return host !== undefined && !host.includes(", ");
  }

  /** Turns off the idle timeout until the response is sent. */
  mayWait(): void {
    this.#listener.timeout(this.request, 0);
  }

  async *body(): AsyncIterable<Uint8Array> {
    yield* this.request.body ?? [];
  }
}

/** The path and the query. Without a Host header, as in the health checks of HAProxy, the URL has nothing else. */
function targetOf(url: string): string {
  return url.startsWith("/") ? url : url.slice(url.indexOf("/", TARGET_AT));
}

/** Returns all headers with lower-case names. `toJSON` is faster than `fromEntries`. */
function headersOf({ headers }: Request): Handshake["headers"] {
  return (headers as Headers & { toJSON(): Record<string, string> }).toJSON(); // Bun's own addition.
}
