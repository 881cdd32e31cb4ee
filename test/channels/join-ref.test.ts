import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { Json } from "../../src/shared/json.js";
import { stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { heads, startNode } from "../support/channels/node.js";

const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", () => ({}))
  .on("stop", () => stop())
  .on("crash", () => {
    throw new Error("crash requested by the test");
  });
const routes = socket().channel("room:*", room);

describe("a client that joins without join_ref", () => {
  it.each([
    ["phx_leave", "phx_close"],
    ["stop", "phx_close"],
    ["crash", "phx_error"],
    ["phx_join", "phx_close"],
  ])("receives the ref of its join with V1 when %s ends the channel", async (event, end) => {
    const node = await startNode(routes);
    const client = await node.connect({ target: "/socket/websocket" });
    const send = (name: string, ref: string) =>
      client.send({ topic: "room:1", event: name, payload: {}, ref });
    send("phx_join", "1");
    send(event, "2");
    if (event !== "phx_join") send("phx_join", "3");
    const events = (await client.received()) as readonly { readonly event: string; readonly ref: unknown }[];
    expect(events.filter(({ event: name }) => name !== "phx_reply")).toEqual([
      expect.objectContaining({ event: end, ref: "1" }),
    ]);
  });

  it("receives all replies with V2, even if later messages have a join_ref", async () => {
    const client = await (await startNode(routes)).connect();
    const messages = [
      [null, "phx_join"],
      ["1", "ping"],
      [null, "ping"],
      ["1", "phx_leave"],
    ];
    for (const [at, [joinRef = null, event = ""]] of messages.entries())
      client.send([joinRef, `${at + 1}`, "room:1", event, {}]);
    expect(heads(await client.received())).toEqual([
      "null 1 room:1 phx_reply ok",
      "1 2 room:1 phx_reply ok",
      "1 3 room:1 phx_reply ok",
      "1 4 room:1 phx_reply ok",
      "null null room:1 phx_close",
    ]);
  });
});

describe("a message in a channel that was joined with join_ref 1", () => {
  /** Sends a message after the join, and returns what the client receives for it. */
  async function send(joinRef: Json, event: string): Promise<string[]> {
    const client = await (await startNode(routes)).connect();
    await client.join("room:1");
    client.send([joinRef, "9", "room:1", event, {}]);
    return heads(await client.received());
  }

  it.each([["1"], [null]])("is handled with join_ref %j", async (joinRef) => {
    expect(await send(joinRef, "ping")).toEqual(["1 9 room:1 phx_reply ok"]);
    expect(await send(joinRef, "phx_leave")).toEqual(["1 9 room:1 phx_reply ok", "1 1 room:1 phx_close"]);
  });

  it.each([["0"], [""], [1]])("is ignored with join_ref %j", async (joinRef) => {
    for (const event of ["ping", "phx_leave"]) expect(await send(joinRef, event)).toEqual([]);
  });
});

describe("a message in a topic without a channel", () => {
  it.each([
    ["phoenix", "heartbeat", "ok"],
    ["phoenix", "ping", "error"],
    ["room:1", "heartbeat", "error"],
    ["room:1", "ping", "error"],
    ["room:1", "phx_leave", "ok"],
  ])("gets a reply: %s %s %s", async (topic, event, status) => {
    const client = await (await startNode(routes)).connect();
    client.send(["1", "9", topic, event, {}]);
    const [answer, ...others] = heads(await client.received());
    expect(answer).toContain(` 9 ${topic} phx_reply ${status}`);
    expect(others).toEqual([]);
  });
});
