import { REFUSED_CODE } from "../channels/protocol/extensions.js";
import type { Session } from "../channels/session.js";
import type { SocketLike } from "../client/transport.js";
import { plainMessageOf } from "../shared/errors.js";
import { openSession, refuseIfFull } from "../sockets/connect.js";
import { toldReason } from "../sockets/connect-decision.js";
import { turn } from "./connection.js";
import { shakeHands } from "./handshake.js";
import { LocalSink } from "./local-sink.js";
import { TestedEndpoint } from "./tested-endpoint.js";

/** Options of `webSocketTo`. */
export interface WebSocketOptions {
  /** Headers of the handshake, such as `cookie`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * A `WebSocket` class with which `simurgh/client` reaches an endpoint in the same process, without a port. Pass it as `transport`, or
 * make it the global one. The host of the address is ignored.
 *
 * @example
 * ```ts
 * import { connect } from "simurgh/client";
 * import { webSocketTo } from "simurgh/testing";
 *
 * const client = connect("ws://localhost/socket", { transport: webSocketTo(endpoint) });
 * ```
 */
export function webSocketTo(
  endpoint: { stop(): Promise<void> },
  options: WebSocketOptions = {},
): new (
  url: string,
  protocols?: string[],
) => object {
  const tested = TestedEndpoint.of(endpoint, "webSocketTo");

  return class extends LocalWebSocket {
    constructor(url: string, protocols: string[] = []) {
      super(tested, url, protocols, options);
    }
  };
}

/** As on a network, each message arrives in a later turn. */
class LocalWebSocket implements SocketLike {
  binaryType = "arraybuffer";
  onopen: SocketLike["onopen"] = null;
  onmessage: SocketLike["onmessage"] = null;
  onerror: SocketLike["onerror"] = null;
  onclose: SocketLike["onclose"] = null;
  readonly #endpoint: TestedEndpoint;
  /** Undefined: the connection has failed. */
  readonly #session: Promise<Session | undefined>;

  constructor(endpoint: TestedEndpoint, url: string, protocols: string[], options: WebSocketOptions) {
    this.#endpoint = endpoint;
    this.#session = this.#open(url, protocols, options).catch((cause: unknown) => {
      // The client would tell it only after seconds, when the test has timed out.
      console.error("simurgh: webSocketTo cannot connect:", cause);
      this.onerror?.({ message: plainMessageOf(cause) });
      return undefined;
    });
  }

  send(data: string | Uint8Array): void {
    void this.#later((session) => (typeof data === "string" ? session.onText(data) : session.onBinary(data)));
  }

  close(): void {
    void this.#later((session) => session.onClose());
  }

  async #later(step: (session: Session) => void): Promise<void> {
    const session = await this.#session;
    await turn();
    if (session === undefined || session.ended) return;

    this.#endpoint.time.wake();
    step(session);
  }

  async #open(url: string, protocols: string[], { headers }: WebSocketOptions): Promise<Session | undefined> {
    const { pathname, search } = new URL(url, "ws://localhost");
    const request = {
      path: pathname.replace(/\/websocket$/, ""),
      query: search.slice(1),
      protocols,
      headers,
    };
    const { mount, handshake, decision } = await shakeHands(this.#endpoint, request);

    if (decision.kind === "refused") {
      const reason = toldReason(decision, handshake);
      if (reason === undefined) throw decision.cause ?? new Error(`status ${decision.answer.status}`);

      this.onclose?.({ code: REFUSED_CODE, reason });
      return undefined;
    }

    const full = refuseIfFull(mount, "websocket");
    if (full !== undefined) throw new Error(`status ${full.answer.status}`);

    const sink = new LocalSink(mount, {
      received: (data) => void turn().then(() => this.onmessage?.({ data })),
      closed: (code, reason) => void turn().then(() => this.onclose?.({ code, reason })),
    });
    const session = openSession(mount, decision, sink);

    this.onopen?.();
    return session;
  }
}
