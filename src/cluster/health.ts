import type { Address } from "./network.js";

/**
 * The header of the answer to `GET /ready`: `yes` if the node accepts clients. A node without a connection to the other
 * nodes is not ready, but says `yes`.
 */
export const SERVING_HEADER = "x-simurgh-serving";

/**
 * The answer to `GET /ready` has this header while the node is at `socketsPerNodeMax`. The status does not change, because a platform
 * may restart a node that is not ready, and stops sending it polls.
 */
export const FULL_HEADER = "x-simurgh-full";

/** The header in which a health port reports how many milliseconds the event loop has been blocked. */
export const LOOP_SILENT_HEADER = "x-simurgh-loop-silent-ms";

/** Answers health checks outside of the event loop. A busy process answers; an exited or frozen one does not. */
export interface HealthPort {
  /** The port that answers health checks of this node. */
  readonly port: number;
  /**
   * Asks the health port at `address` how many milliseconds the event loop of its node has been blocked. Undefined:
   * no answer within `timeoutMs`. Never rejects.
   */
  ask(address: Address, timeoutMs: number): Promise<number | undefined>;
}

/** A request to the health port that the event loop answers. */
export interface RelayedRequest {
  readonly method: string;
  /** Path and query as sent. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Uint8Array;
}
