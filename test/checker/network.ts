import { once } from "node:events";
import {
  type AddressInfo,
  connect,
  createServer,
  type NetConnectOpts,
  type Server,
  type Socket,
} from "node:net";
import type { Duplex } from "node:stream";
import { delayLine } from "./delay-line.js";

/** The two ends of a connection: names of nodes, or the role of a service. */
export interface Ends {
  readonly from: string;
  readonly to: string;
}

interface Connection extends Ends {
  readonly sockets: readonly Socket[];
}

/** Connects two sockets. The end or failure of one reaches the other. The data of each direction passes through a stream that `through` makes. */
export function splice(one: Socket, other: Socket, through?: () => Duplex): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.setNoDelay(true);
    const entrance = through?.() ?? to;
    if (entrance !== to) entrance.pipe(to);

    from.pipe(entrance);
    from.on("error", () => to.destroy());
    from.on("close", () => entrance.end());
  }
}

/** The connections from nodes to other nodes and to services. Relays carry them, so that faults can act on them. */
export class Network {
  /** How long data takes in each direction. */
  latencyMs = 0;

  readonly isRelayed: boolean;
  readonly #relays: Server[] = [];
  readonly #connections = new Set<Connection>();
  #isBlocked: (ends: Ends) => boolean = () => false;

  /** Without `isRelayed`, connections are direct: they cost nothing here, and the port of a dead node refuses them. */
  constructor(isRelayed: boolean) {
    this.isRelayed = isRelayed;
  }

  /** Returns the port that `from` dials to reach `to`, which listens at `port`. */
  async route(ends: Ends, port: number): Promise<number> {
    return this.isRelayed ? this.relay(ends, { host: "127.0.0.1", port }) : port;
  }

  /** Like `route`, but never direct. The target can be a Unix socket. */
  async relay(ends: Ends, target: NetConnectOpts): Promise<number> {
    const relay = createServer((near) => {
      if (this.#isBlocked(ends)) {
        near.destroy();
        return;
      }

      const far = connect(target);
      const connection = { ...ends, sockets: [near, far] };
      this.#connections.add(connection);
      near.on("close", () => this.#connections.delete(connection));
      splice(near, far, () => delayLine(() => this.latencyMs));
    });
    this.#relays.push(relay);

    await once(relay.listen(0, "127.0.0.1"), "listening");
    return (relay.address() as AddressInfo).port;
  }

  /** Breaks connections. The data in transit is lost. Returns their number. */
  cut(isAffected: (ends: Ends) => boolean): number {
    const affected = [...this.#connections].filter(isAffected);
    for (const socket of affected.flatMap(({ sockets }) => sockets)) socket.destroy();
    return affected.length;
  }

  /** Holds back the data of the open connections, as a path that drops packets does. Returns a function that lets it pass. */
  hold(isAffected: (ends: Ends) => boolean): () => void {
    const sockets = [...this.#connections].filter(isAffected).flatMap(({ sockets }) => sockets);
    for (const socket of sockets) socket.pause();

    return () => {
      for (const socket of sockets) socket.resume();
    };
  }

  /** Like `hold`, and new connections fail. Returns a function that ends this. The connections that were held then break. */
  block(isAffected: (ends: Ends) => boolean): () => void {
    this.#isBlocked = isAffected;
    this.hold(isAffected);

    return () => {
      this.#isBlocked = () => false;
      this.cut(isAffected);
    };
  }

  end(): void {
    for (const relay of this.#relays) relay.close();
    this.cut(() => true);
  }
}
