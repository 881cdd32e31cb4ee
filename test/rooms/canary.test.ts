import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const release = (version: number) =>
  channel()
    .state(() => ({ count: 0 }), { version, migrate: (old: { count: number }) => old })
    .join(() => {})
    .timer("count", (room) => void room.state.count++)
    .action("run", (room) => {
      room.after(500, "count");
      return { version };
    });

const topics = Array.from({ length: 18 }, (_, index) => `room:${index}`);
const runAll = (node: RoomNode, some = topics) =>
  Promise.all(some.map(async (topic) => (await node.endpoint.room(topic).call("run")).response));
const failuresAt = (node: RoomNode) =>
  Promise.all(topics.map((topic) => node.endpoint.room(topic).call("run").catch(String)));
const allFailWith = (reason: string) => topics.map(() => expect.stringContaining(reason));
const allOf = (response: object) => topics.map(() => response);

describe("a canary with a new version of the state", () => {
  async function start() {
    const old = [await cluster().start(release(1)), await cluster().start(release(1))] as const;
    const canary = await cluster().start(release(2));
    // The other rooms begin during the fault.
    await settled(runAll(canary, topics.slice(0, 12)));
    return { old, canary };
  }

  async function expectRollbackToWork(canary: RoomNode, old: RoomNode) {
    await settled(canary.endpoint.stop());
    expect(await settled(runAll(old))).toEqual(allOf({ version: 1 }));
  }

  it("writes no room while the old nodes are silent for seconds", async () => {
    const { old, canary } = await start();

    const thaws = old.map((node) => node.freeze());
    const replies = runAll(canary);
    await pass(4_000);
    for (const thaw of thaws) thaw();

    expect(await settled(replies)).toEqual(allOf({ version: 1 }));
    await expectRollbackToWork(canary, old[0]);
  });

  slowTest(
    "writes no room while an old node is linked, but silent for longer than its status is kept",
    async () => {
      const old = await cluster().start(release(1));
      const canary = await cluster().start(release(2));

      const thaw = old.freeze();
      await pass(40_000);
      const outcomes = await settled(failuresAt(canary));
      thaw();
      await pass(3_000);

      expect(outcomes).toEqual(allFailWith("store unavailable"));
      await expectRollbackToWork(canary, old);
    },
  );

  it("fires no timer while an old node is too busy to announce itself", async () => {
    const old = await cluster().start(release(1));
    await settled(runAll(old));

    const thaw = old.freeze();
    const canary = await cluster().start(release(2));
    await pass(3_000);
    thaw();
    await pass(3_000);

    await expectRollbackToWork(canary, old);
  });

  it("writes no room while the store stalls", async () => {
    const { old, canary } = await start();

    cluster().storeDelayMs = 2_000;
    const replies = Promise.all([runAll(canary), runAll(old[0])]);
    await pass(900);
    cluster().storeDelayMs = 0;

    await settled(replies);
    await expectRollbackToWork(canary, old[0]);
  });

  it("writes no room without its links, while the store shows that the old nodes live", async () => {
    const { old, canary } = await start();

    cluster().split([canary]);
    await pass(40_000);

    expect(await settled(failuresAt(canary))).toEqual(allFailWith("store unavailable"));
    await expectRollbackToWork(canary, old[0]);
  });

  slowTest(
    "writes no room without its links, if it is the first to wake after all nodes have stalled",
    async () => {
      const { old, canary } = await start();
      cluster().split([canary]);
      await pass(40_000);

      const thaws = old.map((node) => node.freeze());
      await pass(1_000);
      const thawCanary = canary.freeze();
      await pass(3_500);
      thawCanary();
      await pass(1_500);
      for (const thaw of thaws) thaw();

      expect(await settled(failuresAt(canary))).toEqual(allFailWith("store unavailable"));
    },
  );

  it("takes over within the time of a call when the old nodes have died", async () => {
    const { old, canary } = await start();

    for (const node of old) node.kill();
    expect(await settled(runAll(canary))).toEqual(allOf({ version: 2 }));
  });
});

it("refuses the first call to a migrated room at once after a rollback, and logs why", async () => {
  const next = await cluster().start(release(2));
  await settled(runAll(next));
  await pass(1_000);
  await settled(next.endpoint.stop());

  const [old] = await cluster().startThree(release(1));
  expect(await settled(failuresAt(old), 100)).toEqual(allFailWith("room needs a newer release"));
  expect(old.log).toContainEqual(expect.stringMatching(/newer release.*"storedVersion":2,"version":1/));
});
