/** The owner and the write policy only save work. Without them, compare-and-swap and deduplication alone must keep a room right. */

import { channel } from "simurgh";
import { expect, it, vi } from "vitest";
import { WritePolicy } from "../../src/rooms/write-policy.js";
import { stateAt } from "../support/rooms/room-calls.js";
import { settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const tally = channel()
  .state(() => ({ count: 0 }))
  .join(() => {})
  .action("add", (room) => ({ count: ++room.state.count }));

it("if all nodes write at once, the commits form one chain with each action in it once", async () => {
  vi.spyOn(WritePolicy.prototype, "waitToWrite").mockResolvedValue(true);
  const nodes = [];
  const parents: (string | undefined)[] = [];
  const tags: string[] = [];

  // No node hears the others, so each takes itself for the owner.
  for (const side of [1, 2, 3]) {
    cluster().side = side;
    const node = await cluster().start(tally);

    node.writeFault = async ({ room, expectedTag, tag }, passOn) => {
      const isWritten = await passOn();
      if (isWritten && room === "room:1") {
        parents.push(expectedTag);
        tags.push(tag);
      }
      return isWritten;
    };
    nodes.push(node);
  }

  // Each node sends the same 30 actions, in another order.
  const counts = await settled(
    Promise.all(
      nodes.map(async ({ endpoint }, index) => {
        const countById = [];
        for (let step = 0; step < 30; step++) {
          const id = (step + index * 10) % 30;
          countById[id] = (await endpoint.room("room:1").call("add", {}, { id: String(id) })).response;
        }
        return countById;
      }),
    ),
  );

  expect(nodes.some(({ endpoint }) => (endpoint.stats().rooms?.conflicts_total ?? 0) > 0)).toBe(true);
  expect(parents).toEqual([undefined, ...tags.slice(0, -1)]);
  expect(counts).toEqual([counts[0], counts[0], counts[0]]);
  expect(new Set(counts[0]?.map((response) => JSON.stringify(response))).size).toBe(30);
  for (const node of nodes) expect(await stateAt(node)).toEqual({ count: 30 });
});
