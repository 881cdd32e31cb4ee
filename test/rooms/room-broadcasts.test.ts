/** A channel's broadcast without history stays in the channel's room. */

import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type Sender = Record<"broadcast" | "broadcastFrom", (event: "said", payload: object, topic?: string) => void>;

/** A room on three nodes, with a client on the first one, which doesn't own it. `ch` is that client's channel. */
async function startVisit() {
  const channels: Sender[] = [];
  const visit = channel<{ said: object }>()
    .state(() => ({ count: 0 }))
    .join((ch) => void channels.push(ch))
    .action("count", ({ state }) => void state.count++)
    .action("end", (room) => room.end())
    .on("slow", () => delay(4_000))
    .on("chat", (ch, said) => ch.broadcast("said", Object(said)));

  const [any] = await cluster().startThree(visit);
  const call = (node: RoomNode, name: string) => settled(node.endpoint.room("room:1").call(name));
  const [owner, first, third] = await cluster().ownerAndOthers(() => call(any, "count"));
  const client = await first.join("room:1", "Last");
  await pass(2_500);

  const joinNext = async (...nodes: RoomNode[]) => {
    await call(owner, "end");
    await pass(10);
    const clients = [];
    for (const node of nodes) clients.push(await node.join("room:1", "Next"));
    return clients;
  };
  return { owner, first, third, client, ch: channels[0] ?? expect.fail(), joinNext };
}

describe.each(["broadcast", "broadcastFrom"] as const)("ch.%s", (method) => {
  it.each(["is there until the end", "has left before"])(
    "of a channel whose client %s reaches subscribers, but not the next room",
    async (when) => {
      const { owner, first, third, client, ch, joinNext } = await startVisit();
      const heard: unknown[] = [];
      for (const node of [first, third])
        node.endpoint.subscribe("room:1", ({ payload }) => heard.push(payload));
      if (when === "has left before") client.session.onClose();
      const next = await joinNext(owner, first, third);

      ch[method]("said", { text: "old" });
      await pass(100);
      for (const one of next) expect(one.payloads("said")).toEqual([]);
      expect(heard).toEqual([{ text: "old" }, { text: "old" }]);
    },
  );

  it("reaches its room on every node, even after its client has left", async () => {
    const { owner, first, client, ch } = await startVisit();
    const others = [await owner.join("room:1", "Other"), await first.join("room:1", "Other")];
    client.session.onClose();
    await pass(1_000);

    ch[method]("said", { text: "bye" });
    await pass(100);
    for (const one of others) expect(one.payloads("said")).toEqual([{ text: "bye" }]);
  });

  it("reaches the room of another topic", async () => {
    const { third, ch } = await startVisit();
    const other = await third.join("room:2");

    ch[method]("said", { text: "hello" }, "room:2");
    await pass(100);
    expect(other.payloads("said")).toEqual([{ text: "hello" }]);
  });
});

it("a running handler's broadcasts follow its clients into a room that replaces theirs", async () => {
  const { owner, client, ch } = await startVisit();
  void client.push("slow");
  await cluster().loseRoom("room:1");
  await settled(owner.endpoint.room("room:1").call("count"));
  await pass(3_000);

  ch.broadcast("said", { text: "still here" });
  await pass(100);
  expect(client.payloads("said")).toEqual([{ text: "still here" }]);
});

describe("with a node that hasn't heard of the end", () => {
  it.each([false, true])(
    "neither room gets the other's broadcasts. Its engine is just back: %s",
    async (isBack) => {
      const { first, third, client, joinNext } = await startVisit();
      Object.assign(first, { missesMessages: true, storeAccess: "fails" });
      const [next = expect.fail()] = await joinNext(third);
      first.missesMessages = false;
      if (isBack) first.host?.changed({ type: "engine_up" });

      void client.push("chat", { text: "old" });
      void next.push("chat", { text: "new" });
      await pass(20);
      expect([client.payloads("said"), next.payloads("said")]).toEqual([
        [{ text: "old" }],
        [{ text: "new" }],
      ]);
    },
  );
});
