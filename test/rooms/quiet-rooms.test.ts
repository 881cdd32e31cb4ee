import { channel } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { RoomMaintenance } from "../../src/rooms/maintenance.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const counter = (idleMs?: number) =>
  channel()
    .state(() => ({ count: 0, firedAtMs: 0 }), { idleMs })
    .join()
    .timer("ring", (room) => {
      room.state.firedAtMs = room.now;
    })
    .action("add", (room) => void room.state.count++)
    .action("set", (room) => {
      room.after(33_333, "ring");
      return { dueAtMs: room.now + 33_333 };
    });

describe("a quiet room", () => {
  it("is left out of the node's ticks", async () => {
    const node = await cluster().start(counter(3_600_000));
    await node.join("room:1");
    await pass(1_000);

    const tick = vi.spyOn(RoomMaintenance.prototype, "tick");
    onTestFinished(() => tick.mockRestore());
    await pass(10_000);

    expect(tick).not.toHaveBeenCalled();
  });

  it("fires a distant timer on time", async () => {
    const ada = await (await cluster().start(counter())).join("room:1");
    const { response } = await ada.ask("set");

    await pass(34_000);

    const lateMs = Object(ada.state).firedAtMs - Number(response.dueAtMs);
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThan(50);
  });

  it("stays for a client on any node, however short its idleMs", async () => {
    const nodes = await cluster().startThree(counter(4_000));
    const clients = [];
    for (const [index, node] of nodes.entries()) {
      const client = await node.join(`room:${index}`);
      await client.ask("add");
      clients.push(client);
    }

    await pass(30_000);

    expect(clients.map(({ state }) => Object(state).count)).toEqual([1, 1, 1]);
  });

  it("is closed 10 s after its last client has gone", async () => {
    const node = await cluster().start(counter());
    const ada = await node.join("room:1");
    await pass(1_000);

    ada.terminate();
    await pass(11_000);

    expect(node.endpoint.stats().rooms?.open).toBe(0);
  });

  it("finds a lost notice within a second for each 500 quiet rooms", async () => {
    const [writer, reader] = await cluster().startThree(counter());
    const topics = Array.from({ length: 1_000 }, (_, index) => `room:${index}`);
    for (const topic of topics) reader.endpoint.subscribe(topic, () => {});
    await pass(100);
    const clients = [];
    for (const index of [0, 499, 999]) clients.push(await reader.join(`room:${index}`));
    await pass(2_000);

    cluster().split([reader]);
    await settled(
      Promise.all([0, 499, 999].map((index) => writer.endpoint.room(`room:${index}`).call("add"))),
    );
    await pass(2_500);

    expect(clients.map(({ state }) => Object(state).count)).toEqual([1, 1, 1]);
  });
});
