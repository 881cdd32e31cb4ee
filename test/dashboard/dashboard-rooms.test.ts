import { describe, expect, it } from "vitest";
import { z } from "zod";
import { nodeReporter } from "../../src/dashboard/node-details.js";
import { fleetRoomsOf } from "../../src/dashboard/web/fleet-rooms.js";
import { channel } from "../../src/index.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const notes = channel()
  .state(() => ({ text: "" }))
  .join(() => {})
  .task("save", () => delay(5_000))
  .action("write", z.object({ text: z.string() }), (room, { text }) => {
    room.state.text = text;
  })
  .action("close", (room) => {
    room.start("save");
    room.end();
  });

const write = (node: RoomNode, topic: string, text = "secret") =>
  node.endpoint.room(topic).call("write", { text });

function openDashboard() {
  const nodes = cluster().live.map((node) => ({ node, report: nodeReporter(node.core) }));
  const reports = () =>
    nodes.filter(({ node }) => !node.isDead).map(({ report }) => ({ ...report(), canResume: false }));
  return { reports, rooms: () => fleetRoomsOf(reports()) };
}

describe("the rooms of the dashboard", () => {
  it("count once, also if their owner has closed them, and after a node has died", async () => {
    const [a] = await cluster().startThree(notes);
    const [, second, third] = await cluster().ownerAndOthers(() => settled(write(a, "room:1")));
    await second.join("room:1");
    await third.join("room:1");
    const { reports, rooms } = openDashboard();
    const copies = () => cluster().live.filter(({ endpoint }) => endpoint.stats().rooms?.open === 1).length;
    const one = { count: 1, isEstimate: false, largest: [{ topic: "room:1", value: 17 }] };
    expect([copies(), rooms()]).toMatchObject([3, one]);
    expect(JSON.stringify(reports())).not.toContain("secret");

    await pass(15_000);
    expect([copies(), rooms()]).toMatchObject([2, one]);

    second.kill();
    expect([copies(), rooms()]).toMatchObject([1, one]);
  });

  it("leave out last tasks, ended rooms and topics without a room", async () => {
    const node = await cluster().start(notes);
    await settled(node.endpoint.room("room:1").call("close"));
    await settled(node.endpoint.room("room:2").state());
    await pass(1_000);

    expect(node.endpoint.stats().rooms?.open).toBe(3);
    expect(openDashboard().rooms()).toMatchObject({ count: 0, busiest: [], largest: [] });
  });

  it("are ranked by their recent actions, however many nodes and commits carry them", async () => {
    const nodes = await cluster().startThree(notes);
    await settled(write(nodes[0], "room:earlier"));
    const { rooms } = openDashboard();
    rooms();

    const calls = [...nodes, ...nodes].map((node) => write(node, "room:busy"));
    await Promise.all([...calls, write(nodes[0], "room:calm"), pass(2_000)]);
    expect(rooms()?.busiest).toMatchObject([
      { topic: "room:busy", value: 3 },
      { topic: "room:calm", value: 0.5 },
    ]);

    await pass(3_000);
    expect(rooms()?.busiest).toHaveLength(2);
    await pass(5_000);
    expect(rooms()?.busiest).toEqual([]);
  });

  slowTest("fit a small report if they are many and have long topics", async () => {
    const a = await cluster().start(notes);
    await cluster().start(notes);
    const { reports, rooms } = openDashboard();
    rooms();
    const long = "x".repeat(100);
    // One by one, because thousands of pending fake timers are slow.
    for (let n = 0; n < 600; n++) await settled(write(a, `room:${long}${n}${long}`, "a".repeat(n)));

    expect(rooms()?.isEstimate).toBe(true);
    expect(rooms()?.count).toBeCloseTo(600, -2);
    expect(rooms()?.largest.map(({ value }) => value)).toEqual(Array.from({ length: 10 }, (_, n) => 610 - n));
    for (const { roomsInUse } of reports()) expect(JSON.stringify(roomsInUse).length).toBeLessThan(9_000);
  });
});
