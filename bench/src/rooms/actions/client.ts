import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { WebSocket } from "ws";

const JOIN_REF = "1";

interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

/** A client of one room. It sends what `simurgh/client` sends, but keeps no state, so that it leaves the cores to the server. */
export class Client {
  readonly #socket: WebSocket;
  readonly #topic: string;
  readonly #name = randomBytes(8).toString("hex");
  /** By the ref of a push, or by the name of an event. */
  readonly #waiters = new Map<string, Waiter>();
  #pushes = 0;
  #failure: Error | undefined = undefined;

  private constructor(socket: WebSocket, topic: string) {
    this.#socket = socket;
    this.#topic = topic;

    socket.on("message", (data) => this.#receive(String(data)));
    socket.on("error", (error) => this.#fail(error));
    socket.on("close", (code) => this.#fail(new Error(`a connection to ${topic} has closed with ${code}`)));
  }

  static async join(port: number, topic: string): Promise<Client> {
    // workerd chooses the Durable Object by the topic in the URL.
    const url = `ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0&topic=${topic}`;
    const socket = new WebSocket(url, { perMessageDeflate: false });
    await once(socket, "open");

    const client = new Client(socket, topic);
    client.#send(JOIN_REF, "phx_join", {});
    await Promise.all([client.next(JOIN_REF), client.next("room_state")]);

    client.#send(null, "phx_room_diffs", {});
    return client;
  }

  /** Pushes with an id. Rejects unless the reply is `ok`. */
  push(event: string, payload: object): Promise<void> {
    const ref = `once:${this.#name}-${++this.#pushes}`;
    this.#send(ref, event, payload);
    return this.next(ref);
  }

  /** Resolves at the next event with this name, or at the reply to this ref. */
  next(eventOrRef: string): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);

    return new Promise((resolve, reject) => this.#waiters.set(eventOrRef, { resolve, reject }));
  }

  close(): void {
    this.#socket.terminate();
  }

  #send(ref: string | null, event: string, payload: object): void {
    this.#socket.send(JSON.stringify([JOIN_REF, ref, this.#topic, event, payload]));
  }

  #receive(text: string): void {
    if (text.includes('"room_diff"') && !this.#waiters.has("room_diff")) return;

    const [, ref, , event, payload]: [unknown, string, string, string, { status?: string }] =
      JSON.parse(text);
    const isReply = event === "phx_reply";
    const isFailure = isReply ? payload.status !== "ok" : event === "phx_error" || event === "phx_close";
    if (isFailure) {
      this.#fail(new Error(`a client has received ${text}`));
      return;
    }

    const key = isReply ? ref : event;
    this.#waiters.get(key)?.resolve();
    this.#waiters.delete(key);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#waiters.values()) reject(error);
    this.#waiters.clear();
  }
}
