import { nextJson, sendJson, type WireClient } from "../clients/wire-client.js";
import { until } from "../wait.js";

export interface Received {
  readonly ref: string | null;
  readonly topic: string;
  readonly event: string;
  readonly payload: Readonly<Record<string, unknown>>;
}

export interface Answer {
  readonly status: string;
  readonly response: Readonly<Record<string, unknown>>;
}

/** A client of the protocol that sends exactly what a test says, and remembers what it receives. */
export class Visitor {
  readonly wire: WireClient;
  readonly #received: Received[] = [];
  #lastRef = 0;

  constructor(wire: WireClient) {
    this.wire = wire;
  }

  /** Sends a message, and returns its ref without waiting for the reply. */
  async send(topic: string, event: string, payload: object = {}, ref = String(++this.#lastRef)) {
    await sendJson(this.wire, ["1", ref, topic, event, payload]);
    return ref;
  }

  async push(topic: string, event: string, payload: object = {}, ref?: string): Promise<Answer> {
    const start = this.#received.length;
    const sentRef = await this.send(topic, event, payload, ref);

    const isReply = (message: Received) => message.event === "phx_reply" && message.ref === sentRef;
    const { payload: reply } = await this.#waitFor(isReply, start);
    return { status: String(reply.status), response: Object(reply.response) };
  }

  join(topic: string, params: object = {}): Promise<Answer> {
    return this.push(topic, "phx_join", params);
  }

  /** Tells the name of the client, as `simurgh/client` does. */
  async introduce(name: string): Promise<void> {
    await this.push("phoenix", "heartbeat", { client: name });
  }

  /** Waits for an event, unless it has arrived. */
  receive(event: string, matches: (payload: Received["payload"]) => boolean = () => true): Promise<Received> {
    return this.#waitFor((message) => message.event === event && matches(message.payload), 0);
  }

  /** The messages of a topic that have been read until now, without replies. */
  messages(topic: string): Received[] {
    return this.#received.filter((message) => message.topic === topic && message.event !== "phx_reply");
  }

  /** The `text` of those messages that have one. */
  texts(topic: string): unknown[] {
    return this.messages(topic).flatMap(({ payload }) => payload.text ?? []);
  }

  /** Resolves with the close code. */
  async closed(): Promise<number> {
    return (await until(() => this.wire.closing, "the connection is closed")).code;
  }

  async #waitFor(matches: (message: Received) => boolean, start: number): Promise<Received> {
    for (;;) {
      const found = this.#received.slice(start).find(matches);
      if (found !== undefined) return found;

      const [, ref, topic, event, payload] = Object(await nextJson(this.wire));
      this.#received.push({ ref, topic, event, payload });
    }
  }
}
