import type { Socket } from "phoenix";
import { describe, expect, it } from "vitest";
import { channel, type EndpointOptions, error, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import { Follower } from "../support/history/follower.js";
import { until } from "../support/wait.js";

interface Numbered {
  n: number;
}

const banned = new Set<unknown>();

const room = channel<{ new_msg: Numbered }>()
  .history("new_msg")
  .join((_ch, params) => (banned.has(Object(params).name) ? error({ reason: "banned" }) : {}))
  // The tests send such payloads only.
  .on("to_others", (ch, payload) => ch.broadcastFrom("new_msg", payload as unknown as Numbered));
const app = socket().channel("room:*", room);

/** Each test covers a mistake that users of similar systems reported. */
describe("a topic with history", () => {
  const start = useEndpoints();
  const connect = useOfficialClients();
  const serve = async (history: EndpointOptions["history"] = {}) => {
    const { port, endpoint } = await start({ sockets: { "/socket": app }, history });
    const broadcast = (...numbers: readonly number[]) => {
      for (const n of numbers) endpoint.broadcast("room:1", "new_msg", { n });
    };
    const follow = async (since?: string, name?: string) =>
      new Follower(await connect(port), since, name).join();
    return { port, broadcast, follow };
  };

  /** Broadcasts while a client is disconnected. */
  async function miss(client: Socket, follower: Follower, broadcast: () => void): Promise<void> {
    const count = follower.recovered.length;
    await new Promise<void>((resolve) => client.disconnect(resolve));
    broadcast();
    client.connect();
    await until(() => follower.recovered.length > count, "the next join");
  }

  it("sends missed messages to a client that had received none before the disconnect", async () => {
    const { port, broadcast } = await serve();
    const client = await connect(port);
    const follower = await new Follower(client).join();
    await miss(client, follower, () => broadcast(1));
    await until(() => follower.received.length > 0, "the missed message");
    expect(follower).toMatchObject({ received: [1], recovered: [true, true] });
  });

  it("sends only new messages after a second disconnect", async () => {
    const { port, broadcast } = await serve();
    const client = await connect(port);
    const follower = await new Follower(client).join();
    for (const n of [1, 2, 3]) {
      broadcast(n);
      await miss(client, follower, () => broadcast(n * 10));
    }
    await until(() => follower.received.includes(30), "the last message");
    expect(follower.received).toEqual([1, 10, 2, 20, 3, 30]);
  });

  it("sends what is kept after `recovered: false` if the server has restarted", async () => {
    const { position } = await (await serve()).follow();
    const { broadcast, follow } = await serve();
    await follow();
    broadcast(1);
    expect(await follow(position)).toMatchObject({ recovered: [false], received: [1] });
  });

  it("replays messages of the same millisecond in order", async () => {
    const { broadcast, follow } = await serve();
    const { position } = await follow();
    const numbers = Array.from({ length: 200 }, (_, n) => n);
    broadcast(...numbers);
    const { received } = await follow(position);
    await until(() => received.length >= numbers.length, "all messages");
    expect(received).toEqual(numbers);
  });

  it("sends a position with each replayed message, so that an interrupted replay can continue", async () => {
    const { port, broadcast, follow } = await serve();
    const { position } = await follow();
    broadcast(1, 2, 3);
    const second = new Follower(await connect(port), position);
    const { onMessage } = second.channel;
    const positions: string[] = [];
    second.channel.onMessage = (event, payload, ref) => {
      const result = onMessage(event, payload, ref);
      if (event === "new_msg") positions.push(second.position);
      return result;
    };
    await second.join();
    await until(() => positions.length === 3, "three positions");
    for (const [at, from] of positions.entries()) {
      const { received } = await follow(from);
      await until(() => received.length === 2 - at, "the rest");
      expect(received).toEqual([2, 3].slice(at));
    }
  });

  it("delivers a message that is broadcast directly after the join reply", async () => {
    const { port, broadcast } = await serve();
    const follower = new Follower(await connect(port));
    follower.channel.join().receive("ok", () => broadcast(1));
    await until(() => follower.received.length > 0, "the message after the reply");
    expect(follower.received).toEqual([1]);
  });

  it("recovers a client only while all messages that it missed are kept", async () => {
    const { broadcast, follow } = await serve({ messages: 2 });
    const { position } = await follow();
    broadcast(1, 2);
    expect((await follow(position)).recovered).toEqual([true]);
    broadcast(3);
    expect((await follow(position)).recovered).toEqual([false]);
  });

  it("calls the join callback before a client can resume", async () => {
    const { port, follow } = await serve();
    const { position } = await follow("", "eve");
    banned.add("eve");
    const { channel: again } = new Follower(await connect(port), position, "eve");
    expect(await answerOf(again.join())).toEqual({ status: "error", response: { reason: "banned" } });
  });

  it("does not replay a broadcastFrom message to its sender", async () => {
    const { broadcast, follow } = await serve();
    const ann = await follow("", "ann");
    const ben = await follow("", "ben");
    const { position } = ann;
    ann.channel.push("to_others", { n: 1 });
    await until(() => ben.received.length === 1, "the message");
    const other = await follow(position, "max");
    await until(() => other.received.length === 1, "the message");
    const again = await follow(position, "ann");
    broadcast(2);
    for (const { received } of [ann, again]) {
      await until(() => received.length > 0, "the next message");
      expect(received).toEqual([2]);
    }
  });
});
