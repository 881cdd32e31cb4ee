import { channel, type Room } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { pass, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type AnyRoom = Room<object, Record<string, object>>;

const base = channel<Record<string, object>>()
  .state((): object => ({}))
  .join(() => {});

describe("the room that an action gets", () => {
  it("has the topic and the time", async () => {
    const clock = base.action("look", ({ topic, now }) => ({ topic, now }));
    const ada = await (await cluster().start(clock)).join("room:1");

    const pushedAtMs = Date.now();
    const { response } = await ada.ask("look");

    expect(response.topic).toBe("room:1");
    expect(response.now).toBeGreaterThanOrEqual(pushedAtMs);
    expect(response.now).toBeLessThanOrEqual(Date.now());
  });

  it.each<[string, (room: AnyRoom) => void, string]>([
    ["a broadcast named room_diff", (room) => room.broadcast("room_diff", {}), "room_diff"],
    ["a broadcast named phx_close", (room) => room.broadcast("phx_close", {}), "phx_close"],
    ["a list as a broadcast", (room) => room.broadcast("said", [1]), "object"],
    ["bytes as a broadcast", (room) => room.broadcast("said", Uint8Array.of(1)), "bytes"],
    ["the start of an unknown task", (room) => room.start("typo"), "typo"],
    ["the cancelling of an unknown name", (room) => room.cancel("typo"), "typo"],
  ])("refuses %s, and the log says why", async (_what, mistake, logged) => {
    const node = await cluster().start(base.action("try", (room) => mistake(room)));
    const ada = await node.join("room:1");

    expect(await ada.ask("try")).toEqual({ status: "error", response: { reason: "action crashed" } });
    await pass(10);
    expect(ada.events.map(({ event }) => event)).toEqual(["room_state"]);
    expect(node.log.join()).toContain(logged);
  });

  it("throws when it is used after the action, because that could not take effect", async () => {
    const rooms: AnyRoom[] = [];
    const ada = await (await cluster().start(base.action("keep", (room) => void rooms.push(room)))).join(
      "room:1",
    );

    await ada.ask("keep");
    expect(() => rooms[0]?.broadcast("said", {})).toThrow("after the action had returned");
  });

  it("refuses broadcasts that exceed stateBytesMax together", async () => {
    const loud = base.action("say", z.object({ times: z.number() }), (room, { times }) => {
      for (let count = 0; count < times; count++) room.broadcast("said", { text: "€".repeat(20) });
    });
    const ada = await (await cluster().start(loud, { rooms: { stateBytesMax: 100 } })).join("room:1");

    expect(await ada.ask("say", { times: 2 })).toMatchObject({
      response: { reason: "broadcasts too large" },
    });
    expect(await ada.ask("say", { times: 1 })).toMatchObject({ status: "ok" });
    expect(ada.payloads("said")).toHaveLength(1);
  });
});
