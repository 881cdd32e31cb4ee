import { describe, expect, it } from "vitest";
import { noteOf, pushIdOf } from "../../src/channels/protocol/push-ref.js";
import { refOf } from "../../src/channels/protocol/room.js";
import { channel } from "../../src/index.js";
import { fitted, jsonBytesOf } from "../../src/rooms/queues/receipts.js";
import { useRoomCluster } from "../support/rooms/room-cluster.js";

const receiptsOf = (count: number, outcomes: number) =>
  Array.from({ length: count }, (_, index) => ({
    queue: String(index).padStart(22, "q"),
    last: outcomes,
    outcomes: Array.from({ length: outcomes }, (_, number) => number + 1),
    version: count - index,
    atMs: 1_800_000_000_000,
  }));

describe("receipts that don't fit", () => {
  it.each([
    [10, 300, 5_000],
    [1_000, 1, 20_000],
    [1_000, 50, 20_000],
    [5, 1, 10],
    [5, 1, -100],
  ])(
    "lose the oldest of %i with %i replies, within %i bytes, and say since when they're complete",
    (count, outcomes, bytesMax) => {
      const { since, receipts } = fitted({ since: 0, receipts: receiptsOf(count, outcomes) }, bytesMax);

      expect(jsonBytesOf(receipts)).toBeLessThanOrEqual(Math.max(bytesMax, 2));
      expect(receipts.map(({ version }) => version)).toEqual(
        Array.from({ length: count - since }, (_, index) => since + index + 1),
      );
    },
  );

  it("lose replies before anything else", () => {
    const { since, receipts } = fitted({ since: 0, receipts: receiptsOf(10, 300) }, 5_000);

    expect([since, receipts[0]?.outcomes.length, receipts.at(-1)?.outcomes.length]).toEqual([0, 0, 300]);
  });

  it("are at least 2,500 in an archive", () => {
    expect(fitted({ since: 0, receipts: receiptsOf(10_000, 20) }, 500_000).receipts.length).toBeGreaterThan(
      2_500,
    );
  });
});

describe("a failure that a waiting action outlasts", () => {
  const cluster = useRoomCluster();

  it("is not repeated to a retry, which may reach a node without queues", async () => {
    const counter = channel()
      .state(() => ({ count: 0 }))
      .join()
      .action("add", ({ state }) => ({ count: ++state.count }));
    const client = await (await cluster().start(counter)).connect("room:1");
    client.session.onText(JSON.stringify([null, "hello", "phoenix", "heartbeat", { client: "page" }]));
    await client.ask("phx_join");

    expect((await client.ask("add", {}, "#1,1,1:once:page-2")).response.reason).toBe("out of order");
    expect((await client.ask("add", {}, "late:page-2")).response).toEqual({ count: 1 });
    expect((await client.ask("add", {}, "#1,0,2:late:page-2")).response).toEqual({ count: 1 });
  });
});

describe("the note of a ref", () => {
  const place = { queue: "abc", number: 7, after: 5, from: 3, sentAt: { epoch: "k1-2.x", revision: 0 } };

  it("arrives as it was written, and leaves the id as it is", () => {
    const ref = refOf("abc-7-o", true, { pageVersion: 2, place });

    expect([pushIdOf(ref), noteOf(ref)]).toEqual(["abc-7-o", { pageVersion: 2, place }]);
  });

  it.each([
    "#:once:a-1",
    "#1,2:once:a-1",
    "#1,0,0:once:a-0",
    "#1,0,0:once:A",
    `#1,0,0:once:a-${"9".repeat(20)}`,
    "#1,0,0:7",
  ])("gives no place if the ref is %s", (ref) => expect(noteOf(ref)?.place).toBeUndefined());
});
