import { afterEach, beforeEach, vi } from "vitest";
import type { Frame, FrameBatch } from "../../../src/channels/frame.js";
import type { Session } from "../../../src/channels/session.js";
import type { Sink } from "../../../src/channels/transport.js";
import type { PubSubAdapter, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";
import { EndpointCore } from "../../../src/endpoint/endpoint.js";
import type { HistoryStore } from "../../../src/history/store.js";
import {
  type AnyChannel,
  createEndpoint,
  type Endpoint,
  type EndpointOptions,
  memoryStore,
  socket,
} from "../../../src/index.js";
import type { RoomStore, RoomWrite, Store } from "../../../src/rooms/store.js";
import { admitHandshake, openSession } from "../../../src/sockets/connect.js";
import { systemClock } from "../../../src/system/clock.js";
import { turn } from "../../../src/testing/connection.js";
import { ModelDatabase } from "../history/model-database.js";

const never = new Promise<never>(() => {});

/** Runs fake timers one by one, each with all promises that follow from it, until `isDone` or the end of the time. */
async function advance(durationMs: number, isDone: () => boolean): Promise<void> {
  let isOver = false;
  const cancel = systemClock.after(durationMs, () => {
    isOver = true;
  });

  // Sessions write at the end of a turn of the event loop. A turn for each timer would make long times slow.
  for (let timers = 0; !isOver && !isDone(); timers++) {
    await (timers < 20 || timers % 20 === 0 ? turn() : new Promise((resolve) => process.nextTick(resolve)));
    if (!isDone()) vi.advanceTimersToNextTimer();
  }

  cancel();
  await turn();
}

/** Lets fake time pass. */
export function pass(durationMs: number): Promise<void> {
  return advance(durationMs, () => false);
}

/** Lets minutes of fake time pass cheaply: the nodes wait for most of it, but never so long that a request times out. */
export async function passInLeaps(durationMs: number): Promise<void> {
  const leapMs = 3_000;
  const untilMs = Date.now() + durationMs;

  while (Date.now() + leapMs < untilMs) {
    vi.advanceTimersByTime(leapMs - 10);
    for (let step = 0; step < 10; step++) {
      await new Promise((resolve) => process.nextTick(resolve));
      vi.advanceTimersByTime(1);
    }
  }
  await pass(untilMs - Date.now());
}

/** Lets fake time pass until a promise has settled. */
export async function settled<Result>(promise: Promise<Result>, limitMs = 20_000): Promise<Result> {
  let isSettled = false;
  const mark = () => {
    isSettled = true;
  };
  promise.then(mark, mark);

  await advance(limitMs, () => isSettled);
  if (!isSettled) throw new Error(`not settled within ${limitMs} ms`);
  return promise;
}

/** Resolves after some fake time, which the test must let pass. */
export const delay = (delayMs: number) => new Promise<void>((resolve) => systemClock.after(delayMs, resolve));

/** A task that never ends. */
export const forEver = () => new Promise(() => {});

export const runningTasks = ({ endpoint }: RoomNode) => endpoint.stats().rooms?.tasks_running ?? 0;

/** What a node does with one write, in place of passing it on. */
export type WriteFault = (write: RoomWrite, passOn: () => Promise<boolean>) => Promise<boolean>;

/** A node whose ways to the other nodes and to the store can fail. Each way takes a millisecond. */
export class RoomNode {
  readonly name: string;
  readonly endpoint: Pick<
    Endpoint,
    "drain" | "room" | "stats" | "stop" | "storedRooms" | "history" | "subscribe"
  >;
  readonly log: string[] = [];
  readonly topics = new Set<string>();
  host: PubSubHost | undefined;
  /** Nodes hear each other if they are on the same side. */
  side: number;
  isDead = false;
  /** True: the engine loses its messages to this node. The history still works. */
  missesMessages = false;
  storeAccess: "ok" | "fails" | "hangs" = "ok";
  /** True: requests to the history get no answer. */
  lacksHistory = false;
  writeFault: WriteFault | undefined;
  writes = 0;
  /** All requests to the store, and all messages to the engine. */
  requests = 0;
  /** Milliseconds that the store needs for the whole log of a room, as if it were large. */
  wholeLogMs = 0;
  /** Milliseconds until the other nodes know of a new subscription. */
  subscribeMs = 0;
  /** Undefined if no channel has history. */
  history: HistoryStore | undefined;
  readonly #cluster: RoomCluster;
  #thawed: Promise<void> | undefined;
  #appendsReleased: Promise<void> | undefined;

  constructor(cluster: RoomCluster, name: string, room: AnyChannel, options: Partial<EndpointOptions>) {
    this.#cluster = cluster;
    this.name = name;
    this.side = cluster.side;

    const write = (message: string, fields?: object) =>
      void this.log.push(`${message} ${JSON.stringify(fields)}`);
    const logger = { debug() {}, info() {}, warn: write, error: write };
    const users = socket({
      connect: ({ params }) => ({ name: String(params.name) }),
      user: ({ assigns }) => assigns.name,
    });
    // The tests give channels of all types.
    const sockets = { "/socket": users.channel("room:*", room as never) };
    const store = {
      name: cluster.storeName,
      rooms: async (host) => this.#faulty(await cluster.store.rooms(host)),
      history: async (host) => {
        this.history = cluster.historyDatabase.historyFor(host, (run, isAppend) =>
          this.#askHistory(run, isAppend),
        );
        return this.history;
      },
    } satisfies Store;
    this.endpoint = createEndpoint({ name, sockets, logger, store, pubsub: this.#engine(), ...options });
  }

  get core(): EndpointCore {
    if (this.endpoint instanceof EndpointCore) return this.endpoint;
    throw new Error("not an endpoint");
  }

  /** Nothing leaves the node any more, as after `kill -9`. */
  kill(): void {
    this.isDead = true;
    for (const other of this.#cluster.live) {
      other.host?.changed({ type: "node_down", node: this.name, reason: "killed" });
    }
  }

  /** What the node sends and receives waits, until the returned function is called. */
  freeze(): () => void {
    let thaw = () => {};
    this.#thawed = new Promise((resolve) => {
      thaw = resolve;
    });
    return () => {
      this.#thawed = undefined;
      thaw();
    };
  }

  /** The node's messages wait on their way to the history, until the returned function is called. */
  holdAppends(): () => void {
    let release = () => {};
    this.#appendsReleased = new Promise((resolve) => {
      release = resolve;
    });
    return release;
  }

  async join(topic: string, name = "Ada", params: object = {}): Promise<RoomClient> {
    const client = await this.connect(topic, name);
    const { status, response } = await settled(client.push("phx_join", params));
    if (status !== "ok") throw new Error(`join refused: ${response.reason}`);

    await pass(1);
    return client;
  }

  async connect(topic: string, name = "Ada"): Promise<RoomClient> {
    const [mount] = this.core.mounts;
    if (mount === undefined) throw new Error("no socket");

    const decision = await admitHandshake(mount, {
      transport: "websocket",
      method: "GET",
      target: `/socket/websocket?vsn=2.0.0&name=${name}`,
      headers: { host: "localhost" },
      peer: { address: "127.0.0.1", port: 0 },
      secure: false,
      gone: new AbortController().signal,
      pathParams: {},
    });
    if (decision.kind === "refused") throw new Error("connection refused");
    return new RoomClient(topic, this, (sink) => openSession(mount, decision, sink));
  }

  async #travel(delayMs = 0): Promise<void> {
    await delay(1 + delayMs);
    await this.#thawed;
    if (this.isDead) await never;
  }

  async #send(to: RoomNode, arrive: () => void): Promise<void> {
    await this.#travel();
    await to.#travel();
    if (to.side === this.side) arrive();
  }

  async #askHistory<Result>(run: () => Result, isAppend = false): Promise<Result> {
    await this.#travel();
    if (isAppend && this.#appendsReleased !== undefined) await this.#appendsReleased;
    if (this.lacksHistory) await never;

    const result = run();
    await this.#travel();
    return result;
  }

  #faulty(store: RoomStore): RoomStore {
    const request = async <Result>(call: () => Promise<Result>): Promise<Result> => {
      this.requests++;
      await this.#travel(this.#cluster.storeDelayMs);
      if (this.storeAccess === "fails") throw new Error("connection refused");
      if (this.storeAccess === "hangs") await never;

      const result = await call();
      await this.#travel(this.#cluster.storeDelayMs);
      return result;
    };

    const write = (given: RoomWrite) => {
      this.writes++;
      const passOn = () => this.#cluster.write(store, given);
      return this.writeFault === undefined ? passOn() : this.writeFault(given, passOn);
    };

    const read = async (room: string) => {
      const { record, epoch } = await store.read(room);
      return { record, epoch: this.#cluster.storeEpoch ?? epoch };
    };

    const log = async (room: string, afterVersion: number) => {
      const entries = await store.log(room, afterVersion);
      if (afterVersion === 0 && this.wholeLogMs > 0) await delay(this.wholeLogMs);
      return entries;
    };

    const list = store.list?.bind(store);
    const eraseLog = store.eraseLog?.bind(store);

    return {
      identity: store.identity,
      recordBytesMax: store.recordBytesMax,
      get heapBytes() {
        return store.heapBytes;
      },
      read: (room) => request(() => read(room)),
      tags: (rooms) => request(() => store.tags(rooms)),
      log: (room, after) => request(() => log(room, after)),
      write: (given) => request(() => write(given)),
      remove: (room, tag) => request(() => store.remove(room, tag)),
      due: (fromMs, untilMs, limit) => request(() => store.due(fromMs, untilMs, limit)),
      ...(list && { list: (page) => request(() => list(page)) }),
      ...(eraseLog && { eraseLog: (room, before) => request(() => eraseLog(room, before)) }),
      close: () => store.close(),
    };
  }

  #engine(): PubSubAdapter {
    const linked = () => this.#cluster.live.filter((other) => other !== this && other.side === this.side);
    const subscribed = (topic: string) => linked().filter((other) => other.topics.has(topic));
    const announce = (topic: string) => void this.topics.add(topic);

    return {
      engine: "test",
      healthy: true,
      idlePeriodMs: this.#cluster.idlePeriodMs,
      start: async (host) => {
        this.host = host;
        for (const other of linked()) other.host?.changed({ type: "node_up", node: this.name });
      },
      stop: async () => this.kill(),
      subscribe: (topic) => {
        if (this.subscribeMs > 0) return delay(this.subscribeMs).then(() => announce(topic));

        announce(topic);
        return undefined;
      },
      unsubscribe: (topic) => void this.topics.delete(topic),
      publish: (topic, data) => {
        this.requests++;
        const copy = data.slice();
        const receivers = subscribed(topic).filter((other) => !other.missesMessages);
        for (const other of receivers) void this.#send(other, () => other.host?.deliver(topic, copy));
      },
      nodes: () => linked().map(({ name }) => name),
      stats: () => ({}),
    };
  }
}

/** The reply to a push. The tests read responses of all shapes. */
export interface PushReply {
  readonly status: string;
  readonly response: Record<string, unknown>;
}

/** A plain Phoenix client in one topic. */
export class RoomClient implements Sink {
  readonly queuedBytes = 0;
  readonly incompleteBytes = 0;
  readonly hasBackpressure = true;
  bytesReceived = 0;
  /** All but the replies. */
  readonly events: { readonly event: string; readonly payload: Record<string, unknown> }[] = [];
  /** The names of all events, with the replies. */
  readonly order: string[] = [];
  /** The position of the last event with history. */
  position = "";
  closeCode: number | undefined;
  /** False: the socket is full, as that of a slow client. */
  isReading = true;
  readonly session: Session;
  readonly #topic: string;
  readonly #node: RoomNode;
  readonly #waiting = new Map<string, (reply: PushReply) => void>();
  #lastRef = 0;

  constructor(topic: string, node: RoomNode, open: (sink: Sink) => Session) {
    this.#topic = topic;
    this.#node = node;
    this.session = open(this);
  }

  payloads(event: string): Record<string, unknown>[] {
    return this.events.filter((one) => one.event === event).map(({ payload }) => payload);
  }

  get state(): unknown {
    return this.payloads("room_state").at(-1)?.state;
  }

  /** Resolves when the reply arrives. `settled` lets the time pass for that. */
  push(event: string, payload: object = {}, ref = String(++this.#lastRef)): Promise<PushReply> {
    return new Promise((resolve) => {
      this.#waiting.set(ref, resolve);
      this.session.onText(JSON.stringify(["1", ref, this.#topic, event, payload]));
    });
  }

  ask(event: string, payload: object = {}, ref?: string): Promise<PushReply> {
    return settled(this.push(event, payload, ref));
  }

  write({ text = "" }: Frame): boolean {
    if (this.#node.isDead) return true;

    const [, ref, , event, payload] = JSON.parse(text);
    this.order.push(event);
    if (event === "phx_reply") this.#waiting.get(ref)?.(payload);
    else this.events.push({ event, payload });

    if (event !== "phx_reply" && /^[a-z]/.test(ref ?? "")) this.position = ref;
    return this.isReading;
  }

  writeAll({ frames }: FrameBatch): boolean {
    for (const frame of frames) this.write(frame);
    return this.isReading;
  }

  close(code: number): void {
    this.closeCode ??= code;
    queueMicrotask(() => this.session.onClose());
  }

  terminate(): void {
    this.close(1006);
  }

  /** A WebSocket client answers each ping. */
  ping(): void {
    this.bytesReceived++;
  }

  countQueue(): void {}
  pause(): void {}
  resume(): void {}
}

/** Nodes with one store, in this process and with fake time. */
export class RoomCluster {
  historyDatabase = new ModelDatabase();
  store = memoryStore();
  /** With another name, the nodes expect that other clusters can reach the store. */
  storeName = "memory";
  /** The side of nodes that start later. */
  side = 0;
  readonly nodes: RoomNode[] = [];
  /** False lets every write succeed, to show that the tests notice it. */
  checksTags = true;
  /** Another one stands for a restart of the store. Undefined: that of the store itself. */
  storeEpoch: string | undefined;
  /** Further milliseconds of each way to and from the store. */
  storeDelayMs = 0;
  /** That of the engine, for nodes that start later. */
  idlePeriodMs = 0;

  get live(): RoomNode[] {
    return this.nodes.filter((node) => !node.isDead && node.host !== undefined);
  }

  async start(room: AnyChannel, options: Partial<EndpointOptions> = {}): Promise<RoomNode> {
    const node = new RoomNode(this, `n${this.nodes.length + 1}`, room, options);
    this.nodes.push(node);
    await settled(node.core.start());
    await pass(5);
    return node;
  }

  async startThree(
    room: AnyChannel,
    options?: Partial<EndpointOptions>,
  ): Promise<[RoomNode, RoomNode, RoomNode]> {
    return [
      await this.start(room, options),
      await this.start(room, options),
      await this.start(room, options),
    ];
  }

  /** Tells the nodes nothing: they find out by themselves. */
  split(apart: readonly RoomNode[]): void {
    for (const node of this.nodes) node.side = apart.includes(node) ? 1 : 0;
  }

  /** The node that has written last, and the others. */
  async ownerAndOthers(write: () => Promise<unknown>): Promise<[RoomNode, RoomNode, RoomNode]> {
    const before = new Map(this.live.map((node) => [node, node.writes]));
    await write();

    const [owner, second, third] = this.live.toSorted(
      (a, b) => b.writes - (before.get(b) ?? 0) - (a.writes - (before.get(a) ?? 0)),
    );
    if (owner === undefined || second === undefined || third === undefined)
      throw new Error("start three nodes");
    return [owner, second, third];
  }

  /** The store itself, without faults. */
  open(): Promise<RoomStore> {
    return this.store.rooms({ clock: systemClock, logger: console, logMs: 150_000 });
  }

  /** The store forgets a room, and tells no node. */
  async loseRoom(topic: string): Promise<void> {
    const store = await this.open();
    const [tag = ""] = await store.tags([topic]);
    await store.remove(topic, tag);
  }

  async write(store: RoomStore, write: RoomWrite): Promise<boolean> {
    if (this.checksTags) return store.write(write);

    const [expectedTag] = await store.tags([write.room]);
    return store.write({ ...write, expectedTag });
  }
}

/** A new cluster and fake time for each test. Call it within `describe`. */
export function useRoomCluster(): () => RoomCluster {
  const { rss } = process.memoryUsage;
  let cluster = new RoomCluster();

  beforeEach(() => {
    vi.useFakeTimers({
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
    });
    // Each node asks the system for its memory every second, and these tests let hours pass.
    const rssBytes = rss();
    process.memoryUsage.rss = () => rssBytes;
    cluster = new RoomCluster();
  });
  afterEach(async () => {
    try {
      await settled(Promise.all(cluster.nodes.map(({ endpoint }) => endpoint.stop())), 60_000);
    } finally {
      vi.useRealTimers();
      process.memoryUsage.rss = rss;
    }
  });

  return () => cluster;
}
