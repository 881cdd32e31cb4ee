import { setTimeout as pause } from "node:timers/promises";
import { nextJson, openLongPoll, openWire, sendJson, type WireClient } from "../clients/wire-client.js";
import { until } from "../wait.js";

/** A message of `new_msg`: the name of its sender, and its number there. */
interface Numbered {
  readonly from: string;
  readonly n: number;
}

/**
 * A client that resumes a topic from its position, and repeats pushes until they have a reply. It reconnects until `end`
 * is called.
 */
export class ResumingClient {
  readonly name: string;
  /** The received messages, in order. "told": the server reported that messages before this point can be missing. */
  readonly received: (Numbered | "told")[] = [];
  /** Numbers of the pushes with the reply `ok`. */
  readonly answered = new Set<number>();
  /** Replies other than `ok`. */
  readonly refusals: unknown[] = [];
  /** The node of each join. */
  readonly joins: string[] = [];
  /** The port that it connects to. */
  port: number;
  position: string;
  readonly #transport: "websocket" | "longpoll";
  readonly #topic: string;
  readonly #waiting = new Set<number>();
  #wire: WireClient | undefined;
  #sent: Promise<unknown> = Promise.resolve();
  #isJoined = false;
  #isEnded = false;
  #last = 0;

  constructor(
    name: string,
    port: number,
    transport: "websocket" | "longpoll" = "websocket",
    position = "",
    topic = "room:1",
  ) {
    this.#topic = topic;
    this.name = name;
    this.port = port;
    this.position = position;
    this.#transport = transport;
    void this.#run();
  }

  get isJoined(): boolean {
    return this.#isJoined;
  }

  /** The number of pushes without a reply. */
  get waiting(): number {
    return this.#waiting.size;
  }

  /** The messages of one sender. */
  numbersOf(from: string): number[] {
    return this.received.flatMap((one) => (one !== "told" && one.from === from ? one.n : []));
  }

  push(): void {
    this.#last++;
    this.#waiting.add(this.#last);
    if (this.#isJoined) this.#send(this.#last);
  }

  /** Closes the connection. The client reconnects to `port`. */
  async reconnect(port = this.port): Promise<void> {
    this.port = port;
    const count = this.joins.length;
    this.#wire?.close();
    await until(() => this.joins.length > count, `${this.name} joins again`);
  }

  end(): void {
    this.#isEnded = true;
    this.#wire?.close();
  }

  /** Sends pushes one after the other, because long-poll requests can arrive in another order. */
  #send(n: number): void {
    const wire = this.#wire;
    const message = ["1", `once:${this.name}-${n}`, this.#topic, "new_msg", { from: this.name, n }];
    const send = async () => {
      if (wire !== undefined && wire === this.#wire && wire.closing === undefined)
        await sendJson(wire, message);
    };
    // After a failed push, the connection is closed, so that no later push is sent before it.
    this.#sent = this.#sent.then(send).catch(() => wire?.close());
  }

  async #run(): Promise<void> {
    while (!this.#isEnded) {
      await this.#follow().catch(() => {});
      this.#isJoined = false;
      this.#wire?.close();
      if (!this.#isEnded) await pause(50);
    }
  }

  /** Follows the topic until the connection or the channel ends. */
  async #follow(): Promise<void> {
    const open = this.#transport === "websocket" ? openWire : openLongPoll;
    this.#wire = await open(this.port, `/socket/${this.#transport}?vsn=2.0.0`);
    if (this.#isEnded) return;
    this.#sent = Promise.resolve();
    await sendJson(this.#wire, [
      "1",
      "1",
      this.#topic,
      "phx_join",
      { since: `${this.position},${this.name}` },
    ]);
    while (!this.#isEnded) {
      // Version 2 of the protocol sends messages with five parts.
      const message = (await nextJson(this.#wire)) as [unknown, string | null, string, string, never];
      if (!this.#take(message)) return;
    }
  }

  /** Returns false when the client has to join again. */
  #take([, ref, , event, payload]: [unknown, string | null, string, string, never]): boolean {
    if (event === "phx_reply") return this.#onReply(ref ?? "", payload);
    if (event === "phx_error" || event === "phx_close") return false;
    if (ref !== null && /^[a-z]/.test(ref)) this.position = ref;
    const { recovered }: { recovered?: boolean } = payload;
    if (event === "history" && recovered === false) this.received.push("told");
    if (event === "new_msg") this.received.push(payload);
    return true;
  }

  #onReply(ref: string, { status, response }: { status: string; response: { node: string } }): boolean {
    if (ref === "1") {
      if (status !== "ok") return false;
      this.joins.push(response.node);
      this.#isJoined = true;
      for (const n of this.#waiting) this.#send(n);
      return true;
    }
    const n = Number(ref.slice(ref.lastIndexOf("-") + 1));
    if (this.#waiting.delete(n) && status === "ok") this.answered.add(n);
    else if (status !== "ok") this.refusals.push([ref, status, response]);
    return true;
  }
}

/**
 * Returns the faults of a client: messages that it received twice or out of order, and confirmed messages that are missing
 * although the server did not report a gap.
 */
export function faultsOf(client: ResumingClient, senders: readonly ResumingClient[]): string[] {
  return senders.flatMap(({ name, answered }) => {
    const faults: string[] = [];
    let [last, hasGap] = [0, false];
    const reach = (n: number) => {
      for (let missing = last + 1; missing < n; missing++)
        if (answered.has(missing) && !hasGap) faults.push(`${client.name} lost ${name} ${missing}`);
      [last, hasGap] = [n, false];
    };
    for (const one of client.received) {
      if (one === "told") hasGap = true;
      else if (one.from === name && one.n <= last)
        faults.push(`${client.name} received ${name} ${one.n} after ${last}`);
      else if (one.from === name) reach(one.n);
    }
    reach(Math.max(0, ...answered) + 1);
    return faults;
  });
}

/** Waits until all pushes have a reply, and each client has received the last message of each client. */
export async function untilCaughtUp(clients: readonly ResumingClient[]): Promise<void> {
  await until(() => clients.every(({ waiting }) => waiting === 0), "all pushes have a reply", 30_000);
  const hasAll = (client: ResumingClient) =>
    clients.every(({ name, answered }) => client.numbersOf(name).includes(Math.max(...answered)));
  // {@link faultsOf} reports missing messages.
  await until(() => clients.every(hasAll), "each client has received the last messages").catch(() => {});
}
