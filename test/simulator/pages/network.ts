import { Readable } from "node:stream";
import { REFUSED_CODE } from "../../../src/channels/protocol/extensions.js";
import type { Session } from "../../../src/channels/session.js";
import type { SocketLike } from "../../../src/client/transport.js";
import { admitHandshake, openSession } from "../../../src/sockets/connect.js";
import { toldReason } from "../../../src/sockets/connect-decision.js";
import type { Handshake } from "../../../src/sockets/connect-request.js";
import { systemClock } from "../../../src/system/clock.js";
import { LocalSink } from "../../../src/testing/local-sink.js";
import type { Prng } from "../../support/prng.js";
import { delay, type RoomCluster, type RoomNode } from "../../support/rooms/room-cluster.js";

/** The way of one client to the nodes of a cluster, through a load balancer, in fake time. */
export class Network {
  /** Connections that the server has accepted. */
  connects = 0;
  blocksWebSockets = false;
  /** Returns the cookie that the browser has now. */
  cookie = (): string | undefined => undefined;
  readonly #cluster: RoomCluster;
  readonly #prng: Prng;
  /** Ends each open socket and request. */
  readonly #open = new Map<() => void, RoomNode>();
  /** What the sockets lose without closing. */
  readonly #silent = new WeakMap<() => void, "replies" | "everything">();
  #downUntilMs = 0;

  constructor(cluster: RoomCluster, prng: Prng) {
    this.#cluster = cluster;
    this.#prng = prng;
  }

  /** What is on its way is lost. */
  drop(forMs: number): void {
    this.#downUntilMs = systemClock.now() + forMs;
    for (const cut of [...this.#open.keys()]) cut();
  }

  /** Like `drop`, but neither side is told. With `replies`, the client's frames still arrive. */
  silence(loses: "replies" | "everything", forMs: number): void {
    this.#downUntilMs = systemClock.now() + forMs;
    for (const cut of this.#open.keys())
      if (this.#silent.get(cut) !== "everything") this.#silent.set(cut, loses);
  }

  dropDeadNodes(): void {
    for (const [cut, node] of [...this.#open]) if (node.isDead) cut();
  }

  /** For the option `transport`. */
  get transport() {
    const dial = this.#dial.bind(this);

    return class implements SocketLike {
      binaryType = "";
      onopen = null;
      onmessage = null;
      onerror = null;
      onclose = null;
      send: SocketLike["send"];
      close: SocketLike["close"];

      constructor(url: string, protocols: string[] = []) {
        ({ send: this.send, close: this.close } = dial(this, url, protocols));
      }
    };
  }

  /** Stands in for `fetch`. */
  poll(url: string, { method = "GET", headers, body = "", signal }: RequestInit): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const node = this.#pickNode();
      const longPoll = node?.core.longPolls[mountIndexOf(url)];
      const gone = new AbortController();
      const cut = () => {
        this.#open.delete(cut);
        gone.abort();
        reject(new Error("fetch failed"));
      };
      if (node === undefined || longPoll === undefined) return cut();
      this.#open.set(cut, node);
      signal?.addEventListener("abort", cut);

      const request = {
        ...handshakeOf(url, { ...Object(headers), cookie: this.cookie() }),
        method,
        gone: gone.signal,
      };
      const exchange = async () => {
        await delay(this.#latencyMs());
        if (gone.signal.aborted) return;

        const chunks = Readable.from([Buffer.from(String(body))]);
        const answer = await longPoll.answer({ ...request, transport: "longpoll" }, chunks);
        await delay(this.#latencyMs());

        this.#open.delete(cut);
        signal?.removeEventListener("abort", cut);
        if (!url.includes("&token=")) this.connects++;
        resolve({ ok: answer.status === 200, json: async () => JSON.parse(String(answer.body)) });
      };
      void exchange();
    });
  }

  #dial(socket: SocketLike, url: string, protocols: string[]): Pick<SocketLike, "send" | "close"> {
    const node = this.blocksWebSockets ? undefined : this.#pickNode();
    const mount = node?.core.mounts[mountIndexOf(url)];
    const cookie = this.cookie();
    if (node === undefined || mount === undefined) throw new Error("no connection");

    let session: Session | undefined;
    const cut = (code = 1006, reason = "") => {
      if (!this.#open.delete(cut)) return;
      session?.onClose();
      socket.onclose?.({ code, reason });
    };
    this.#open.set(cut, node);
    const [up, down] = [this.#createLane(cut, "up"), this.#createLane(cut, "down")];

    up(async () => {
      const offered = protocols.length > 0 ? { "sec-websocket-protocol": protocols.join(", ") } : {};
      const handshake = handshakeOf(url, { ...offered, cookie });
      const decision = await admitHandshake(mount, handshake);
      if (decision.kind === "refused") return down(() => cut(REFUSED_CODE, toldReason(decision, handshake)));

      this.connects++;
      down(() => socket.onopen?.());
      const sink = new LocalSink(mount, {
        received: (data) => down(() => socket.onmessage?.({ data })),
        closed: (code, reason) => down(() => cut(code, reason)),
      });
      session = openSession(mount, decision, sink);
    });

    return {
      send: (data) => up(() => session?.ended || session?.onText(String(data))),
      close: () => up(cut),
    };
  }

  /** One direction of a socket. It keeps the order. */
  #createLane(cut: () => void, way: "up" | "down"): (arrive: () => unknown) => void {
    const passes = () => !this.#silent.has(cut) || (way === "up" && this.#silent.get(cut) === "replies");
    let lastMs = 0;

    return (arrive) => {
      lastMs = Math.max(lastMs + this.#prng.between(0, 1), systemClock.now() + this.#latencyMs());
      systemClock.after(lastMs - systemClock.now(), () => this.#open.has(cut) && passes() && arrive());
    };
  }

  #latencyMs(): number {
    return this.#prng.between(1, 40);
  }

  #pickNode(): RoomNode | undefined {
    if (systemClock.now() < this.#downUntilMs) return undefined;
    return this.#prng.pick(this.#cluster.live.filter(({ core }) => core.state === "ready"));
  }
}

function mountIndexOf(url: string): number {
  return new URL(url).pathname.startsWith("/cookies") ? 1 : 0;
}

function handshakeOf(url: string, headers: Handshake["headers"]): Handshake {
  const { pathname, search, host } = new URL(url);
  return {
    transport: "websocket",
    method: "GET",
    target: pathname + search,
    headers: { host, origin: `http://${host}`, ...headers },
    peer: { address: "127.0.0.1", port: 0 },
    secure: false,
    gone: new AbortController().signal,
    pathParams: {},
  };
}
