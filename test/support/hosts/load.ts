import { type Channel, Socket, type SocketConnectOption } from "phoenix";
import { WebSocket } from "ws";
import { collect, joinTopic } from "../clients/phoenix-clients.js";
import { until } from "../wait.js";
import type { HostNode } from "./host-node.js";

/** A WebSocket that connects to the Unix socket of a node. */
const through = (socketPath: string): SocketConnectOption["transport"] => {
  class UnixWebSocket extends WebSocket {
    constructor(address: string, protocols?: string | string[]) {
      const { pathname, search } = new URL(address);
      super(`ws+unix:${socketPath}:${pathname}${search}`, protocols);
    }
  }
  // `ws` has the interface of a browser's WebSocket.
  return UnixWebSocket as unknown as SocketConnectOption["transport"];
};

interface NumberedEvent {
  readonly from: string;
  readonly n: number;
}

/** A client that publishes 1, 2, 3, … and records the numbers of all clients. */
export class LoadClient {
  readonly name: string;
  readonly received: readonly NumberedEvent[];
  readonly #socket: Socket;
  readonly #channel: Channel;
  #timer: NodeJS.Timeout | undefined;
  said = 0;

  private constructor(name: string, socket: Socket, channel: Channel) {
    this.name = name;
    this.#socket = socket;
    this.#channel = channel;
    // The application broadcasts the pushes of this client, with the name of its node.
    this.received = collect(channel, "say") as readonly NumberedEvent[];
  }

  static async join(node: HostNode, topic: string): Promise<LoadClient> {
    const socket = new Socket(`ws://${node.label}/socket`, { transport: through(node.socketPath) });
    socket.connect();
    return new LoadClient(await node.name(), socket, await joinTopic(socket, topic));
  }

  say(): void {
    this.said += 1;
    this.#channel.push("say", { n: this.said });
  }

  begin(everyMs: number): void {
    this.#timer = setInterval(() => this.say(), everyMs);
  }

  /** Publishes a last number. */
  end(): void {
    clearInterval(this.#timer);
    this.say();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#socket.disconnect();
  }

  /** Numbers received from the client on one node. */
  from(name: string): number[] {
    return this.received.filter((said) => said.from === name).map(({ n }) => n);
  }
}

/** One publishing client on each node. */
export class Load {
  readonly clients: LoadClient[] = [];
  readonly #topic: string;

  constructor(topic: string) {
    this.#topic = topic;
  }

  async join(nodes: readonly HostNode[]): Promise<void> {
    this.clients.push(...(await Promise.all(nodes.map((node) => LoadClient.join(node, this.#topic)))));
  }

  begin(everyMs: number): void {
    for (const client of this.clients) client.begin(everyMs);
  }

  /** Waits until every client has received `count` more messages of each client. */
  async more(count: number, timeoutMs = 20_000): Promise<void> {
    const goals = this.clients.map(({ received }) => received.length + count * this.clients.length);
    await until(
      () => this.clients.every(({ received }, i) => received.length >= (goals[i] ?? 0)),
      `each client receives ${count} further messages of each client`,
      timeoutMs,
    );
  }

  /** The time until all clients have received a message of the first one, in milliseconds. */
  async trip(): Promise<number> {
    const [first, ...others] = this.clients;
    if (first === undefined) throw new Error("no client has joined");
    const sentMs = performance.now();
    first.say();
    await until(
      () => others.every((client) => client.from(first.name).at(-1) === first.said),
      "all clients receive the message",
    );
    return performance.now() - sentMs;
  }

  /** Publishes a last number on every client and waits until all have received it. */
  async end(): Promise<void> {
    for (const client of this.clients) client.end();
    await until(
      () =>
        this.clients.every((receiver) =>
          this.clients.every(({ name, said }) =>
            receiver.received.some(({ from, n }) => from === name && n === said),
          ),
        ),
      "all clients receive the last numbers",
    );
  }

  close(): void {
    for (const client of this.clients) client.close();
  }

  /** Describes missing, repeated and reordered numbers. Each publisher's numbers must start with `first`. */
  faults(first: (receiver: LoadClient, publisher: LoadClient) => number): string[] {
    return this.clients.flatMap((receiver) =>
      this.clients.flatMap((publisher) => {
        const numbers = receiver.from(publisher.name);
        const start = first(receiver, publisher);
        const at = numbers.findIndex((n, i) => n !== start + i);
        const isWhole = at < 0 && numbers.length === publisher.said - start + 1;
        if (isWhole) return [];
        const around = numbers.slice(Math.max(0, at - 2), at + 3).join(" ");
        return [
          `${receiver.name} received from ${publisher.name} ${numbers.length} from ${start} to ${publisher.said}: … ${around} …`,
        ];
      }),
    );
  }
}
