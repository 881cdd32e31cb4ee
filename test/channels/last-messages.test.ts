import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { error, type Reply } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, startNode, turn } from "../support/channels/node.js";

type Answer = Reply | Record<string, unknown> | undefined;

let node: FakeNode;
let log: string[];
/** Settles the pending joins, in order. */
let answers: ((answer: Answer) => void)[];

/** Joins of `slow:*` are pending until the test answers them. */
async function start(options: Parameters<typeof startNode>[1] = {}): Promise<FakeClient> {
  log = [];
  answers = [];
  const room = channel<AnyEvents>()
    .join((ch) => {
      log.push(`join ${ch.topic}`);
      const pending = ch.topic.startsWith("slow:");
      const joining = pending ? new Promise<Answer>((resolve) => answers.push(resolve)) : undefined;
      const answer = joining?.then((result) => {
        ch.afterJoin(() => void log.push(`after ${ch.topic}`));
        return result;
      });
      if (!pending) ch.afterJoin(() => void log.push(`after ${ch.topic}`));
      return answer;
    })
    .on("say", (ch, payload) => void log.push(`${ch.topic} says ${payload}`))
    .terminate((ch, { kind }) => void log.push(`terminate ${ch.topic} ${kind}`));
  const users = socket({ id: () => "user:1" });
  node = await startNode(users.channel("room:*", room).channel("slow:*", room), options);
  const client = await node.connect();
  await client.join("room:1", "1");
  return client;
}

afterEach(async () => {
  for (const answer of answers) answer(error());
  await turn();
  const stopped = node.core.stop();
  await turn();
  await node.clock.advance(100, turn);
  await stopped;
});

const joinSlow = (client: FakeClient, topic = "slow:1") => client.send(["9", "9", topic, "phx_join", {}]);
const say = (client: FakeClient, text: string, topic = "room:1") =>
  client.send([topic === "room:1" ? "1" : "9", text, topic, "say", text]);

describe("messages that arrive during a join", () => {
  it.each<[string, (client: FakeClient) => void]>([
    ["the client disconnects", (client) => client.hangUp()],
    ["its id is disconnected", () => node.core.pubsub.broadcast("user:1", "disconnect", {})],
    ["the node drains", () => void node.core.drain()],
    ["the node stops", () => void node.core.stop()],
  ])("are handled before terminate if %s", async (_how, close) => {
    const client = await start({ drain: { noticeMs: 0 } });
    joinSlow(client);
    say(client, "a");
    say(client, "b", "slow:1");
    close(client);
    say(client, "too late");
    await turn();
    expect(log).toEqual(["join room:1", "after room:1", "join slow:1"]);
    answers[0]?.({});
    await turn();
    expect(log.slice(3)).toEqual([
      "after slow:1",
      "room:1 says a",
      "slow:1 says b",
      "terminate room:1 closed",
      "terminate slow:1 closed",
    ]);
    expect(node.core.counters).toMatchObject({ connections: 0, channels: 0 });
  });

  it("are handled if the join is refused, and those of later joins, too", async () => {
    const client = await start();
    joinSlow(client);
    say(client, "a", "slow:1");
    joinSlow(client, "slow:2");
    say(client, "b", "slow:2");
    joinSlow(client, "room:3");
    client.hangUp();
    answers[0]?.(error());
    await turn();
    answers[1]?.({});
    await turn();
    expect(log.slice(2)).toEqual([
      "join slow:1",
      "join slow:2",
      "after slow:2",
      "slow:2 says b",
      "join room:3",
      "after room:3",
      "terminate room:1 closed",
      "terminate slow:2 closed",
      "terminate room:3 closed",
    ]);
  });

  it("are handled after joinTimeoutMs if the join never settles", async () => {
    const client = await start({ guards: { limits: { joinsMax: 1 } } });
    joinSlow(client);
    say(client, "a");
    client.hangUp();
    await node.clock.advance(15_000, turn);
    expect(log.slice(3)).toEqual(["room:1 says a", "terminate room:1 closed"]);
    expect(node.core.guards.joins.inUse).toBe(0);
  });

  it("do not wait for other nodes after a disconnect", async () => {
    const client = await start();
    node.adapter.announcing = () => new Promise(() => {});
    client.send(["9", "9", "room:2", "phx_join", {}]);
    say(client, "a");
    await turn();
    expect(log.at(-1)).toBe("join room:2");
    client.hangUp();
    await turn();
    expect(log.slice(3)).toEqual([
      "after room:2",
      "room:1 says a",
      "terminate room:1 closed",
      "terminate room:2 closed",
    ]);
  });

  it("do not count as a connection of their user after a disconnect", async () => {
    const client = await start({ guards: { limits: { socketsPerUserMax: 1 } } });
    joinSlow(client);
    say(client, "a");
    client.hangUp();
    await turn();
    expect(node.core.counters.connections).toBe(0);
    await node.connect();
  });

  it("are dropped after a disconnect if the node needs their memory", async () => {
    const client = await start({ guards: { limits: { bufferedBytesMax: 1_000_000 } } });
    joinSlow(client);
    say(client, "x".repeat(900_000));
    client.hangUp();
    expect(node.core.guards.buffers.measure()).toBeGreaterThan(900_000);
    node.core.guards.buffers.addAndEnforce(1_000_000);
    expect(node.core.guards.buffers.measure()).toBe(0);
    expect(log.slice(3)).toEqual(["terminate room:1 closed"]);
  });

  it("are dropped after an invalid one", async () => {
    const client = await start();
    joinSlow(client);
    client.send("not JSON");
    say(client, "a");
    client.hangUp();
    answers[0]?.({});
    await turn();
    expect(log.slice(3)).toEqual(["after slow:1", "terminate room:1 closed", "terminate slow:1 closed"]);
  });
});

describe("a join that is accepted too late", () => {
  it.each<[string, (client: FakeClient) => unknown]>([
    ["its client disconnected", (client) => client.hangUp()],
    ["it timed out", () => node.clock.advance(15_000, turn)],
  ])("runs afterJoin before terminate if %s", async (_why, end) => {
    const client = await start();
    joinSlow(client);
    await end(client);
    await turn();
    answers[0]?.({});
    await turn();
    expect(log.filter((line) => line.includes("slow:1"))).toEqual([
      "join slow:1",
      "after slow:1",
      "terminate slow:1 closed",
    ]);
  });
});

it("messages that wait for a handler are handled if the client joins the topic again", async () => {
  let finish = () => {};
  const slow = new Promise<void>((resolve) => {
    finish = resolve;
  });
  log = [];
  answers = [];
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("slow", () => slow)
    .on("say", (_ch, payload) => void log.push(String(payload)))
    .terminate((_ch, { kind }) => void log.push(kind));
  node = await startNode(socket().channel("room:*", room));
  const client = await node.connect();
  await client.join("room:1", "1");
  client.send(["1", "2", "room:1", "slow", {}]);
  client.send(["1", "3", "room:1", "say", "a"]);
  await client.join("room:1", "4");
  client.send(["4", "5", "room:1", "say", "b"]);
  finish();
  await turn();
  expect(log).toEqual(["b", "a", "rejoined"]);
});
