import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { releaseVariants, slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const counter = channel()
  .state(() => ({ count: 0 }))
  .join(() => {})
  .action("add", (room) => ({ count: ++room.state.count }));

/** Enough for a standby. */
const CALLS = 10_000;
/** Longer than a takeover may last. */
const WHOLE_LOG_MS = 3_000;

const add = (node: RoomNode, id?: string) => node.endpoint.room("room:1").call("add", {}, { id });

/** Three nodes, of which only the owner has used the room. Call `n` has the id `n`, and the count `n` in its reply. */
async function startBusyRoom() {
  const [node] = await cluster().startThree(counter);
  const [owner, ...others] = await cluster().ownerAndOthers(() => settled(add(node, "1")));
  await passInLeaps(12_000);

  for (const one of others) one.wholeLogMs = WHOLE_LOG_MS;
  for (let first = 2; first <= CALLS + 1; first += 500) {
    await settled(Promise.all(Array.from({ length: 500 }, (_, index) => add(owner, String(first + index)))));
  }
  return { owner, others };
}

const openRooms = () => cluster().live.map(({ endpoint }) => endpoint.stats().rooms?.open);

describe("a busy room", () => {
  it.each(["kill", ...releaseVariants("freeze")] as const)(
    "goes on within a second after a %s of its owner, and deduplicates all retried calls",
    async (fault) => {
      const { owner, others } = await startBusyRoom();
      await pass(1_500);
      await settled(add(owner, "while the standby loads"));
      await pass(WHOLE_LOG_MS);
      await settled(add(owner, "last"));

      const thaw = owner[fault]();
      const ids = ["1", "5000", "while the standby loads", "last"];
      const repeats = ids.map((id, index) => add(others[index % 2] ?? owner, id));
      const replies = await settled(Promise.all(repeats), 1_000);

      const counts = [1, 5_000, CALLS + 2, CALLS + 3];
      expect(replies.map(({ response }) => response)).toEqual(counts.map((count) => ({ count })));
      thaw?.();
    },
  );

  slowTest("serves the clients of the standby while that node loads the replies", async () => {
    const { others } = await startBusyRoom();
    await pass(1_500);

    for (const node of others) expect((await settled(add(node), 100)).status).toBe("ok");
  });

  slowTest("is open on two nodes until its replies have expired", async () => {
    await startBusyRoom();

    await passInLeaps(30_000);
    expect(openRooms().toSorted()).toEqual([0, 1, 1]);

    await passInLeaps(150_000);
    expect(openRooms()).toEqual([0, 0, 0]);
  });
});
