import { channel, type Task } from "simurgh";
import { describe, expect, it } from "vitest";
import {
  delay,
  forEver,
  pass,
  passInLeaps,
  type RoomNode,
  runningTasks,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const topics = Array.from({ length: 12 }, (_, index) => `room:${index}`);

/** `attempts` has each one that has begun. */
function roomWithTask(work: () => Promise<unknown>) {
  const attempts: Task<{ count: number }, Record<never, never>>[] = [];
  const room = channel<Record<never, never>>()
    .state(() => ({ count: 0 }))
    .join(() => {})
    .task("work", (task) => {
      attempts.push(task);
      return work();
    })
    .action("start", (room) => room.start("work"));
  return { room, attempts };
}

function startInAllRooms({ endpoint }: RoomNode): Promise<unknown> {
  return settled(Promise.all(topics.map((topic) => endpoint.room(topic).call("start"))));
}

async function processRecords(): Promise<string[]> {
  const store = await cluster().open();
  const due = await store.due(0, Date.now() + 600_000, 1_000);
  return due.map(({ room }) => room).filter((room) => room.startsWith("phx_process:"));
}

/** Three nodes with tasks. The rooms of `victim` are open on no other node. */
async function startAndForget() {
  const { room, attempts } = roomWithTask(forEver);
  const nodes = await cluster().startThree(room);
  await startInAllRooms(nodes[0]);
  await pass(12_000);

  for (const node of nodes) expect(node.endpoint.stats().rooms?.open).toBe(runningTasks(node));
  const victim = nodes.reduce((most, node) => (runningTasks(node) > runningTasks(most) ? node : most));
  return { attempts, victim, others: nodes.filter((node) => node !== victim), lost: runningTasks(victim) };
}

describe("the lease of a task", () => {
  it("costs no commit within 15 s", async () => {
    const { room, attempts } = roomWithTask(() => delay(15_000));
    const node = await cluster().start(room);
    await startInAllRooms(node);
    const writesAtStart = node.writes;
    await pass(16_000);

    expect(attempts).toHaveLength(topics.length);
    expect(runningTasks(node)).toBe(0);
    // One for the start of each task, and one for its end.
    expect(node.endpoint.stats().rooms?.commits_total).toBe(2 * topics.length);
    expect(node.writes - writesAtStart - topics.length).toBeLessThanOrEqual(11);
  });

  slowTest("is renewed, so that a task of minutes runs once", async () => {
    const { room, attempts } = roomWithTask(forEver);
    const [node] = await cluster().startThree(room);
    await startInAllRooms(node);
    await pass(130_000);

    expect(attempts.map(({ signal }) => signal.aborted)).toEqual(topics.map(() => false));
  });

  it("ends within 7 s after its process is killed, also in a room that no other node has open", async () => {
    const { attempts, victim, others, lost } = await startAndForget();
    victim.kill();
    await pass(7_000);

    expect(attempts.slice(topics.length).map(({ attempt }) => attempt)).toEqual(Array(lost).fill(2));
    expect(others.reduce((sum, node) => sum + runningTasks(node), 0)).toBe(topics.length);
  });

  it("ends within 7 s after its process has frozen, which aborts its attempts when it thaws", async () => {
    const { attempts, victim, lost } = await startAndForget();
    const thaw = victim.freeze();
    await pass(7_000);
    const restarts = attempts.length - topics.length;
    thaw();
    await pass(8_000);

    expect(restarts).toBe(lost);
    expect(attempts).toHaveLength(topics.length + lost);
    expect(attempts.filter(({ signal }) => signal.aborted)).toHaveLength(lost);
    expect(runningTasks(victim)).toBe(0);
  });

  it("outlasts an outage of the store", async () => {
    const { attempts } = await startAndForget();
    for (const node of cluster().nodes) node.storeAccess = "fails";
    await pass(10_000);
    for (const node of cluster().nodes) node.storeAccess = "ok";
    await pass(10_000);

    expect(attempts).toHaveLength(topics.length);
  });
});

describe("the record of a process", () => {
  it("is removed some time after the last task, and written again for the next", async () => {
    const node = await cluster().start(roomWithTask(() => delay(1_000)).room);
    expect(await processRecords()).toEqual([]);

    for (let round = 0; round < 2; round++) {
      await startInAllRooms(node);
      expect(await processRecords()).toHaveLength(1);
      await pass(13_000);
      expect(await processRecords()).toEqual([]);
    }
  });

  it("stays without a gap during a long task", async () => {
    const node = await cluster().start(roomWithTask(forEver).room);
    await startInAllRooms(node);

    for (let elapsedMs = 0; elapsedMs < 15_000; elapsedMs += 100) {
      await pass(100);
      expect(await processRecords()).toHaveLength(1);
    }
  });

  it("is removed when the node stops", async () => {
    const node = await cluster().start(roomWithTask(forEver).room);
    await startInAllRooms(node);
    await settled(node.endpoint.stop());

    expect(await processRecords()).toEqual([]);
  });

  it("is removed by another node after the process has died", async () => {
    const { room } = roomWithTask(() => delay(1_000));
    const first = await cluster().start(room);
    await startInAllRooms(first);
    const [record] = await processRecords();
    first.kill();
    await cluster().start(room);

    await pass(10_000);
    expect(await processRecords()).toContain(record);
    await passInLeaps(60_000);
    expect(await processRecords()).toEqual([]);
  });
});
