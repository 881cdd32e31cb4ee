import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, startNode, turn } from "../support/channels/node.js";
import { slowTest } from "../support/rounds.js";

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  /** Broadcasts each name of the list. */
  .on("shout", (ch, names) => {
    for (const name of names as string[]) ch.broadcast(name, {});
  })
  .on("broadcast_from", (ch, name) => ch.broadcastFrom(String(name), {}))
  .on("ping", () => ({}))
  .on("leave", (ch, name) => {
    ch.broadcast(String(name), {});
    ch.stop();
  });
const routes = users.channel("room:*", room);

/** Starts a node with clients that joined the same topics. */
async function startRoom(clients: number, topics = ["room:1"]) {
  const node = await startNode(routes);
  const all: FakeClient[] = [];
  for (let n = 0; n < clients; n++) {
    const client = await node.connect();
    for (const topic of topics) await client.join(topic);
    all.push(client);
  }
  return { node, clients: all };
}

/** Topic and event of all messages since the last call. */
async function eventsOf(client: FakeClient): Promise<string[]> {
  return (await client.received()).map((message) => {
    const [, , topic, event] = message as string[];
    return `${topic} ${event}`;
  });
}

describe("broadcasts of one turn", () => {
  it("reach each client in one write, in their order", async () => {
    const { clients } = await startRoom(3);
    clients[0]?.send(["1", "2", "room:1", "shout", ["a", "b"]]);
    clients[1]?.send(["1", "2", "room:1", "shout", ["c"]]);
    await turn();
    for (const { sink } of clients) expect(sink.writes.map((frames) => frames.length)).toEqual([3]);
    for (const client of clients) {
      expect(await eventsOf(client)).toEqual(["room:1 a", "room:1 b", "room:1 c"]);
    }
  });

  it("keep their order across the topics of a client", async () => {
    const { clients } = await startRoom(2, ["room:1", "room:2"]);
    for (const [topic, event] of [
      ["room:1", "a"],
      ["room:2", "b"],
      ["room:1", "c"],
    ]) {
      clients[0]?.send(["1", "2", topic ?? "", "shout", [event ?? ""]]);
    }
    for (const client of clients) {
      expect(await eventsOf(client)).toEqual(["room:1 a", "room:2 b", "room:1 c"]);
    }
  });

  it("keep their order relative to replies", async () => {
    const { clients } = await startRoom(2);
    const [one, other] = clients;
    one?.send(["1", "2", "room:1", "ping", {}]);
    other?.send(["1", "2", "room:1", "shout", ["a"]]);
    one?.send(["1", "3", "room:1", "ping", {}]);
    expect(one && (await eventsOf(one))).toEqual(["room:1 phx_reply", "room:1 a", "room:1 phx_reply"]);
  });

  it("reach the sender unless they were sent with broadcastFrom", async () => {
    const { clients } = await startRoom(2);
    const [one, other] = clients;
    one?.send(["1", "2", "room:1", "shout", ["a"]]);
    one?.send(["1", "3", "room:1", "broadcast_from", "b"]);
    one?.send(["1", "4", "room:1", "shout", ["c"]]);
    expect(one && (await eventsOf(one))).toEqual(["room:1 a", "room:1 c"]);
    expect(other && (await eventsOf(other))).toEqual(["room:1 a", "room:1 b", "room:1 c"]);
  });

  it("reach a new client only if they were sent after its join", async () => {
    const { node, clients } = await startRoom(1);
    const late = await node.connect();
    clients[0]?.send(["1", "2", "room:1", "shout", ["a"]]);
    late.send(["1", "1", "room:1", "phx_join", {}]);
    clients[0]?.send(["1", "3", "room:1", "shout", ["b"]]);
    expect(await eventsOf(late)).toEqual(["room:1 phx_reply", "room:1 b"]);
  });

  it("reach a leaving client only if they were sent before the end of its channel", async () => {
    const { clients } = await startRoom(2);
    const [one, other] = clients;
    one?.send(["1", "2", "room:1", "leave", "a"]);
    other?.send(["1", "2", "room:1", "shout", ["b"]]);
    expect(one && (await eventsOf(one))).toEqual(["room:1 a", "room:1 phx_close"]);
    expect(other && (await eventsOf(other))).toEqual(["room:1 a", "room:1 b"]);
  });

  it("reach a client that is closed later in the same turn", async () => {
    const { clients } = await startRoom(2);
    const [one, other] = clients;
    one?.send(["1", "2", "room:1", "shout", ["a"]]);
    other?.session.close(1000, "bye");
    expect(other && (await eventsOf(other))).toEqual(["room:1 a"]);
    expect(other?.sink.closing).toEqual({ code: 1000, reason: "bye" });
  });

  slowTest("reach each of 1,000 clients once, also if more are sent before all are written", async () => {
    const { clients } = await startRoom(1_000);
    clients[0]?.send(["1", "2", "room:1", "shout", ["a"]]);
    await turn();
    clients[0]?.send(["1", "3", "room:1", "shout", ["b"]]);
    for (let n = 0; n < 20; n++) await turn();
    for (const client of clients) expect(await eventsOf(client)).toEqual(["room:1 a", "room:1 b"]);
  });
});
