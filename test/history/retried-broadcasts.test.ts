/** `ok` never hides that a retry's broadcast without history was dropped. */

import { channel, stop } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const room = channel<{ said: object; waved: object }>()
  .history("said")
  .state(() => ({ count: 0 }))
  .join()
  .action("count", (room) => void room.state.count++)
  .on("stores a message", (ch) => {
    ch.broadcast("waved", {});
    ch.broadcast("said", {});
  })
  .on("stores a message first", async (ch) => {
    ch.broadcast("said", {});
    await undefined;
    ch.broadcast("waved", {});
  })
  .on("awaits a call", async (ch) => {
    await ch.call("count");
    ch.broadcast("waved", {});
  })
  .on("makes a call", (ch) => {
    ch.broadcast("waved", {});
    void ch.call("count");
  })
  .on("stores nothing", (ch) => ch.broadcast("waved", {}))
  .on("stores nothing, and stops", (ch) => {
    ch.broadcast("waved", {});
    return stop();
  })
  .on("broadcasts nothing", () => {});

const storing = ["stores a message", "stores a message first", "awaits a call", "makes a call"];

async function start() {
  const nodes = await cluster().startThree(room);
  const [ada, bob] = [await nodes[0].join("room:1"), await nodes[2].join("room:1", "Bob")];
  const waves = () => pass(1_000).then(() => bob.payloads("waved").length);
  return { nodes, ada, waves };
}

const statusOf = async (client: RoomClient, event: string, ref: string) =>
  (await settled(client.push(event, {}, ref))).status;

describe.each(storing)("the retry of a push that %s", (event) => {
  it("broadcasts if its first copy was lost", async () => {
    const { ada, waves } = await start();
    expect([await statusOf(ada, event, "late:1"), await waves()]).toEqual(["ok", 1]);
  });

  it.each(["once:1", "late:1"])("doesn't broadcast again on another node after %s", async (firstRef) => {
    const { nodes, ada, waves } = await start();
    await statusOf(ada, event, firstRef);

    expect([await statusOf(await nodes[1].join("room:1"), event, "late:1"), await waves()]).toEqual([
      "ok",
      1,
    ]);
  });

  it.each(["once:1", "late:1"])("broadcasts once if %s has failed in an outage", async (firstRef) => {
    const { nodes, ada, waves } = await start();
    const access = cluster().historyDatabase;
    for (const node of nodes) node.storeAccess = "fails";
    access.isDown = true;
    expect(await statusOf(ada, event, firstRef)).toBe("error");

    for (const node of nodes) node.storeAccess = "ok";
    access.isDown = false;
    await pass(2_000);
    expect([await statusOf(ada, event, "late:1"), await waves()]).toEqual(["ok", 1]);
  });
});

describe("the retry of a push that", () => {
  it.each(["stores nothing", "stores nothing, and stops"])("%s fails as possibly handled", async (event) => {
    const { nodes, ada, waves } = await start();

    const reply = await ada.ask(event, {}, "late:1");
    expect([reply, await waves()]).toEqual([
      { status: "error", response: { reason: "possibly handled" } },
      0,
    ]);
    expect(nodes[0].log).toEqual([expect.stringContaining("waved from room:*")]);
    expect(nodes[0].core.metrics.routes.get("room:*")?.droppedBroadcasts).toBe(1);
  });

  it("broadcasts nothing gets its reply", async () => {
    expect(await statusOf((await start()).ada, "broadcasts nothing", "late:1")).toBe("ok");
  });
});
