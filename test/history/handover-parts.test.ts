import { describe, expect, it, onTestFinished } from "vitest";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { channel, memoryStore, type Store, socket } from "../../src/index.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { unusedHistory } from "../support/history/unused-history.js";
import { slowTest } from "../support/rounds.js";

const DAY_MS = 86_400_000;

const chat = channel<{ new_msg: object }>()
  .history("new_msg")
  .join(() => {});

const game = channel()
  .state(() => ({}))
  .join(() => {});

/** A mark that expires, in a store that can fail. */
class Mark {
  fails = false;
  readonly #clock: FakeClock;
  #untilMs = 0;

  constructor(clock: FakeClock) {
    this.#clock = clock;
  }

  async isSet() {
    this.#requireStore();
    return this.#untilMs > this.#clock.now();
  }

  async set() {
    this.#requireStore();
    this.#untilMs = this.#clock.now() + DAY_MS;
  }

  async clear() {
    this.#requireStore();
    this.#untilMs = 0;
  }

  #requireStore() {
    if (this.fails) throw new Error("the store is away");
  }
}

function newCluster({ statusPeriodMs = 1_000, idlePeriodMs = 0 } = {}) {
  const cluster = new FakeCluster(new FakeClock());
  const { clock } = cluster;
  const handoverMark = new Mark(clock);
  const store = { ...memoryStore(), history: async () => ({ ...unusedHistory, handoverMark }) };

  /** Resolves when the node is ready. With `roomStore`, the node also has rooms. */
  async function start(name: string, history: "in the store" | "in the engine", roomStore?: Store) {
    const chats = socket().channel("room:*", chat);
    const logger = new MemoryLogger();
    const core = new EndpointCore({
      name,
      host: undefined,
      sockets: { "/socket": roomStore ? chats.channel("game:*", game) : chats },
      adapter: { ...cluster.createAdapter(), idlePeriodMs, history: () => unusedHistory },
      ...(roomStore && { store: roomStore }),
      ...(history === "in the store" && { store: { ...store, ...roomStore } }),
      fleet: { statusPeriodMs, processLoad: { eventLoop: () => 0, rssBytes: () => 0 } },
      signerFor: undefined,
      clock,
      random: { fraction: () => 0, bytes: (length) => Buffer.alloc(length, name) },
      logger,
    });
    onTestFinished(() => core.stop());

    const starting = core.start();
    await turn();
    let waitedMs = 0;
    for (; !core.ready && waitedMs < 20_000; waitedMs += 10) await clock.advance(10, turn);
    await starting;

    const knowsOfOldNodes = logger.at("info").some((line) => line.startsWith("history handover began"));
    return { waitedMs, knowsOfOldNodes, logger, statuses: core.statuses, stop: () => core.stop() };
  }

  return { cluster, handoverMark, start, pass: (ms: number) => clock.advance(ms, turn) };
}

/** A starting endpoint looks at its history every 10 ms. */
const AT_ONCE_MS = 10;

describe("a starting node whose history is in a store", () => {
  it("waits for old nodes only at the first start with the store, also if no other node runs later", async () => {
    const { start } = newCluster();
    const first = await start("first", "in the store");
    expect(first.waitedMs).toBeGreaterThanOrEqual(1_250);
    await first.stop();

    for (const name of ["second", "third"])
      expect((await start(name, "in the store")).waitedMs).toBeLessThanOrEqual(AT_ONCE_MS);
  });

  it("waits at most 5 s for them, however seldom nodes send their status", async () => {
    const { waitedMs } = await newCluster({ statusPeriodMs: 120_000 }).start("first", "in the store");
    expect(waitedMs).toBeLessThanOrEqual(5_000 + AT_ONCE_MS);
  });

  slowTest("does not wait beside a node that has run for days", async () => {
    const { start, pass } = newCluster({ statusPeriodMs: 120_000 });
    await start("first", "in the store");
    await pass(2 * DAY_MS);

    expect((await start("second", "in the store")).waitedMs).toBeLessThanOrEqual(AT_ONCE_MS);
  });

  it("knows of an old node before it is ready, also beside a node that has the store", async () => {
    const { start } = newCluster();
    await start("old", "in the engine");

    for (const name of ["first", "second"])
      expect(await start(name, "in the store")).toMatchObject({ knowsOfOldNodes: true });
  });

  it("knows of an old node that is silent for half a second", async () => {
    const { cluster, start } = newCluster();
    await start("old", "in the engine");
    cluster.cutOff(["old"], false);
    cluster.clock.after(500, () => cluster.heal(false));

    expect(await start("new", "in the store")).toMatchObject({ knowsOfOldNodes: true });
  });

  it("knows of an idle old node that has missed its connect", async () => {
    const { cluster, start, pass } = newCluster({ idlePeriodMs: 60_000 });
    await start("old", "in the engine");
    await pass(5_000);
    cluster.reportsStarts = false;

    expect(await start("new", "in the store")).toMatchObject({ knowsOfOldNodes: true });
  });

  it("knows of old nodes after a rollback, and waits no more when the next handover has ended", async () => {
    const { start, pass } = newCluster();
    const first = await start("first", "in the store");
    const old = await start("old", "in the engine");
    await pass(100);
    await first.stop();

    const second = await start("second", "in the store");
    expect(second.knowsOfOldNodes).toBe(true);

    await old.stop();
    await pass(121_000);
    expect((await start("third", "in the store")).waitedMs).toBeLessThanOrEqual(AT_ONCE_MS);
  });

  it.each([
    ["continues the handover beside an old node with the same rooms", true],
    ["ends the handover beside an old node with other rooms", false],
  ])("%s", async (_rule, sharesRooms) => {
    const { handoverMark, start, pass } = newCluster();
    const roomStore = memoryStore();
    await start("new", "in the store", roomStore);
    await start("old", "in the engine", sharesRooms ? roomStore : memoryStore());
    await pass(125_000);

    expect(await handoverMark.isSet()).toBe(!sharesRooms);
  });

  it("waits and warns if the store fails, and sets the mark later", async () => {
    const { handoverMark, start, pass } = newCluster();
    handoverMark.fails = true;

    const { waitedMs, logger } = await start("first", "in the store");
    expect(waitedMs).toBeGreaterThanOrEqual(1_250);
    expect(logger.at("warn")).toEqual(["handover mark not read", "handover mark not written"]);

    handoverMark.fails = false;
    await pass(60_000);
    expect(await handoverMark.isSet()).toBe(true);
  });
});

describe("a quiet node", () => {
  it.each([
    ["in the store", 5],
    ["in the engine", 10],
  ] as const)("whose history is %s sends %i statuses in 10 s, and stays current", async (history, count) => {
    const { start, pass } = newCluster();
    const { statuses } = await start("first", history);
    await start("second", history);
    await pass(5_000);

    const heardAtMs = new Set<number | undefined>();
    for (let look = 0; look < 100; look++) {
      await pass(100);
      heardAtMs.add(statuses?.takingClients()[0]?.measuredAtMs);
    }

    expect(heardAtMs.size).toBe(count);
    expect(heardAtMs).not.toContain(undefined);
  });
});
