import { channel, type Task } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import {
  delay,
  forEver,
  pass,
  type RoomNode,
  runningTasks,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type State = { text: string; list: number[] };

/** `states` has what each attempt has read at its start. */
function roomWithTasks(
  textLength: number,
  work: (task: Task<State, Record<never, never>>) => Promise<unknown>,
) {
  const states: State[] = [];
  const room = channel<Record<never, never>>()
    .state((): State => ({ text: "x".repeat(textLength), list: [] }))
    .join(() => {})
    .task("work", (task) => {
      states.push(task.state);
      return work(task);
    })
    .action("start", z.object({ count: z.number() }), (room, { count }) => {
      for (let key = 0; key < count; key++) room.start("work", String(key));
    });
  return { room, states };
}

function start({ endpoint }: RoomNode, count: number, topic = "room:1"): Promise<unknown> {
  return settled(endpoint.room(topic).call("start", { count }));
}

describe("rooms.tasksMax", () => {
  it("lets further tasks of a room wait for a free place", async () => {
    const { room, states } = roomWithTasks(0, () => delay(2_000));
    const node = await cluster().start(room, { rooms: { tasksMax: 2 } });
    await start(node, 5);

    await pass(1_900);
    expect(states).toHaveLength(2);
    await pass(1_000);
    expect(states).toHaveLength(4);
    await pass(5_000);
    expect(states).toHaveLength(5);
    expect(runningTasks(node)).toBe(0);
  });

  it("holds for rooms that commit at the same time, and forgets no room that waits long", async () => {
    const { room, states } = roomWithTasks(0, () => delay(15_000));
    const node = await cluster().start(room, { rooms: { tasksMax: 3 } });
    const calls = [1, 2, 3, 4, 5].map((id) => node.endpoint.room(`room:${id}`).call("start", { count: 1 }));
    await settled(Promise.all(calls));

    await pass(14_000);
    expect(states).toHaveLength(3);
    await pass(3_000);
    expect(states).toHaveLength(5);
  });

  it("leaves further tasks to the other nodes", async () => {
    const { room, states } = roomWithTasks(0, forEver);
    const nodes = await cluster().startThree(room, { rooms: { tasksMax: 2 } });
    await start(nodes[0], 7);
    await pass(5_000);

    expect(nodes.map(runningTasks)).toEqual([2, 2, 2]);
    expect(states).toHaveLength(6);
  });
});

describe("the state of a task", () => {
  it.each([0, 200_000])("is its own copy, with a text of %i characters", async (textLength) => {
    const { room, states } = roomWithTasks(textLength, async (task) => task.state.list.push(1));
    const node = await cluster().start(room);
    await start(node, 3);
    await pass(100);

    expect(states.map(({ list }) => list)).toEqual([[1], [1], [1]]);
    expect(await settled(node.endpoint.room("room:1").state())).toMatchObject({ list: [] });
  });

  it("is shared and frozen when the copies have 4 MB, until their tasks have ended", async () => {
    const { room, states } = roomWithTasks(200_000, () => delay(1_000));
    const node = await cluster().start(room);
    await start(node, 250);
    await pass(2_000);

    const shared = states.filter((state) => Object.isFrozen(state) && Object.isFrozen(state.list));
    expect(states).toHaveLength(250);
    expect(shared).toHaveLength(250 - 19);
    expect(new Set(shared).size).toBe(1);

    await start(node, 2);
    await pass(100);
    expect(states.slice(250).map(Object.isFrozen)).toEqual([false, false]);
  });

  it.each<[string, (state: State) => unknown]>([
    ["adds an item", (state) => state.list.push(1)],
    ["sets a key", (state) => Object.assign(state, { text: "" })],
    ["deletes a key", (state) => delete (state as Partial<State>).list],
  ])("is a copy again for a task that %s, and no attempt counts as failed", async (_what, change) => {
    const done = new Set<string>();
    let atOnce = 0;
    let atOnceMax = 0;
    const { room } = roomWithTasks(200_000, async (task) => {
      change(task.state);
      atOnceMax = Math.max(atOnceMax, ++atOnce);
      await delay(1_000);
      atOnce--;
      done.add(task.key);
    });
    const node = await cluster().start(room, { rooms: { memoryBytesMax: 40_000_000 } });
    await start(node, 100);
    await pass(8_000);

    expect(done.size).toBe(100);
    // The first 19 attempts have copies. Half of the memory holds up to 25 more, of 0.8 MB each.
    expect(atOnceMax).toBeLessThanOrEqual(19 + 25);
    expect(node.endpoint.stats().rooms?.crashes_total).toBe(0);
    expect(node.log.join()).toContain("starts again with a copy");
  });

  it("is a copy again for a task that changes it within an update", async () => {
    const { room } = roomWithTasks(200_000, async (task) => {
      await task.update(({ state }) => void state.list.push(task.state.list.push(0)));
      if (Number(task.key) < 19) await forEver();
    });
    const node = await cluster().start(room);
    await start(node, 20);
    await pass(3_000);

    expect(await settled(node.endpoint.room("room:1").state())).toHaveProperty("list.length", 20);
  });

  it("is a copy in the updates of a task that has cloned a part of a large state after its update", async () => {
    const lengths: number[] = [];
    const { room } = roomWithTasks(10, async (task) => {
      let kept: number[] = [];
      await task.update(({ state }) => void Object.assign(state, { list: Array(2_000).fill(0) }));
      await task.update(({ state }) => {
        kept = state.list;
      });
      lengths.push(structuredClone(kept).length);
    });
    const node = await cluster().start(room);
    await start(node, 1);
    await pass(200);

    expect(lengths).toEqual([2_000]);
    expect(node.endpoint.stats().rooms?.crashes_total).toBe(0);
  });

  it("does not keep a task from failing if it cannot clone a value of its own", async () => {
    const { room } = roomWithTasks(10, async (task) => {
      await task.update(() => {});
      structuredClone(() => {});
    });
    const node = await cluster().start(room);
    await start(node, 1);
    await pass(200);

    expect(node.endpoint.stats().rooms?.crashes_total).toBe(1);
  });

  it("stays shared for a task whose own error says read-only", async () => {
    const { room } = roomWithTasks(200_000, () => Promise.reject(new Error("a read-only transaction")));
    const node = await cluster().start(room);
    await start(node, 30);
    await pass(100);

    expect(node.endpoint.stats().rooms?.crashes_total).toBe(30);
    expect(node.log.join()).not.toContain("with a copy");
  });
});

describe("the old states that tasks keep", () => {
  /** Starts 100 tasks, each after a change of a state of 100 KB. Resolves with the number that run. */
  async function startAfterEach(change: (state: State, key: number) => void) {
    const room = channel()
      .state((): State => ({ text: "x".repeat(100_000), list: [] }))
      .join(() => {})
      .task("work", forEver)
      .action("enter", z.object({ key: z.number() }), (room, { key }) => {
        change(room.state, key);
        room.start("work", String(key));
      });
    const node = await cluster().start(room, { rooms: { memoryBytesMax: 10_000_000 } });

    for (let key = 0; key < 100; key++) await settled(node.endpoint.room("room:1").call("enter", { key }));
    await pass(10);
    return runningTasks(node);
  }

  it("count only with the containers that have changed since", async () => {
    expect(await startAfterEach((state, key) => state.list.push(key))).toBe(100);
  });

  it("make further tasks wait if they share nothing", async () => {
    const count = await startAfterEach((state, key) => {
      state.text = key + state.text;
    });
    expect(count).toBeLessThan(15);
  });
});
