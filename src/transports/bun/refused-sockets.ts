import { REFUSED_CODE } from "../../channels/protocol/extensions.js";
import type { Sink, SinkHandler } from "../../channels/transport.js";
import type { EndpointCore } from "../../endpoint/endpoint.js";
import { REFUSAL_WAIT_MS } from "../http-server.js";

/** How long the joins that follow a client's first message have to arrive. */
export const JOINS_WAIT_MS = 100;

/**
 * The refused WebSockets whose close frame is not sent yet. Bun always ends the connection together with that frame, and a proxy may
 * drop the frame if the handshake is still in progress or the client is still sending. `simurgh/client` sends a heartbeat and its joins
 * as soon as the WebSocket opens, so the frame follows those.
 */
export class RefusedSockets {
  readonly #core: Pick<EndpointCore, "guards" | "serving">;
  /** For each socket, the function that closes it. */
  readonly #waiting = new Set<() => void>();

  constructor(core: Pick<EndpointCore, "guards" | "serving">) {
    this.#core = core;
  }

  /** Returns undefined if it has closed the socket at once. */
  tell(sink: Pick<Sink, "close">, reason: string): SinkHandler | undefined {
    const close = (): void => sink.close(REFUSED_CODE, reason);

    const { guards, serving } = this.#core;
    const isFull = this.#waiting.size >= guards.limits.halfOpenMax;
    if (isFull) guards.reports.exceeded("halfOpenMax");
    if (isFull || !serving) {
      close();
      return undefined;
    }

    const deadline = setTimeout(close, REFUSAL_WAIT_MS);
    let afterJoins: NodeJS.Timeout | undefined;
    const closeSoon = (): void => {
      afterJoins ??= setTimeout(close, JOINS_WAIT_MS);
    };

    this.#waiting.add(close);
    return {
      onText: closeSoon,
      onBinary: closeSoon,
      onDrain: () => {},
      onClose: () => {
        clearTimeout(deadline);
        clearTimeout(afterJoins);
        this.#waiting.delete(close);
      },
    };
  }

  /** Closes the sockets, because Bun's server would wait for them. */
  stop(): void {
    for (const close of this.#waiting) close();
  }
}
