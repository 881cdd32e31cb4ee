/** The part of Bun's API that is used here. Bun's own types would change the global types of the whole project. */
export interface BunApi {
  serve(options: ServeOptions): BunListener;
}

export interface ServeOptions {
  readonly port: number;
  readonly hostname?: string;
  /** Seconds without data until an HTTP connection is closed. */
  readonly idleTimeout: number;
  readonly maxRequestBodySize: number;
  readonly development: false;
  readonly reusePort: boolean;
  /** Returns undefined if the request became a WebSocket. */
  fetch(request: Request, server: BunListener): Response | undefined | Promise<Response | undefined>;
  error(error: unknown): Response;
  readonly websocket: {
    readonly maxPayloadLength: number;
    readonly backpressureLimit: number;
    readonly idleTimeout: number;
    readonly sendPings: boolean;
    readonly perMessageDeflate: boolean;
    open(socket: BunSocket): void;
    message(socket: BunSocket, message: string | Buffer): void;
    drain(socket: BunSocket): void;
    close(socket: BunSocket, code: number, reason: string): void;
    ping(socket: BunSocket, bytes: Buffer): void;
    pong(socket: BunSocket, bytes: Buffer): void;
  };
}

export interface BunListener {
  readonly port: number;
  /** Requests whose response is not sent completely. */
  readonly pendingRequests: number;
  readonly pendingWebSockets: number;
  /** Calls `open` before it returns. Returns false if the request cannot be upgraded or the client disconnected. */
  upgrade(
    request: Request,
    options: { readonly headers: Record<string, string>; readonly data: unknown },
  ): boolean;
  requestIP(request: Request): { readonly address: string; readonly port: number } | null;
  /** Sets the idle timeout of the request's connection in seconds. 0: no timeout. */
  timeout(request: Request, seconds: number): void;
  /** Stops listening. Resolves when all connections have ended. With `true` it closes them. */
  stop(closeActiveConnections?: boolean): Promise<void>;
}

/** A WebSocket. After it is closed, calls have no effect. */
export interface BunSocket {
  readonly data: unknown;
  /** Returns -1 if the message was queued (`drain` follows), or 0 if the socket is closed. */
  send(message: string | Uint8Array, compress?: boolean): number;
  /** Sends all messages of the callback in one write. */
  cork(callback: (socket: BunSocket) => void): void;
  getBufferedAmount(): number;
  ping(data?: Uint8Array): void;
  close(code: number, reason: string): void;
  terminate(): void;
}

/** Returns undefined on other runtimes. */
export function bunApi(): BunApi | undefined {
  // Under Bun this global has at least these members.
  return (globalThis as { readonly Bun?: BunApi }).Bun;
}

/** Bun accepts only this class. `@hono/node-server` replaces the global one. Undefined on other runtimes. */
export const BunResponse = (bunApi() && Response) as typeof Response;
