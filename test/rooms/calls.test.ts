import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { delay, pass, passInLeaps, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const list = channel<object, { name: string }>()
  .state(() => ({ items: [] as string[] }))
  .join(() => {})
  .action("sign", (room, _payload, { name }) => ({ count: room.state.items.push(name) }))
  .internalAction("first", (room) => ({ count: room.state.items.push("first") }))
  .internalAction("second", (room) => ({ count: room.state.items.push("second") }));

describe("a call of the server", () => {
  it("gives the action the option assigns", async () => {
    const room = (await cluster().start(list)).endpoint.room("room:1");

    await settled(room.call("sign", {}, { assigns: { name: "Ada" } }));
    expect(await settled(room.state())).toEqual({ items: ["Ada"] });
  });

  it("commits once for each action and id, also if it is retried before its reply", async () => {
    const room = (await cluster().start(list)).endpoint.room("room:1");

    const calls = ["first", "first", "second"].map((action) => room.call(action, {}, { id: "job-17" }));
    const replies = await settled(Promise.all(calls));

    expect(replies.map(({ response }) => response)).toEqual([{ count: 1 }, { count: 1 }, { count: 2 }]);
    expect(await settled(room.state())).toEqual({ items: ["first", "second"] });
  });

  it("is deduplicated after 119 s, in a room that has stayed in use", async () => {
    const node = await cluster().start(list);
    const room = node.endpoint.room("room:1");
    await node.join("room:1");

    await settled(room.call("first", {}, { id: "job-17" }));
    await passInLeaps(119_000);

    expect(await settled(room.call("first", {}, { id: "job-17" }))).toMatchObject({ response: { count: 1 } });
  });

  it("tells by its retry that it has committed, after store unavailable", async () => {
    const node = await cluster().start(list, { rooms: { timeoutMs: 1_000 } });
    const call = () => settled(node.endpoint.room("room:1").call("first", {}, { id: "job-17" }));
    node.writeFault = async (_write, passOn) => {
      await passOn();
      node.storeAccess = "fails";
      throw new Error("connection reset");
    };
    await expect(call()).rejects.toThrow("store unavailable");

    node.writeFault = undefined;
    node.storeAccess = "ok";
    expect(await call()).toMatchObject({ status: "ok", response: { count: 1 } });
  });
});

describe("a call of a handler", () => {
  it("commits, although its client has disconnected while the handler waited", async () => {
    const patient = list.on("later", async (ch) => {
      await delay(100);
      return ch.call("first");
    });
    const node = await cluster().start(patient);
    const ada = await node.join("room:1");

    void ada.push("later");
    await pass(10);
    ada.session.onClose();
    await pass(200);

    expect(await settled(node.endpoint.room("room:1").state())).toEqual({ items: ["first"] });
  });
});

describe("a call of an action with an asynchronous schema", () => {
  it("crashes, and the log says why", async () => {
    const schema = z.object({}).refine(async () => true);
    const node = await cluster().start(list.internalAction("check", schema, () => {}));

    const reply = await settled(node.endpoint.room("room:1").call("check", {}));
    expect(reply).toMatchObject({ response: { reason: "action crashed" } });
    expect(node.log.join()).toContain("must be synchronous");
  });
});
