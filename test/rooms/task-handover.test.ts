import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import {
  delay,
  pass,
  type RoomNode,
  runningTasks,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

/** Its task updates the room each second. `attempts` gets the topic of each attempt. */
const release = (version: number, attempts: string[], seconds: number) =>
  channel()
    .state(() => ({ seconds: 0, actions: 0 }), {
      version,
      migrate: (old: { seconds: number; actions: number }) => old,
    })
    .join(() => {})
    .task("work", async (task) => {
      attempts.push(task.topic);
      for (let second = 0; second < seconds; second++) {
        await delay(1_000);
        await task.update((room) => void room.state.seconds++);
      }
    })
    .action("begin", (room) => room.start("work"))
    .action("act", (room) => void room.state.actions++);

const call = (node: RoomNode, action: string, topic = "room:1") => node.endpoint.room(topic).call(action);
const retire = ({ endpoint }: RoomNode) => endpoint.drain().then(() => endpoint.stop());

describe.each([
  ["the same version", 1],
  ["a new version", 2],
])("a deploy with %s of the state", (_what, version) => {
  it("lets a task finish during the drain, and waits no longer", async () => {
    const attempts: string[] = [];
    const old = await cluster().start(release(1, attempts, 8));
    await settled(call(old, "begin"));
    const next = await cluster().start(release(version, attempts, 8));

    const retired = retire(old);
    await pass(2_000);
    expect((await settled(call(next, "act"))).status).toBe("ok");
    await settled(retired, 7_000);

    expect(await settled(next.endpoint.room("room:1").state())).toEqual({ seconds: 8, actions: 1 });
    expect(attempts).toHaveLength(1);
  });

  it("interrupts a longer task once, which then starts at once", async () => {
    const attempts: string[] = [];
    const topics = Array.from({ length: 12 }, (_, index) => `room:${index}`);
    const old = await cluster().startThree(release(1, attempts, 600), { drain: { timeoutMs: 1_000 } });
    await settled(Promise.all(topics.map((topic) => call(old[0], "begin", topic))));

    for (const node of old) {
      await cluster().start(release(version, attempts, 600));
      await settled(retire(node));
      await pass(100);
      expect(cluster().live.reduce((sum, one) => sum + runningTasks(one), 0)).toBe(topics.length);
    }
    await pass(7_000);

    expect(attempts.sort()).toEqual([...topics, ...topics].sort());
  });
});

it("starts a task elsewhere if its successor does not take it", async () => {
  const room = release(1, [], 600);
  const first = await cluster().start(room);
  await settled(call(first, "begin"));
  const [second, youngest] = [await cluster().start(room), await cluster().start(room)];

  youngest.storeAccess = "hangs";
  await settled(first.endpoint.stop());
  await pass(7_000);

  expect(runningTasks(second)).toBe(1);
});

it("moves a task at once when an action of the new release migrates its room", async () => {
  const old = await cluster().start(release(1, [], 600));
  await settled(call(old, "begin"));
  const next = await cluster().start(release(2, [], 600).action("added", () => {}));

  await settled(call(next, "added"));
  await pass(100);

  expect([old, next].map(runningTasks)).toEqual([0, 1]);
});

slowTest(
  "keeps the tasks of other nodes than the owner, with a slow store and 20 actions a second",
  async () => {
    const attempts: string[] = [];
    const topics = ["room:1", "room:2", "room:3", "room:4"];
    const room = release(1, attempts, 600);
    const first = await cluster().start(room);
    await settled(Promise.all(topics.map((topic) => call(first, "begin", topic))));
    const [second] = await cluster().startThree(room);

    cluster().storeDelayMs = 50;
    const replies = [];
    for (let step = 0; step < 400; step++) {
      replies.push(...topics.map((topic) => call(second, "act", topic)));
      await pass(50);
    }
    await settled(Promise.all(replies));

    expect(attempts).toHaveLength(topics.length);
    for (const topic of topics) {
      const { actions, seconds } = Object(await settled(first.endpoint.room(topic).state()));
      expect(actions).toBe(400);
      expect(seconds).toBeGreaterThan(10);
    }
  },
);
