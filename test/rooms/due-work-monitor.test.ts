import { describe, expect, expectTypeOf, it } from "vitest";
import { listMetrics } from "../../src/endpoint/endpoint-metrics.js";
import { channel, type RoomStats, socket } from "../../src/index.js";
import { call } from "../support/rooms/room-calls.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const bare = () =>
  channel()
    .state(() => ({}), { idleMs: 5_000 })
    .join(() => {})
    .action("touch", () => {});
const app = () =>
  bare()
    .timer("ring", () => {})
    .task("work", () => delay(30_000))
    .task("fail", { retryMs: 1 }, () => Promise.reject(new Error("down")))
    .action("set", (room) => room.after(5_000, "ring"))
    .action("break", (room) => room.start("fail"))
    .action("begin", (room) => room.start("work"))
    .action("finish", (room) => {
      room.start("work");
      room.end();
    });

function metric({ core }: RoomNode, suffix: string): number {
  const found = listMetrics(core).find(({ name }) => name === `simurgh_rooms_${suffix}`);
  return found?.samples[0]?.value ?? Number.NaN;
}
const sum = (suffix: string) => cluster().live.reduce((total, node) => total + metric(node, suffix), 0);

describe("the metrics of tasks", () => {
  it("count each waiting task once, also a final task, and after a node has died", async () => {
    const [a, b] = await cluster().startThree(app(), { rooms: { tasksMax: 1 } });
    for (let n = 0; n < 7; n++) await call(a, "begin", `room:${n}`);
    await call(a, "finish", "room:last");
    await pass(15_000);
    expect([sum("tasks"), sum("tasks_waiting")]).toEqual([3, 5]);

    b.kill();
    await pass(10_000);
    expect([sum("tasks"), sum("tasks_waiting")]).toEqual([2, 6]);

    await passInLeaps(120_000);
    expect(sum("tasks_waiting")).toBe(0);
  });

  it("count a failed task once, and neither as waiting nor as overdue", async () => {
    const [a] = await cluster().startThree(app());
    await call(a, "break");
    await pass(500);
    expect(sum("tasks_waiting")).toBe(0);

    await pass(3_000);
    expect(["given_up_total", "tasks_waiting", "overdue_seconds"].map(sum)).toEqual([1, 0, 0]);
  });

  it("need no new field in the stats that a program builds", () => {
    type Counter = "commits" | "conflicts" | "late_timers" | "store_errors" | "losses" | "crashes";
    expectTypeOf<Record<`${Counter}_total` | "open" | "tasks_running", number>>().toExtend<RoomStats>();
  });
});

describe("the age of overdue work", () => {
  async function leaveTimer() {
    const node = await cluster().start(app());
    await call(node, "set");
    await call(node, "touch", "room:idle");
    await settled(node.endpoint.stop());
  }

  it("grows while no node has the code of a timer", async () => {
    await leaveTimer();
    const node = await cluster().start(bare());
    await pass(25_000);
    expect(metric(node, "overdue_seconds")).toBeCloseTo(20, 0);

    await cluster().start(app());
    await pass(3_000);
    expect(sum("overdue_seconds")).toBe(0);
  });

  it("shows a timer of a removed channel until its room is erased, but not the ends of such rooms", async () => {
    await leaveTimer();
    const node = await cluster().start(bare(), {
      sockets: { "/socket": socket().channel("other:*", bare()) },
    });
    await pass(25_000);
    expect(metric(node, "overdue_seconds")).toBeCloseTo(20, 0);
    expect(node.log.join()).toMatch(/without code.*room:1.*ring/);

    await settled(node.endpoint.storedRooms.erase("room:1"));
    await passInLeaps(180_000);
    expect(metric(node, "overdue_seconds")).toBe(0);
  });

  it("grows on a secondary cluster whose timer the primary does not run", async () => {
    cluster().storeName = "shared";
    await cluster().start(bare(), { secretKeyBase: "the secret of the first cluster" });
    cluster().side++;
    const secondary = await cluster().start(app(), {
      secretKeyBase: ["the secret of the later cluster", "the secret of the first cluster"],
    });
    await call(secondary, "set");
    await pass(25_000);

    expect(metric(secondary, "overdue_seconds")).toBeCloseTo(20, 0);
  });
});
