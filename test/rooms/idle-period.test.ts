import { describe, expect, it } from "vitest";
import { auction } from "../support/rooms/room-apps.js";
import { pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const idlePeriodMs = 40_000;

/** Three nodes that have rested for a while. The first one then commits a bid, whose timer closes the auction after 10 s. */
async function startAuction(): Promise<[owner: RoomNode, second: RoomNode, third: RoomNode]> {
  cluster().idlePeriodMs = idlePeriodMs;
  const [node] = await cluster().startThree(auction);
  await pass(5_000);

  return cluster().ownerAndOthers(() => settled(node.endpoint.room("room:1").call("bid", { amount: 1 })));
}

/** Reads the store directly, so that no node opens the room. */
async function isAuctionOpen(): Promise<boolean> {
  const { record = "" } = await (await cluster().open()).read("room:1");
  return JSON.parse(record).state.isOpen;
}

describe("with an idle period, the rooms of a node", () => {
  it("ask the store and announce themselves once in each period, also with a client", async () => {
    const [, node] = await startAuction();
    await node.join("room:1");
    await pass(15_000);

    node.requests = 0;
    await pass(2 * idlePeriodMs);

    // Due rooms, the tag of the room, the announcement, and the status of the node.
    expect(node.requests).toBe(2 * 4);
  });

  it("fire a timer on time", async () => {
    await startAuction();

    await pass(9_900);
    expect(await isAuctionOpen()).toBe(true);

    await pass(200);
    expect(await isAuctionOpen()).toBe(false);
  });

  it("fire the timer of a node that has left on time", async () => {
    const [owner] = await startAuction();

    await settled(owner.endpoint.stop());
    await pass(10_100);

    expect(await isAuctionOpen()).toBe(false);
  });

  it("fire the timer of a node that is silent within the period", async () => {
    const [owner, second, third] = await startAuction();

    // The others are not told, and one of them has not heard of the room.
    const knowing = [second, third].filter(({ endpoint }) => endpoint.stats().rooms?.open === 1);
    for (const node of [owner, ...knowing]) node.isDead = true;
    await pass(idlePeriodMs);

    expect(await isAuctionOpen()).toBe(false);
  });
});
