import { describe, expect, it, vi } from "vitest";
import { receiptsKey } from "../../src/rooms/storage/system-keys.js";
import { useWorld } from "../simulator/tunnels/use-world.js";
import type { World } from "../simulator/tunnels/world.js";
import { settled } from "../support/rooms/room-cluster.js";

const forEver = { timeoutMs: Number.POSITIVE_INFINITY };
const range = (from: number, count: number) => Array.from({ length: count }, (_, index) => from + index);

const createWorld = useWorld();

async function start(options: object = forEver) {
  const world = createWorld();
  const node = await world.startNode();
  const tab = world.openTab();
  const open = tab.open(options);
  await world.pass(500);
  return { world, node, tab, ...open };
}

/** Other clients push until the first one's receipt has left the record. */
async function crowd(world: World, clients: number) {
  const { offlineUntilMs } = world;
  world.offlineUntilMs = 0;

  for (const id of range(1_000, clients)) {
    const tab = world.openTab();
    void tab.open(forEver).add(id);
    await world.pass(400);
    tab.close();
  }
  world.offlineUntilMs = offlineUntilMs;
}

describe("an action with a long timeout", () => {
  const ways = [
    ["of its push", {}, { timeoutMs: 600_000 }],
    ["of Infinity", {}, forEver],
    ["of its channel", forEver, {}],
  ] as const;
  const losses = ["replies", "everything", undefined] as const;

  it.each(ways.flatMap(([name, ...rest]) => losses.map((loses) => [name, loses, ...rest] as const)))(
    "is stored once with a timeout %s, if the tunnel loses %s",
    async (_, loses, ofChannel, ofPush) => {
      const { world, tab, add, board } = await start(ofChannel);
      world.goOffline(loses);

      const replied = add(1, ofPush, "hello");
      for (const id of [-2, 3]) void add(id, ofPush);
      await world.waitLong();
      void add(4, ofPush);
      expect(board.pendingCount).toBe(4);

      await world.restart();
      await world.goOnline();
      expect((await world.stored()).items).toEqual([1, 3, 4]);
      expect([...tab.outcomes.values()]).toEqual(["ok", "negative", "ok", "ok"]);
      expect(await replied).toEqual({ echo: "hello" });
      expect(board.pendingCount).toBe(0);
    },
  );

  it("still ends at its timeout, and says whether it may have run", async () => {
    const { world, add } = await start({ timeoutMs: 100_000 });
    world.goOffline("replies");
    const sent = add(1);
    await world.leap(90_000);
    const unsent = add(2);
    await world.waitLong();

    await expect(sent).rejects.toMatchObject({ status: "timeout", mayHaveRun: true });
    await expect(unsent).rejects.toMatchObject({ status: "timeout", mayHaveRun: false });
  });

  it("doesn't make a push without one wait, which is rolled back after a minute", async () => {
    const { world, tab, add } = await start({});
    world.goOffline();
    void add(1, forEver);
    void add(2);
    await world.waitLong();
    await world.goOnline();

    expect([tab.outcomes.get(1), tab.outcomes.get(2)]).toEqual(["ok", "timeout"]);
    expect((await world.stored()).items).toEqual([1]);
  });

  it("is not sent again to a regular handler, which may have run it", async () => {
    const { world, board } = await start();
    world.goOffline("replies");
    const sent = board.push("handle", { id: 1 });
    await world.waitLong();
    const unsent = board.push("handle", { id: 2 });
    await world.goOnline();

    await expect(sent).rejects.toMatchObject({ reason: "outcome unknown", mayHaveRun: true });
    await unsent;
    expect(world.handled).toEqual([1, 2]);
  });

  const forgettings: Record<string, (world: World) => Promise<unknown>> = {
    "the store was restored": async (world) => {
      await world.changeRecord((record) => ({ ...record, queues: { since: 0 }, storeEpoch: "before" }));
    },
    "a writer has dropped the receipts": (world) => world.changeRecord(({ queues: _, ...record }) => record),
    "the archive is lost": async (world) => {
      await crowd(world, 40);
      await world.waitLong();
      await world.cluster.loseRoom(receiptsKey("room:1"));
      await world.restart();
    },
  };

  it.each(Object.keys(forgettings))("is never run twice if %s, and its outcome is unknown", async (name) => {
    const { world, tab, add } = await start();
    world.goOffline("replies");
    const sent = add(1);
    await world.waitLong();
    void add(2);

    await forgettings[name]?.(world);
    await world.goOnline();
    await expect(sent).rejects.toMatchObject({ reason: "outcome unknown", mayHaveRun: true });
    expect(tab.outcomes.get(2)).toBe("ok");
    expect((await world.stored()).items.filter((id) => id < 1_000)).toEqual([1, 2]);
  });

  it("says that it may have run if its room was replaced", async () => {
    const { world, add } = await start();
    world.goOffline("replies");
    const sent = add(1);
    await world.waitLong();
    const unsent = add(2);

    await world.cluster.loseRoom("room:1");
    await world.restart();
    await world.goOnline();
    await expect(sent).rejects.toMatchObject({ reason: "room ended", mayHaveRun: true });
    await expect(unsent).rejects.toMatchObject({ reason: "room ended", mayHaveRun: false });
  });

  it("is found in the archive a week later, which the record doesn't repeat and an erase removes", async () => {
    const { world, tab, add } = await start();
    world.goOffline("replies");
    for (const id of [1, -2]) void add(id);
    await world.pass(500);
    await crowd(world, 80);
    await world.waitLong();

    const store = await world.cluster.open();
    const { queues } = JSON.parse((await store.read("room:1")).record ?? "");
    expect(queues.receipts?.length ?? 0).toBeLessThan(40);

    // As after a restart of the store's server.
    world.cluster.storeEpoch = "next";
    const node = await world.restart({}, 7 * 86_400_000);
    await world.goOnline();
    expect([...tab.outcomes.values()]).toEqual(["ok", "negative"]);
    expect((await world.stored()).items.filter((id) => id < 1_000)).toEqual([1]);

    await settled(node.endpoint.storedRooms.erase("room:1"));
    expect(await store.tags([receiptsKey("room:1")])).toEqual([undefined]);
  });

  it("tells its status if the reply was too large to remember", async () => {
    const { world, add } = await start();
    world.goOffline("replies");
    const sent = add(1, {}, "x".repeat(20_000));
    await world.waitLong();
    await world.restart();
    await world.goOnline();

    await expect(sent).rejects.toMatchObject({ reason: "reply lost", response: { status: "ok" } });
    expect((await world.stored()).items).toEqual([1]);
  });

  it.each([
    ["the node's memory", { rooms: { memoryBytesMax: 1_000_000 } }, {}],
    ["the socket's rate", {}, { messagesPerS: 20, messagesBurstMax: 20 }],
  ])("is never shed, and keeps its order, when %s holds it up", async (_, options, limits) => {
    const world = createWorld();
    await world.startNode({ limits }, options);
    const tab = world.openTab();
    const { add } = tab.open(forEver);
    await world.pass(500);

    for (const id of range(1, 500)) void add(id);
    await world.leap(300_000);
    expect((await world.stored()).items).toEqual(range(1, 500));
    expect(new Set(tab.outcomes.values())).toEqual(new Set(["ok"]));
  });

  it("is refused if too many bytes wait, and the earlier ones stay", async () => {
    const { world, tab, add, board } = await start();
    world.goOffline();
    for (const id of range(1, 20)) void add(id, {}, "x".repeat(450_000));
    await world.pass(1);

    expect(board.pendingCount).toBe(17);
    expect([...tab.outcomes]).toEqual(range(18, 3).map((id) => [id, "too many waiting pushes"]));
  });

  it("doesn't apply a backlog again for each step of a drag, or for each reply", async () => {
    const update = vi.fn((state, { id }) => ({ ...state, items: [...state.items, id] }));
    const { world, add, shown, board } = await start({ ...forEver, optimistic: { add: update } });
    board.onState(() => {});
    world.goOffline();

    for (const id of range(1, 300)) void add(id);
    for (const id of range(2_000, 50)) {
      void add(id, { latest: true });
      await world.pass(16);
      expect(shown()?.slice(-2)).toEqual([300, id]);
    }
    expect(update).toHaveBeenCalledTimes(350);

    const announced = vi.fn();
    board.onPending(announced);
    await world.goOnline();
    expect(announced.mock.calls.length).toBeLessThan(30);
    expect(shown()).toEqual([...range(1, 300), 2_049]);
    expect(update.mock.calls.length).toBeLessThan(2_000);
  });
});

describe("a page with pending pushes", () => {
  function watchPage() {
    const page = new EventTarget();
    const listeners = new Set();
    vi.stubGlobal("addEventListener", (type: string, listener: () => void) => {
      if (type === "beforeunload") listeners.add(listener);
      page.addEventListener(type, listener);
    });
    vi.stubGlobal("removeEventListener", (type: string, listener: () => void) => {
      listeners.delete(listener);
      page.removeEventListener(type, listener);
    });
    return { listeners, asks: () => !page.dispatchEvent(new Event("beforeunload", { cancelable: true })) };
  }

  it.each([undefined, "everything"] as const)(
    "asks before it's left while the network loses %s",
    async (loses) => {
      const { listeners, asks } = watchPage();
      const { world, add, board } = await start();
      const counts: number[] = [];
      board.onPending(() => counts.push(board.pendingCount));

      void add(1);
      expect(asks()).toBe(false);
      await world.pass(500);
      expect(listeners.size).toBe(0);

      world.goOffline(loses);
      void add(2);
      await world.pass(2_500);
      expect(asks()).toBe(true);

      await world.goOnline();
      expect([asks(), listeners.size]).toEqual([false, 0]);
      expect(counts).toEqual([1, 0, 1, 0]);
    },
  );

  it.each([
    ["works", false],
    ["full", true],
    ["missing", true],
  ] as const)("with keep, where IndexedDB is as in '%s', asks: %s", async (storage, isAsked) => {
    const { asks } = watchPage();
    const world = createWorld();
    world.profile.storage = storage;
    await world.startNode();
    const { add } = world.openTab().open();
    await world.pass(1_500);

    world.goOffline();
    void add(1);
    await world.pass(100);
    expect(asks()).toBe(isAsked);
  });
});

describe("a page after a migration", () => {
  it.each([
    ["has seen the first version", {}, { version: 2 }, "outdated page"],
    ["states the first version", { version: 1 }, { version: 2 }, "outdated page"],
    ["is older than the oldest that can read it", {}, { version: 3, oldestPageVersion: 2 }, "outdated page"],
    ["can read the new state", {}, { version: 2, oldestPageVersion: 1 }, "ok"],
    ["meets the same version", { version: 1 }, {}, "ok"],
  ])("that %s", async (_, options, app, outcome) => {
    const { world, tab, add, board } = await start({ ...forEver, ...options });
    world.goOffline();
    void add(1);
    await world.restart(app);
    await world.goOnline();

    expect(tab.outcomes.get(1)).toBe(outcome);
    expect((await world.stored()).items).toEqual(outcome === "ok" ? [1] : []);
    expect([board.status, board.error?.reason]).toEqual(
      outcome === "ok" ? ["joined", undefined] : ["closed", outcome],
    );
  });

  it("stays outdated after a rejoin and in other rooms, and never gets the new state", async () => {
    const { world, tab, board } = await start();
    await world.restart({ version: 2 });
    await world.goOnline();

    await expect(settled(board.rejoin())).rejects.toMatchObject({ reason: "outdated page" });
    await expect(board.push("add", { id: 1 })).rejects.toMatchObject({ reason: "outdated page" });
    const other = tab.open({}, "room:2").board;
    await world.pass(500);
    expect([other.error?.reason, other.state]).toEqual(["outdated page", undefined]);
  });

  it("is closed at its first join if it states an older version", async () => {
    const world = createWorld();
    await world.startNode({ version: 2 });
    const tab = world.openTab();
    const { board, add } = tab.open({ version: 1 });
    void add(1);
    await world.pass(500);

    expect([board.error?.reason, board.state, tab.outcomes.get(1)]).toEqual([
      "outdated page",
      undefined,
      "outdated page",
    ]);
  });

  it("waits for a newer node if it states a newer version", async () => {
    const { world, board } = await start({ version: 2 });
    expect([board.status, board.error?.reason, board.state]).toEqual([
      "errored",
      "room needs a newer release",
      undefined,
    ]);

    await world.restart({ version: 2 });
    await world.goOnline();
    expect(board.status).toBe("joined");
  });

  it("gets no ok from a newer writer while its own node is still the old one", async () => {
    const { world, node, tab, add } = await start({});
    await world.startNode({ version: 2 });
    // As when it drains.
    Object(node.core).rooms.served.host.peers.setStage("draining");

    void add(1);
    await world.pass(2_000);
    expect(tab.outcomes.get(1)).toBe("outdated page");
    expect((await world.stored()).items).toEqual([]);
  });
});
