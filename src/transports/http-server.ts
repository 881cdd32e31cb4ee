import type { Socket } from "node:net";
import type { TakeOverHandle } from "../system/tcp-handles.js";

export interface CloseSignals {
  /** Until then, the server takes its time, so that the requests that are on their way still arrive. */
  readonly hurry: AbortSignal;
  /** Ends the remaining connections. */
  readonly cut: AbortSignal;
  /** A connection on which the application has ended its response, but whose client has not read all of it yet. */
  findSending(): Socket | undefined;
}

export interface HttpServer {
  /** Set by servers that buffer the application's responses. It includes those that have ended but are still being sent. */
  readonly pendingRequests?: number;
  /** Resolves with the port. Rejects with `endpoint_bind_failed`. */
  listen(port: number, host: string | undefined): Promise<number>;
  /** Takes over a connection that another process has accepted. */
  takeOver(client: Socket): void;
  /** The same for a connection without a stream, which costs less. Set once the server listens, if it can use handles. */
  readonly takeOverHandle?: TakeOverHandle | undefined;
  /** Stops listening. Resolves when all connections have ended. */
  close(signals: CloseSignals): Promise<void>;
}

/** The least time that requests have after the server has stopped listening. */
export const STOP_TIMEOUT_MS = 6_000;
/** How long a refused WebSocket stays open if its client does not respond. */
export const REFUSAL_WAIT_MS = 1_000;
/**
 * Longer than the idle timeouts of load balancers, so that these close the connection. Otherwise some requests would get a 502. Traefik
 * has 90 s, Caddy 120 s, and Google Cloud 600 s.
 */
export const KEEP_ALIVE_TIMEOUT_MS = 620_000;
