import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const base = channel()
  .state(() => ({ count: 0 }))
  .join(() => {})
  .action("add", (room) => ({ count: ++room.state.count }));

describe("after each error", () => {
  const failing = {
    timer: (fail: () => never) =>
      base.timer("mail", fail).action("begin", (room) => room.after(0, "mail", "order-7")),
    task: (fail: () => never) =>
      base.task("mail", async () => fail()).action("begin", (room) => room.start("mail", "order-7")),
  };

  it.each(["timer", "task"] as const)(
    "a %s waits twice as long, from 1 s up to 60 s, and the tenth error drops it",
    async (kind) => {
      const timesMs: number[] = [];
      const node = await cluster().start(
        failing[kind](() => {
          timesMs.push(Date.now());
          throw new Error("the mail server is down");
        }),
      );
      const ada = await node.join("room:1");

      await ada.ask("begin");
      await pass(310_000);

      const pausesS = timesMs
        .slice(1)
        .map((atMs, index) => Math.round((atMs - (timesMs[index] ?? 0)) / 1_000));
      expect(pausesS).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 60]);
      expect(node.log).toContainEqual(expect.stringMatching(/dropped.*"room:1".*"mail"/));

      // The clients are not told, and the room goes on.
      expect(ada.events).toHaveLength(1);
      expect(await ada.ask("add")).toMatchObject({ response: { count: 1 } });
    },
  );
});

describe("a task whose node dies", () => {
  /** One node with a task that never ends. The attempt `failingAttempt` throws. */
  async function startTask(failingAttempt?: number) {
    let onRunning = (_attempt: number) => {};
    const room = base
      .task("work", ({ attempt }) => {
        if (attempt === failingAttempt) throw new Error("the model is down");

        onRunning(attempt);
        return new Promise(() => {});
      })
      .action("begin", (room) => room.start("work"));

    let node = await cluster().start(room);
    await settled(node.endpoint.room("room:1").call("begin"));
    await pass(10);

    /** Replaces the node. Resolves with the next attempt that keeps running, or rejects if none begins in time. */
    return async function kill(limitMs: number): Promise<number> {
      const running = new Promise<number>((resolve) => {
        onRunning = resolve;
      });

      node.kill();
      await settled(node.endpoint.stop());
      node = await cluster().start(room);
      return settled(running, limitMs);
    };
  }

  it("starts again within 6 s, and then with further pauses of up to 20, 40 and 60 s", async () => {
    const kill = await startTask();

    for (const [index, pauseMs] of [0, 20_000, 40_000, 60_000].entries())
      expect(await kill(6_000 + pauseMs)).toBe(index + 2);
  });

  it("is not dropped after five deaths that were not in a row", async () => {
    const kill = await startTask(4);

    const attempts: number[] = [];
    for (let death = 0; death < 5; death++) attempts.push(await kill(70_000));
    expect(attempts).toEqual([2, 3, 5, 6, 7]);
  });
});

describe("a task whose node lives", () => {
  it("is neither paused nor dropped by five outages of the store", async () => {
    const room = base.task("work", () => new Promise(() => {})).action("begin", (room) => room.start("work"));
    const [node] = await cluster().startThree(room);
    const findRunner = () =>
      cluster().live.find(({ endpoint }) => endpoint.stats().rooms?.tasks_running === 1);
    await settled(node.endpoint.room("room:1").call("begin"));
    await pass(10);

    for (let outage = 1; outage <= 5; outage++) {
      const runner = findRunner();
      for (const one of cluster().live) one.storeAccess = "fails";
      await pass(6_000);

      // The node of the task reaches the store last, so the others could take it for dead.
      for (const one of cluster().live) if (one !== runner) one.storeAccess = "ok";
      await pass(4_000);
      for (const one of cluster().live) one.storeAccess = "ok";
      await pass(2_000);

      expect(findRunner()?.name, `the node of the task after outage ${outage}`).toBeDefined();
    }
  });
});
