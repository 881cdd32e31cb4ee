import { WebSocket } from "ws";
import { LARGE_FROM_LENGTH } from "../../shared/pacer.js";
import { NO_STATUS, type NodeSink } from "./node-sink.js";
import { serverSideArguments, type WsOptions } from "./ws-internals.js";

/** The size of one portion, and roughly how long it takes to read, unmask and decode. */
const PORTION = { bytes: 1_000_000, ms: 2 };

/** A connection that `ws` reads. It handles its events itself, because listeners would use more memory. */
export class SessionSocket extends WebSocket {
  readonly #sink: NodeSink;
  /** Both the session and the pacer can pause the connection. */
  #pauses = 0;
  /** What is left of the portion that the pacer has granted. */
  #portionBytes = 0;

  constructor(sink: NodeSink, options: WsOptions) {
    super(...serverSideArguments(options));
    this.#sink = sink;
  }

  /** Call it after `ws` has handled a chunk. */
  countReceived(bytes: number): void {
    this.#sink.transport.mount.guards.buffers.addAndEnforce(bytes);
    if (bytes < LARGE_FROM_LENGTH) return;

    this.#portionBytes -= bytes;
    if (this.#portionBytes < 0) this.#awaitPortion();
  }

  /** Without this pause, Node would read up to 2 MB from each connection in one turn. */
  #awaitPortion(): void {
    this.#portionBytes += PORTION.bytes;
    this.pause();
    void this.#sink.transport.mount.pacer.reserve(PORTION.ms).then(() => this.resume());
  }

  override pause(): void {
    this.#pauses++;
    super.pause();
  }

  override resume(): void {
    this.#pauses = Math.max(this.#pauses - 1, 0);
    if (this.#pauses === 0) super.resume();
  }

  /**
   * `ws` also calls this for the client's close frame and for protocol errors. The session ends now, because nothing
   * may follow a close frame.
   */
  override close(code?: number, given?: string | Buffer): void {
    // With the code of a client, `ws` always passes its reason.
    const fault = given === undefined ? FAULTS.get(code) : undefined;
    const reason = given ?? fault;
    super.close(code, reason);
    this.#sink.end(code ?? NO_STATUS, String(reason ?? ""), fault === undefined ? "client" : "server");
  }

  override emit(event: string | symbol, ...[first, second]: unknown[]): boolean {
    switch (event) {
      case "message":
        if (Buffer.isBuffer(first)) this.#sink.messageReceived(first, second === true);
        break;
      case "ping":
      case "pong":
        if (!Buffer.isBuffer(first)) break;
        this.#sink.controlReceived(first.length);
        if (event === "pong") this.#sink.pongReceived(first);
        break;
      case "close":
        this.#sink.end(Number(first), String(second));
        break;
      case "error":
        if (first instanceof Error) this.#fail(first);
        break;
    }
    return true;
  }

  #fail({ code, message }: Error & { readonly code?: string }): void {
    const { path, logger, guards } = this.#sink.transport.mount;
    const limit = LIMITS.get(code);
    if (limit === undefined) logger.warn("protocol fault", { path, fault: message });
    else guards.reports.exceeded(limit, { path });

    // Otherwise `ws` has sent a close code, and `close` follows.
    if (this.readyState === this.OPEN) this.terminate();
  }
}

/** The reasons for close codes that `ws` sends. */
const FAULTS: ReadonlyMap<number | undefined, string> = new Map([
  [1002, "frame breaks RFC 6455"],
  [1007, "text is not UTF-8, or compressed data is invalid"],
  [1008, "message has too many fragments"],
  [1009, "message is larger than frameBytesMax of the server"],
]);

/** The limits behind errors of `ws`. Other errors are invalid frames. */
const LIMITS: ReadonlyMap<unknown, string> = new Map([
  ["WS_ERR_UNSUPPORTED_MESSAGE_LENGTH", "frameBytesMax"],
  ["WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH", "frameBytesMax"],
  ["WS_ERR_TOO_MANY_BUFFERED_PARTS", "fragments"],
]);
