import { describe, expect, it, vi } from "vitest";
import { memoryStore, type Store } from "../../src/index.js";
import { counter } from "../support/rooms/room-apps.js";
import { pass, RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const readiness = (...nodes: RoomNode[]) => nodes.map(({ core }) => core.ready);

// The name of a store decides a tie, so each case runs with a name before "memory", and with one after it.
describe.each(["a", "z"])("of linked nodes with the stores memory and %s", (name) => {
  const otherStore = (): Store => ({ ...memoryStore(), name });

  async function startBoth(clockAheadMs = 0) {
    const older = await cluster().start(counter);
    await pass(1_000);
    vi.setSystemTime(Date.now() + clockAheadMs);
    return { older, younger: await cluster().start(counter, { store: otherStore() }) };
  }

  it.each([0, -3_600_000])("the younger is not ready, with its clock %i ms ahead", async (aheadMs) => {
    const { older, younger } = await startBoth(aheadMs);

    expect(readiness(older, younger)).toEqual([true, false]);
    await expect(younger.join("room:1")).rejects.toThrow("nodes have no common store");
    expect(younger.log.join()).toContain("this younger node is not ready");
    expect(older.log.join()).toContain("the younger peer serves no rooms");
    expect(older.core.statuses?.takingClients()).toEqual([]);
  });

  it("the older runs all calls and timers without a delay", async () => {
    const { older } = await startBoth();
    const rooms = Array.from({ length: 10 }, (_, index) => older.endpoint.room(`room:${index}`));

    await settled(Promise.all(rooms.map((room) => room.call("tick", { until: 1 }))), 100);
    await pass(1_100);

    for (const room of rooms) expect(await settled(room.state())).toMatchObject({ count: 1 });
  });

  it.each([0, 1, 2, 3])("one is ready if they start %i ms apart", async (apartMs) => {
    const first = new RoomNode(cluster(), "n1", counter, {});
    const second = new RoomNode(cluster(), "n2", counter, { store: otherStore() });
    cluster().nodes.push(first, second);

    const starting = first.core.start();
    if (apartMs > 0) await pass(apartMs);
    await settled(Promise.all([starting, second.core.start()]));
    await pass(50);

    expect(readiness(first, second).sort()).toEqual([false, true]);
  });

  it("a third node with the store of the older takes its place", async () => {
    const { older, younger } = await startBoth();
    const third = await cluster().start(counter);

    await settled(older.endpoint.stop());
    await pass(30_000);

    expect(readiness(third, younger)).toEqual([true, false]);
  });

  it("the older keeps its place if it crashes and restarts", async () => {
    const { older, younger } = await startBoth();
    older.kill();
    await pass(10_000);

    expect(readiness(await cluster().start(counter), younger)).toEqual([true, false]);
  });

  it("the younger serves rooms when the older has gone", async () => {
    const { older, younger } = await startBoth();
    older.kill();
    await pass(10_000);
    expect(younger.core.ready).toBe(false);

    await pass(10_000);
    expect(younger.core.ready).toBe(true);
    expect((await younger.join("room:1")).state).toMatchObject({ count: 0 });
  });
});
