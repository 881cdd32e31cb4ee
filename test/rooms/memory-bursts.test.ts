import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const room = channel()
  .state(() => ({}))
  .join(() => {})
  .action("ignore", () => {})
  .action("read", () => ({ text: "x".repeat(100_000) }));

const options = { rooms: { memoryBytesMax: 2_000_000 } };

describe("actions that arrive together", () => {
  it("are refused when the large replies of the first ones have filled the memory", async () => {
    const node = await cluster().start(room, options);
    const ada = await node.join("room:1");
    const replies = await settled(Promise.all(Array.from({ length: 50 }, () => ada.push("read"))));

    expect(replies.filter(({ status }) => status === "ok").length).toBeLessThan(15);
    expect(replies.at(-1)?.response).toEqual({ reason: "room busy" });
  });

  it("count with the memory of their assigns", async () => {
    const node = await cluster().start(room, options);
    const longName = "x".repeat(300_000);
    const clients = [];
    for (let id = 0; id < 5; id++) clients.push(await node.join(`room:${id}`, `${longName}${id}`));

    const replies = await settled(Promise.all(clients.map((client) => client.push("ignore"))));

    expect(replies.at(0)?.status).toBe("ok");
    expect(replies.at(-1)?.response).toEqual({ reason: "room busy" });
  });

  it("count with the memory of their parsed payloads", async () => {
    const node = await cluster().start(room, options);
    const clients = [];
    for (let id = 0; id < 5; id++) clients.push(await node.join(`room:${id}`, `user${id}`));

    const payload = { list: Array(20_000).fill({}) };
    const replies = await settled(Promise.all(clients.map((client) => client.push("ignore", payload))));

    expect(replies.at(0)?.status).toBe("ok");
    expect(replies.at(-1)?.response).toEqual({ reason: "room busy" });
  });
});
