import { once } from "node:events";
import { WebSocket } from "ws";
import { SEATS } from "./operations.js";

let refs = 0;

/** A client of one topic at a time. It sends plain frames, so that all versions get the same load. */
export class Client {
  /** The messages and the others' cursor positions that have arrived. */
  deliveries = 0;
  /** The latest `x` of each other seat. A cursor's `x`, modulo the number of seats, is its seat. */
  readonly cursors = new Map<number, number>();
  readonly #socket: WebSocket;
  readonly #waiting = new Map<string, (reply: { readonly status: string }) => void>();
  #topic: string | undefined = undefined;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.on("message", (data) => this.#receive(String(data)));
  }

  static async connect(port: number): Promise<Client> {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    await once(socket, "open");
    return new Client(socket);
  }

  /** Leaves the previous topic. */
  async join(topic: string): Promise<void> {
    if (this.#topic !== undefined) this.send("phx_leave");
    this.#topic = topic;
    await this.ask("phx_join");

    if (topic.startsWith("room:")) this.send("phx_room_diffs");
    if (topic.startsWith("cursor:")) this.send("phx_others");
  }

  send(event: string, payload: object = {}, ref: string | null = null): void {
    this.#socket.send(JSON.stringify([this.#topic, ref, this.#topic, event, payload]));
  }

  /** Rejects unless the reply is `ok`. */
  ask(event: string, payload: object = {}): Promise<void> {
    const ref = `once:bench-${process.pid}-${++refs}`;
    this.send(event, payload, ref);

    return new Promise((resolve, reject) => {
      this.#waiting.set(ref, (reply) => {
        if (reply.status === "ok") resolve();
        else reject(new Error(`${event} has failed: ${JSON.stringify(reply)}`));
      });
    });
  }

  close(): void {
    this.#socket.terminate();
  }

  #receive(frame: string): void {
    const [, ref, , event, payload] = JSON.parse(frame);

    if (event === "said") this.deliveries += 1;
    if (event === "phx_others") for (const [, x] of frame.matchAll(/"x":(\d+)/g)) this.#see(Number(x));
    if (event === "phx_reply") {
      this.#waiting.get(ref)?.(payload);
      this.#waiting.delete(ref);
    }
  }

  #see(x: number): void {
    const seat = x % SEATS;
    if (x > (this.cursors.get(seat) ?? -1)) this.deliveries += 1;
    this.cursors.set(seat, x);
  }
}
