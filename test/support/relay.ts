import net from "node:net";
import { onTestFinished } from "vitest";

/** A TCP relay that can delay answers, and drop all data without closing connections. */
export class Relay {
  readonly address: string;
  readonly #server: net.Server;
  readonly #pairs = new Set<readonly [net.Socket, net.Socket]>();
  /** Sockets whose other side has closed during a silence. */
  readonly #halfOpen = new Set<net.Socket>();
  /** Where new connections go, as `host:port` or the path of a Unix socket. */
  target: string;
  #silent = false;
  #dropsAnswers = false;
  #stallText: string | undefined = undefined;
  #stalled: (() => void)[] | undefined = undefined;
  #answersLeft = Number.POSITIVE_INFINITY;
  /** All connections so far. */
  accepted = 0;
  /** What the target has sent through the relay. */
  answeredBytes = 0;
  /** What the relay has dropped, in both directions. */
  droppedBytes = 0;
  /** How long each answer waits. Lower it only while none is waiting. */
  delayMs = 0;
  /** The longest chain so far of requests that each came after the answer to the one before. It is counted only with a delay. */
  roundTrips = 0;

  private constructor(server: net.Server, target: string) {
    this.#server = server;
    this.address = `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
    this.target = target;

    server.on("connection", (near) => {
      const [host, port] = this.target.split(":");
      this.#join(
        near,
        net.connect(port === undefined ? { path: this.target } : { host, port: Number(port) }),
      );
    });
  }

  /** Listens on a free port and forwards to `target`. */
  static async start(target: string): Promise<Relay> {
    const server = net.createServer();
    await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
    const relay = new Relay(server, target);
    onTestFinished(() => relay.close());
    return relay;
  }

  get connections(): number {
    return this.#pairs.size;
  }

  /** Drops all data in both directions, also of new connections. */
  silence(): void {
    this.#silent = true;
  }

  /** Drops the target's data, even what is delayed. Requests still arrive. */
  dropAnswers(): void {
    this.#dropsAnswers = true;
  }

  /** Becomes silent when the target answers again after this many answers. An answer is what one read of the socket gives. */
  silenceAfterAnswers(count: number): void {
    this.#answersLeft = count;
  }

  /** Holds all data from the next request that includes a text, until the returned function is called. */
  stallAt(text: string): () => void {
    this.#stallText = text;
    return () => {
      const writes = this.#stalled ?? [];
      this.#stalled = undefined;
      for (const write of writes) write();
    };
  }

  get isStalled(): boolean {
    return this.#stalled !== undefined;
  }

  /** Works again for new connections. Resets the old ones. */
  heal(): void {
    this.#silent = false;
    this.#dropsAnswers = false;
    this.#answersLeft = Number.POSITIVE_INFINITY;
    this.cut();
  }

  cut(): void {
    for (const [near, far] of this.#pairs) {
      near.resetAndDestroy();
      // A Unix socket can't be reset.
      if (this.target.includes(":")) far.resetAndDestroy();
      else far.destroy();
    }
  }

  /** `heal` leaves a connection hanging if its other side has closed meanwhile, as a node does when it's replaced. */
  resetHalfOpen(): void {
    for (const socket of this.#halfOpen) socket.destroy();
    this.#halfOpen.clear();
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #onAnswer(bytes: Buffer): void {
    if (this.#answersLeft === 0) this.silence();
    if (this.#silent) return;

    this.#answersLeft--;
    this.answeredBytes += bytes.length;
  }

  #answerLater(near: net.Socket, bytes: Buffer, roundTrip: number): void {
    setTimeout(() => {
      this.roundTrips = Math.max(this.roundTrips, roundTrip);
      if (!this.#dropsAnswers) near.write(bytes);
    }, this.delayMs);
  }

  #join(near: net.Socket, far: net.Socket): void {
    const pair = [near, far] as const;
    this.#pairs.add(pair);
    this.accepted++;
    let roundTrip = 0;

    for (const [from, to] of [pair, [far, near] as const]) {
      from.on("data", (bytes) => {
        if (from === far) this.#onAnswer(bytes);
        else roundTrip = this.roundTrips + 1;

        if (from === near && this.#stallText !== undefined && bytes.includes(this.#stallText)) {
          this.#stallText = undefined;
          this.#stalled = [];
        }

        if (this.#silent || (from === far && this.#dropsAnswers)) this.droppedBytes += bytes.length;
        else if (this.#stalled !== undefined) this.#stalled.push(() => to.write(bytes));
        else if (from === far && this.delayMs > 0) this.#answerLater(near, bytes, roundTrip);
        else to.write(bytes);
      });
      from.on("error", () => {});
      from.on("close", () => {
        this.#pairs.delete(pair);
        if (this.#silent) this.#halfOpen.add(to);
        else to.destroy();
      });
    }
  }
}
