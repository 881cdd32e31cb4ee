import fc from "fast-check";
import { channel } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { longestQuiet } from "../../src/rooms/jobs/store-watch.js";
import { RoomMaintenance } from "../../src/rooms/maintenance.js";
import { SLICE_MS } from "../../src/shared/pacer.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { rounds } from "../support/rounds.js";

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

  it("gets its ticks although those of other rooms need a pause", async () => {
    const node = await cluster().start(counter());
    const clients = [await node.join("room:1"), await node.join("room:2"), await node.join("room:3")];

    // Each tick seems to take a whole slice.
    const now = performance.now.bind(performance);
    const tick = vi.spyOn(RoomMaintenance.prototype, "tick");
    const clock = vi
      .spyOn(performance, "now")
      .mockImplementation(() => now() + tick.mock.calls.length * SLICE_MS);
    onTestFinished(() => {
      tick.mockRestore();
      clock.mockRestore();
    });

    for (const client of clients) client.terminate();
    for (let second = 0; second < 12; second++) await pass(1_000);

    expect(node.endpoint.stats().rooms?.open).toBe(0);
  });

  it("retries to report a member's disconnect after an outage", async () => {
    const node = await cluster().start(
      counter().leave({ afterMs: 1_000 }, (room) => void room.state.count++),
    );
    const [ada, bob] = [await node.join("room:1", "Ada"), await node.join("room:1", "Bob")];

    node.storeAccess = "fails";
    bob.terminate();
    await pass(20_000);
    node.storeAccess = "ok";
    await pass(10_000);

    expect(ada.state).toMatchObject({ count: 1 });
  });
});

describe("the search for lost notices", () => {
  it("reaches each of more rooms than one round compares", async () => {
    const node = await cluster().start(counter());
    const topics = Array.from({ length: 300 }, (_, index) => `room:${index}`);
    const clients = await Promise.all(topics.map((topic) => node.connect(topic)));
    await settled(Promise.all(clients.map((client) => client.push("phx_join", {}))));

    for (const topic of topics) await cluster().loseRoom(topic);
    await pass(2_500);

    const states = clients.map(({ order }) => order.filter((event) => event === "room_state").length);
    expect(states).toEqual(topics.map(() => 2));
  });

  it("picks the watched rooms that were checked longest ago, and tells if there are more", () => {
    const room = fc.record({ checkedAtMs: fc.nat(3_000), isWatched: fc.boolean() });

    fc.assert(
      fc.property(fc.array(room, { maxLength: 3_000, size: "max" }), (rooms) => {
        const quiet = rooms.filter(({ isWatched, checkedAtMs }) => isWatched && checkedAtMs <= 2_500);
        const expected = quiet.sort((a, b) => a.checkedAtMs - b.checkedAtMs).slice(0, 251);

        expect(longestQuiet(rooms, 2_500).slice(0, 251)).toEqual(expected);
      }),
      { numRuns: rounds(100) },
    );
  });
});
