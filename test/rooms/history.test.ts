import { channel, type EndpointOptions, SimurghError } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { ModelDatabase } from "../support/history/model-database.js";
import { pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** Each `add` has a broadcast without history, and then one with history. */
const counter = channel<{ plain: { count: number }; kept: { count: number; text?: string } }>()
  .history("kept")
  .state(() => ({ count: 0 }))
  .join(() => {})
  .action("add", z.object({ text: z.string().optional() }), (room, { text = "" }) => {
    const count = ++room.state.count;
    room.broadcast("plain", { count });
    room.broadcast("kept", { count, text });
  })
  .action("announce", (room) => room.broadcast("plain", { count: ++room.state.count }))
  .on("say", (ch) => ch.broadcast("kept", { count: 0 }));

/** Three nodes with the counter at 1. */
async function startCounter(options: Partial<EndpointOptions> = {}) {
  const [node] = await cluster().startThree(counter, options);
  const nodes = await cluster().ownerAndOthers(() => settled(node.endpoint.room("room:1").call("add")));

  // The outbox is emptied.
  await pass(3_000);
  return nodes;
}

/** What a client has heard of the room, as `plain 2`, `kept 2` and `state 2`. A state that warns of a gap has a `!`. */
function heardBy({ events }: RoomClient): string {
  const words = events.flatMap(({ event, payload }) => {
    if (event === "room_state") return `state ${Object(payload.state).count}${payload.recovered ? "" : "!"}`;
    return event === "history" ? [] : `${event} ${payload.count}`;
  });
  return words.join(", ");
}

async function storedOutbox(): Promise<unknown> {
  const { record = "" } = await (await cluster().open()).read("room:1");
  return JSON.parse(record).outbox;
}

describe("a room with history", () => {
  it("sends both kinds of broadcasts and the states in one order, on all nodes", async () => {
    const nodes = await startCounter();
    const clients: RoomClient[] = [];
    for (const node of nodes) clients.push(await node.join("room:1", "Ada", { since: "" }));

    for (const client of clients.slice(1)) await client.ask("add");
    await pass(2_000);

    const expected = "state 1, plain 2, kept 2, state 2, plain 3, kept 3, state 3";
    expect(clients.map(heardBy)).toEqual([expected, expected, expected]);
    expect(await storedOutbox()).toEqual([]);
  });

  it("gives a client that was offline the broadcasts with history, and then the state", async () => {
    const [owner, second, third] = await startCounter();
    const before = await second.join("room:1", "Ada", { since: "" });
    await before.ask("add");
    before.session.onClose();

    for (const _ of [3, 4]) await settled(owner.endpoint.room("room:1").call("add"));
    await pass(100);
    const after = await third.join("room:1", "Ada", { since: before.position });

    expect(after.payloads("history")).toEqual([{ recovered: true, count: 2 }]);
    expect(heardBy(after)).toBe("kept 3, kept 4, state 4");
  });

  it.each(["a client", "the owner itself"])(
    "sends the broadcasts once if the owner dies after a commit for %s",
    async (caller) => {
      const [owner, second, third] = await startCounter();
      const ada = await second.join("room:1", "Ada", { since: "" });
      const bob = await third.join("room:1", "Bob");

      owner.writeFault = (_write, passOn) => passOn().finally(() => owner.kill());
      if (caller === "a client") await settled(ada.push("add"), 2_000);
      else void owner.endpoint.room("room:1").call("add");
      await pass(6_000);

      for (const client of [ada, bob]) expect(heardBy(client)).toBe("state 1, plain 2, kept 2, state 2");
      expect(await storedOutbox()).toEqual([]);
    },
  );

  it("tells a client that hears a broadcast again, because the history has lost it", async () => {
    const first = await cluster().start(counter);
    const before = await first.join("room:1", "Ada", { since: "" });
    await before.ask("add");
    first.kill();
    cluster().historyDatabase = new ModelDatabase();

    const after = await (await cluster().start(counter)).join("room:1", "Ada", { since: before.position });
    await pass(3_000);

    expect([before, after].map(heardBy)).toEqual(["state 0, plain 1, kept 1, state 1", "state 1!, kept 1"]);
  });

  it("tells a client that hears a broadcast again, because later messages have pushed its id out", async () => {
    const [owner, second] = await startCounter({ history: { messages: 1 } });
    const ada = await second.join("room:1", "Ada", { since: "" });
    await ada.ask("add");
    owner.storeAccess = "hangs";

    for (let id = 0; id < 30; id++) await ada.ask("say", {}, `once:${id}`);
    await pass(4_000);

    expect(heardBy(ada)).toMatch(/kept 0, kept 2, state 2!$/);
  });

  it("begins a new epoch if a broadcast is sent again after the time of the history", async () => {
    const options = { history: { ttlMs: 10_000 } };
    const first = await cluster().start(counter, options);
    const before = await first.join("room:1");
    await before.ask("add");
    first.kill();
    await pass(11_000);

    const next = await cluster().start(counter, options);
    await pass(3_000);
    const epoch = before.payloads("room_state")[0]?.epoch;
    const after = await next.join("room:1", "Ada", { phx_room: { epoch } });

    expect(after.order).toEqual(["phx_reply", "room_state"]);
    expect(after.payloads("room_state")[0]?.epoch).not.toBe(epoch);
  });

  it("tells a client whose node does not get a broadcast from the history", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1", "Ada", { since: "" });
    await owner.join("room:1");

    second.lacksHistory = true;
    cluster().split([second]);
    void owner.endpoint.room("room:1").call("add");
    await pass(4_900);
    expect(heardBy(ada)).toBe("state 1");

    // The 5 s begin when the node finds the commit in the store.
    await pass(1_700);
    expect(heardBy(ada)).toBe("state 1, plain 2, state 2!");
  });

  it.each([0, 1, 2, 3, 4, 5, 6, 7, 8])(
    "gives a client that joins %i ms after a call all of its commit, or none",
    async (delayMs) => {
      const [owner, second] = await startCounter();
      await second.join("room:1", "Bob");
      const ada = await second.connect("room:1");

      void owner.endpoint.room("room:1").call("add");
      await pass(delayMs);
      await ada.ask("phx_join");
      await pass(100);

      expect(["state 1, plain 2, kept 2, state 2", "state 2"]).toContain(heardBy(ada));
    },
  );

  it("keeps the order of its broadcasts and those of handlers on a node that hears late of a commit", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1", "Ada", { since: "" });
    const bob = await owner.join("room:1", "Bob");

    second.missesMessages = true;
    await bob.ask("add");
    void bob.push("say");
    await pass(2_000);

    expect(heardBy(ada)).toBe("state 1, plain 2, kept 2, state 2, kept 0");
  });

  it("refuses a change while too many broadcasts wait for the history", async () => {
    const [owner] = await startCounter({ rooms: { stateBytesMax: 300 } });
    const room = owner.endpoint.room("room:1");
    const add = () => settled(room.call("add", { text: "x".repeat(250) }));

    owner.lacksHistory = true;
    expect(await add()).toMatchObject({ status: "ok" });
    expect(await add()).toMatchObject({ status: "error", response: { reason: "history not available" } });
    expect(await settled(room.state())).toEqual({ count: 2 });
  });

  it("takes a change that needs no history while too many broadcasts wait", async () => {
    const [owner] = await startCounter({ rooms: { stateBytesMax: 300 } });
    const room = owner.endpoint.room("room:1");
    owner.lacksHistory = true;
    await settled(room.call("add", { text: "x".repeat(250) }));

    expect(await settled(room.call("announce"))).toMatchObject({ status: "ok" });
    expect((await settled(room.call("add"))).response).toEqual({ reason: "history not available" });
  });

  it("goes on after a broadcast that is too large for the history", async () => {
    const [owner] = await startCounter();
    const room = owner.endpoint.room("room:1");
    const tooLarge = new SimurghError("payload_too_large", "too large");
    vi.spyOn(owner.history ?? expect.fail("no history"), "append").mockRejectedValue(tooLarge);

    await settled(room.call("add"));
    await pass(2_000);

    expect(owner.log.join()).toContain("broadcast not kept");
    expect(await storedOutbox()).toEqual([]);
  });
});
