import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const match = (options: { idleMs?: number } = {}) =>
  channel<{ won: object }>()
    .state(() => ({ score: 0 }), options)
    .join(() => {})
    .timer("score", (room) => void room.state.score++)
    .action("score", (room) => void room.state.score++)
    .action("score_later", (room) => room.after(1_000, "score"))
    .action("win", (room) => {
      room.state.score = 10;
      room.broadcast("won", {});
      room.end();
    });

describe("room.end()", () => {
  it("sends the broadcasts, the last state and the reply, and then closes the channels", async () => {
    const [n1, n2] = await cluster().startThree(match());
    const ada = await n1.join("room:1");
    const bob = await n2.join("room:1");

    await ada.ask("win");
    await pass(10);

    const joined = ["phx_reply", "room_state"];
    expect(ada.order).toEqual([...joined, "won", "room_state", "phx_reply", "phx_close"]);
    expect(bob.order).toEqual([...joined, "won", "room_state", "phx_close"]);
    expect([ada.state, bob.state]).toEqual([{ score: 10 }, { score: 10 }]);
  });

  it("sends the last state also to a client that reads slowly", async () => {
    const node = await cluster().start(match());
    const slow = await node.join("room:1");
    const fast = await node.join("room:1", "Bob");

    slow.isReading = false;
    await fast.ask("score");
    await fast.ask("win");
    slow.isReading = true;
    slow.session.writer.drained();
    await pass(600);

    expect(slow.state).toEqual({ score: 10 });
  });

  it("closes the channels of a node that hears of it only when the next room has begun", async () => {
    const [node] = await cluster().startThree(match());
    const [owner, second] = await cluster().ownerAndOthers(() =>
      settled(node.endpoint.room("room:1").call("score")),
    );
    const ada = await second.join("room:1");

    cluster().split([second]);
    for (const action of ["win", "score", "score"]) await settled(owner.endpoint.room("room:1").call(action));
    await pass(2_000);

    expect(ada.order.at(-1)).toBe("phx_close");
    expect(ada.state).not.toEqual({ score: 2 });
  });

  it("lets a call of the server that waits behind it begin a new room", async () => {
    const room = (await cluster().start(match())).endpoint.room("room:1");

    await settled(Promise.all([room.call("win"), room.call("score")]));
    expect(await settled(room.state())).toEqual({ score: 1 });
  });

  it("leaves the next room neither its state, nor its timers, nor its epoch", async () => {
    const node = await cluster().start(match());
    const ada = await node.join("room:1");
    await ada.ask("score_later");
    await ada.ask("win");

    const bob = await node.join("room:1", "Bob");
    await pass(2_000);

    expect(bob.payloads("room_state")).toMatchObject([{ state: { score: 0 } }]);
    expect(bob.payloads("room_state")[0]?.epoch).not.toBe(ada.payloads("room_state")[0]?.epoch);
  });
});

describe("a room with idleMs", () => {
  it.each([0, 1, 2] as const)("stays while its only client is on node %i", async (index) => {
    const nodes = await cluster().startThree(match({ idleMs: 2_000 }));
    const ada = await nodes[index].join("room:1");

    await pass(8_000);
    expect(ada.events.map(({ event }) => event)).toEqual(["room_state"]);
  });
});

describe("an unused room", () => {
  it("stays for a year without idleMs", async () => {
    const room = (await cluster().start(match())).endpoint.room("room:1");
    await settled(room.call("score"));

    vi.setSystemTime(Date.now() + 365 * 24 * 3_600_000);
    await pass(15_000);
    expect(await settled(room.state())).toEqual({ score: 1 });
  });

  it("ends between idleMs and a quarter more after its last action", async () => {
    const room = (await cluster().start(match({ idleMs: 4_000 }))).endpoint.room("room:1");
    await settled(room.call("score"));
    await pass(3_000);
    await settled(room.call("score"));

    await pass(3_900);
    expect(await settled(room.state())).toEqual({ score: 2 });
    await pass(1_200);
    expect(await settled(room.state())).toBeUndefined();
  });

  it("does not end within 10 s after a failure of the store", async () => {
    const node = await cluster().start(match({ idleMs: 2_000 }));
    const room = node.endpoint.room("room:1");
    await settled(room.call("score"));

    node.storeAccess = "fails";
    await pass(3_000);
    node.storeAccess = "ok";

    await pass(9_000);
    expect(await settled(room.state())).toEqual({ score: 1 });
    await pass(3_000);
    expect(await settled(room.state())).toBeUndefined();
  });
});
