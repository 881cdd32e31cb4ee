import * as simurgh from "simurgh";
import * as nats from "simurgh/nats";
import * as postgres from "simurgh/postgres";
import * as redis from "simurgh/redis";
import { type CreateHistoryStores, historyStoreCases } from "simurgh/testing";
import { expect, it, onTestFinished } from "vitest";
import { defaultLimits, type HistoryLimits } from "../../../src/options/history-limits.js";
import { systemParts } from "../engines/pubsub-engines.js";
import { freePort } from "../http.js";
import { lastRelease, loadRelease, type Release } from "../releases/releases.js";
import { newPrefix } from "../stores/room-stores.js";
import { until } from "../wait.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "./resuming-client.js";

/** A store on a server of the test. */
export interface HistoryServer {
  createStore(prefix: string): simurgh.Store;
  /** Kills the server, and starts it again with its data. */
  crash(): Promise<void>;
}

type CreateEngine = (code: Release) => simurgh.PubSubAdapter;

const currentCode: Release = { ...simurgh, ...nats, ...postgres, ...redis };

/** Opens the histories of several nodes. `losesNotices`: as if every node was split from all others. */
export function historiesOf(createStore: () => simurgh.Store, losesNotices: boolean): CreateHistoryStores {
  return (listeners, limits) => {
    const store = createStore();
    const subscribers = new Set<{ node: number; channel: string; receive: (data: Uint8Array) => void }>();

    const open = async (listener: simurgh.HistoryListener, node: number) => {
      const history = await store.history?.({
        ...systemParts,
        listener,
        limits: { ...defaultLimits, ...limits },
        publish(channel, data) {
          const others = [...subscribers].filter((one) => one.channel === channel && one.node !== node);
          if (!losesNotices) for (const { receive } of others) setImmediate(receive, data);
        },
        subscribe(channel, receive) {
          const subscriber = { node, channel, receive };
          subscribers.add(subscriber);
          return { ready: undefined, end: () => void subscribers.delete(subscriber) };
        },
      });
      return history ?? expect.fail("the store keeps no history");
    };
    return Promise.all(listeners.map(open));
  };
}

interface NodeOptions {
  readonly code?: Release;
  readonly isSplit?: boolean;
}

/** Starts nodes of one cluster, by default a mesh. In a mesh, a node that gets `isSplit` knows no other. */
function clusterOfNodes(createEngine?: CreateEngine) {
  const peers: string[] = [];

  return async (name: string, store?: simurgh.Store, options: NodeOptions = {}) => {
    const { code = currentCode, isSplit = false } = options;
    const room = code
      .channel<{ new_msg: object }>()
      .history("new_msg")
      .join(() => ({ node: name }))
      .on("new_msg", (ch, payload) => ch.broadcast("new_msg", Object(payload)));

    const port = await freePort();
    const endpoint = code.createEndpoint({
      name,
      logger: false,
      sockets: { "/socket": code.socket().channel("room:*", room) },
      pubsub:
        createEngine?.(code) ??
        code.mesh({
          secret: "a secret of enough bytes for all",
          listen: { port },
          peers: isSplit ? [] : [...peers],
        }),
      ...(store && { store }),
    });
    onTestFinished(() => endpoint.stop());
    if (!isSplit) peers.push(`127.0.0.1:${port}`);

    return { endpoint, ...(await endpoint.listen({ port: 0, host: "127.0.0.1" })) };
  };
}

async function join(name: string, port: number, position = ""): Promise<ResumingClient> {
  const client = new ResumingClient(name, port, "websocket", position);
  onTestFinished(() => client.end());

  await until(() => client.isJoined && client.position !== position, `${name} has joined`);
  return client;
}

async function pushAll(clients: readonly ResumingClient[], count: number): Promise<void> {
  for (let round = 0; round < count; round++) for (const client of clients) client.push();
  await until(() => clients.every(({ waiting }) => waiting === 0), "all pushes are answered");
}

/** Clients of three nodes push before, during and after a fault of the store, which must lose nothing and warn nobody. */
export async function pushThrough(store: simurgh.Store, fault: () => Promise<void>): Promise<void> {
  const startNode = clusterOfNodes();
  const nodes = [await startNode("a", store), await startNode("b", store), await startNode("c", store)];
  const clients = await Promise.all(nodes.map(({ port }, index) => join(`c${index}`, port)));

  for (let round = 0; round < 5; round++) await pushAll(clients, 3);
  await Promise.all([pushAll(clients, 10), fault()]);
  await pushAll(clients, 10);

  // A push that has timed out may still arrive. Once a later one is confirmed, the clients have all that they will get.
  const refusalsBefore = clients.flatMap(({ refusals }) => refusals);
  await pushAll(clients, 1);
  expect(clients.flatMap(({ refusals }) => refusals)).toEqual(refusalsBefore);
  await untilCaughtUp(clients);

  expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
  expect(clients[0]?.received).not.toContain("told");
  for (const { received } of clients) expect(received).toEqual(clients[0]?.received);
}

/** Each retry has another label than its first copy: on the same node, in the same turn, and on another node. */
export async function expectLabels(store: simurgh.Store): Promise<void> {
  const ignoring = { deliver() {}, missed() {} };
  const histories = await historiesOf(() => store, false)([ignoring, ignoring, ignoring]);
  onTestFinished(async () => void (await Promise.all(histories.map((history) => history.stop()))));
  const [first = expect.fail(), second = expect.fail(), reader = expect.fail()] = histories;
  const append = (history: simurgh.HistoryStore, id: string) =>
    history.append("room:1", { id, data: Buffer.from("data") });

  await Promise.all([append(first, "a/0!of:x-1"), append(first, "a/0!of:ended"), append(first, "b/0")]);
  expect(await append(first, "a/0")).toBe(false);
  expect(await append(second, "a/0!of:y-1")).toBe(false);
  expect(await append(second, "b/0!of:x-1")).toBe(false);
  await append(second, "c/0!of:x-1");

  reader.open("room:1");
  await reader.resume("room:1");
  const { messages } = reader.replay("room:1", "-9");
  expect(messages.map(({ id }) => id)).toEqual(["a/0!of:x-1", "b/0", "c/0!of:x-1"]);
}

/** The tests that the history of each store passes. Call it within `describe`. */
export function testStoreHistory(server: HistoryServer): void {
  const newStore = () => server.createStore(newPrefix());
  const message = (id: string, bytes = 10) => ({ id, data: Buffer.alloc(bytes, id) });

  /** Two histories, of which the second has a topic open and records what it delivers. */
  async function openPair(limits: Partial<HistoryLimits> = {}, store = newStore()) {
    const received: string[] = [];
    const ignoring = { deliver: () => {}, missed: () => {} };
    const recording: simurgh.HistoryListener = {
      deliver: (_topic, { id }) => received.push(id),
      missed: () => received.push("told"),
    };

    const [writer = expect.fail(), reader = expect.fail()] = await historiesOf(() => store, false)(
      [ignoring, recording],
      limits,
    );
    onTestFinished(async () => void (await Promise.all([writer.stop(), reader.stop()])));
    reader.open("room:1");
    await reader.resume("room:1");
    return { writer, reader, received };
  }

  it.each(historyStoreCases(historiesOf(newStore, false)))("$name", ({ run }) => run());

  it("delivers large messages, and bursts of them, in order", async () => {
    const { writer, received } = await openPair();
    const ids = Array.from({ length: 12 }, (_, n) => `m${n}`);

    await Promise.all(ids.map((id) => writer.append("room:1", message(id, 200_000))));
    await until(() => received.length >= ids.length, "all messages arrive");
    expect(received).toEqual(ids);
  });

  it("keeps the label of an id, and ignores it when it deduplicates", () => expectLabels(newStore()));

  it("gives a new node the latest messages of a long history, and knows earlier ids", async () => {
    const store = newStore();
    const first = await openPair({ messages: 20 }, store);
    for (let n = 1; n <= 300; n++) await first.writer.append("room:1", message(`m${n}`));

    const { writer, reader, received } = await openPair({ messages: 20 }, store);
    const latest = Array.from({ length: 20 }, (_, n) => `m${281 + n}`);
    expect(reader.replay("room:1", "-50").messages.map(({ id }) => id)).toEqual(latest);

    for (const id of ["m150", "m301"]) await writer.append("room:1", message(id));
    await until(() => received.includes("m301"), "the new message arrives");
    expect(received).toEqual(["m301"]);
  });

  it("tells clients that the server has crashed, keeps its messages, and goes on", async () => {
    const { writer, reader, received } = await openPair();
    const { position } = reader.replay("room:1");
    await writer.append("room:1", message("before"));
    await until(() => received.length === 1, "the first message arrives");

    await server.crash();
    await until(
      () => writer.append("room:1", message("after")).then(() => true),
      "the store accepts a message",
    );

    await until(() => received.includes("after"), "the second message arrives");
    expect(received).toEqual(["before", "told", "after"]);
    expect(reader.replay("room:1", position)).toMatchObject({
      recovered: false,
      messages: [{ id: "before" }, { id: "after" }],
    });
  });

  it("has one order on both sides of a split, and outlives all nodes", async () => {
    const store = newStore();
    const startNode = clusterOfNodes();
    const nodes = [
      await startNode("a", store),
      await startNode("b", store),
      await startNode("c", store, { isSplit: true }),
    ];
    const clients = await Promise.all(nodes.map(({ port }, index) => join(`c${index}`, port)));
    const [first = expect.fail()] = clients;
    const start = first.position;

    await pushAll(clients, 30);
    await untilCaughtUp(clients);
    expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
    for (const { received } of clients) expect(received).toEqual(first.received);

    for (const client of clients) client.end();
    await Promise.all(nodes.map(({ endpoint }) => endpoint.stop()));

    const late = await join("late", (await clusterOfNodes()("d", store)).port, start);
    await until(() => late.received.length >= 90, "the messages are replayed");
    expect(late.received).toEqual(first.received);
  });

  it("goes on in a rolling deploy from the last release", async () => {
    expect(await deployFromLastRelease(newStore(), { isOldInStore: true })).toEqual([
      { from: "onNew", n: 4 },
    ]);
  });
}

interface DeployOptions {
  /** Whether the old node has the store too. */
  readonly isOldInStore: boolean;
  /** Default: a mesh. */
  readonly createEngine?: CreateEngine;
}

/** A node joins one of the last release, and a client moves to it. Resolves with what the client receives after its move. */
export async function deployFromLastRelease(
  store: simurgh.Store | undefined,
  { isOldInStore, createEngine }: DeployOptions,
): Promise<unknown[] | "refused"> {
  const startNode = clusterOfNodes(createEngine);
  const code = await loadRelease(lastRelease);
  const old = await startNode("old", isOldInStore ? store : undefined, { code });
  const onOld = await join("onOld", old.port);
  await pushAll([onOld], 3);

  const fresh = await startNode("new", store);
  if (!fresh.endpoint.ready) return "refused";
  const onNew = await join("onNew", fresh.port);
  await pushAll([onOld, onNew], 3);

  await until(
    () => onOld.received.length >= 9 && onNew.received.length >= 6,
    "live messages reach both nodes",
  );
  expect(onOld.received.slice(3)).toEqual(onNew.received);
  expect([onNew.numbersOf("onOld"), onNew.numbersOf("onNew")]).toEqual([
    [4, 5, 6],
    [1, 2, 3],
  ]);

  onOld.end();
  const { position } = onOld;
  await pushAll([onNew], 1);

  const moved = await join("moved", fresh.port, position);
  await until(() => moved.numbersOf("onNew").includes(4), "the missed message arrives");
  return moved.received;
}

/** For stores whose nodes tell each other of new messages through the engine. */
export function testLostNotices(createStore: HistoryServer["createStore"]): void {
  const cases = historyStoreCases(historiesOf(() => createStore(newPrefix()), true));
  it.each(cases)("without any notice, $name", ({ run }) => run());
}
