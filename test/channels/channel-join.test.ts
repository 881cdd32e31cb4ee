import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { ChannelContext, TerminateReason } from "../../src/channels/channel-types.js";
import type { SocketLimits } from "../../src/options/socket-limits.js";
import { error, stop } from "../../src/shared/result.js";
import { refuse, socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { type FakeNode, heads, startNode, turn } from "../support/channels/node.js";

type Context = ChannelContext<Record<never, never>, { readonly [event: string]: object }>;

/** Records pending joins, which the test settles. */
class Joins {
  readonly contexts: Context[] = [];
  readonly reasons: TerminateReason[] = [];
  readonly #settlers: { resolve: (answer: object) => void; reject: (cause: Error) => void }[] = [];
  readonly socket = socket({ id: () => "user:1" });
  readonly room = channel<AnyEvents, AssignsOf<typeof this.socket>>()
    .join((ch): Promise<object> => {
      this.contexts.push(ch);
      return new Promise((resolve, reject) => this.#settlers.push({ resolve, reject }));
    })
    .on("ping", (_ch, payload) => payload)
    .terminate((_ch, reason) => void this.reasons.push(reason));

  start(limits: Partial<SocketLimits> = {}): Promise<FakeNode> {
    return startNode(this.socket.channel("room:*", this.room), { limits });
  }

  answer(index: number, answer: object = {}): void {
    this.#settlers[index]?.resolve(answer);
  }

  fail(index: number): void {
    this.#settlers[index]?.reject(new Error("join failed"));
  }
}

function expectNoTopics(node: FakeNode, connections: number): void {
  expect(node.core.counters.channels).toBe(0);
  const { topics } = node.core.pubsub.stats();
  expect(topics, "only that of all disconnects, and that of the socket id").toBe(connections > 0 ? 2 : 1);
}

describe("a pending join", () => {
  it("delays later messages of all topics, which are handled in order after its reply", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "ping", {}]);
    client.send([null, "3", "phoenix", "heartbeat", {}]);
    client.send(["1", "4", "room:1", "ping", {}]);
    expect(await client.received()).toEqual([]);
    joins.answer(0);
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "1 2 room:1 phx_reply ok",
      "null 3 phoenix phx_reply ok",
      "1 4 room:1 phx_reply ok",
    ]);
  });

  it("delays later joins, because a connection runs one join at a time", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    for (const n of ["1", "2", "3"]) client.send([n, n, `room:${n}`, "phx_join", {}]);
    client.send(["1", "4", "room:1", "ping", {}]);
    expect(joins.contexts).toHaveLength(1);
    joins.answer(0);
    await turn();
    expect(joins.contexts).toHaveLength(2);
    joins.answer(1, error({ reason: "full" }));
    await turn();
    joins.answer(2);
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "2 2 room:2 phx_reply error",
      "3 3 room:3 phx_reply ok",
      "1 4 room:1 phx_reply ok",
    ]);
  });

  it("pauses the transport while too many messages wait", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldMessagesMax: 3 });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    for (let i = 0; i < 2; i++) client.send(["1", "2", "room:1", "ping", {}]);
    expect(client.sink.paused).toBe(false);
    client.send(["1", "2", "room:1", "ping", {}]);
    expect(client.sink.paused).toBe(true);
    client.send(["1", "2", "room:1", "ping", {}]);
    joins.answer(0);
    expect(await client.received()).toHaveLength(5);
    expect(client.sink.paused).toBe(false);
  });

  it("pauses the transport while too many bytes of text and binary messages wait", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldBytesMax: 1_000 });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "ping", "x".repeat(400)]);
    expect(client.sink.paused).toBe(false);
    client.session.onBinary(new Uint8Array(700).fill(9));
    expect(client.sink.paused).toBe(true);
    joins.answer(0);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_reply ok", "1 2 room:1 phx_reply ok"]);
    expect(client.sink.closing?.code, "the bytes are not a valid message").toBe(1011);
  });

  it("counts the bytes of messages that also waited for the previous join", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldBytesMax: 1_000 });
    const client = await node.connect();
    for (const n of ["1", "2"]) client.send([n, n, `room:${n}`, "phx_join", {}]);
    client.send(["1", "3", "room:1", "ping", "x".repeat(600)]);
    joins.answer(0);
    await turn();
    expect(client.sink.paused).toBe(false);
    client.send(["1", "4", "room:1", "ping", "x".repeat(600)]);
    expect(client.sink.paused).toBe(true);
  });

  it("takes the same time for each message that waits", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldMessagesMax: Infinity, heldBytesMax: Infinity });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    for (let i = 0; i < 100_000; i++) client.send('["1","2","room:1","ping",{}]');
    expect(client.session.bufferedBytes).toBe(100_000 * 28);
  });

  it("keeps the transport paused if it waited for another join", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldMessagesMax: 2 });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["2", "2", "room:2", "phx_join", {}]);
    client.send(["1", "3", "room:1", "ping", {}]);
    expect(client.sink.paused).toBe(true);
    joins.answer(0);
    await turn();
    expect(client.sink.paused).toBe(true);
    joins.answer(1);
    expect(heads(await client.received()).at(-1)).toBe("1 3 room:1 phx_reply ok");
    expect(client.sink.paused).toBe(false);
  });

  it("delays the close frame for an invalid message, and later messages are discarded", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send("not JSON");
    client.send(["1", "2", "room:1", "ping", {}]);
    expect(client.sink.closing, "the invalid message is handled after the join").toBeUndefined();
    joins.answer(0);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_reply ok"]);
    expect(client.sink.closing?.code).toBe(1011);
    expect(joins.reasons).toEqual([{ kind: "closed" }]);
    expectNoTopics(node, 0);
  });

  it("gets an error reply if its handler rejects, and the waiting messages are handled", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send([null, "2", "phoenix", "heartbeat", {}]);
    joins.fail(0);
    expect(await client.received()).toMatchObject([
      ["1", "1", "room:1", "phx_reply", { status: "error", response: { reason: "join crashed" } }],
      [null, "2", "phoenix", "phx_reply", { status: "ok" }],
    ]);
    expect(joins.reasons, "terminate is not called").toEqual([]);
    expectNoTopics(node, 1);
  });

  it("of a disconnected client calls terminate only if the join is accepted", async () => {
    for (const admitted of [true, false]) {
      const joins = new Joins();
      const node = await joins.start();
      const client = await node.connect();
      client.send(["1", "1", "room:1", "phx_join", {}]);
      client.send(["1", "2", "room:1", "ping", {}]);
      client.hangUp();
      joins.answer(0, admitted ? {} : error());
      await turn();
      expect(joins.reasons).toEqual(admitted ? [{ kind: "closed" }] : []);
      expect(client.sink.writes).toEqual([]);
      expectNoTopics(node, 0);
    }
  });

  it("does not keep the transport paused after a disconnect broadcast", async () => {
    const joins = new Joins();
    const node = await joins.start({ heldMessagesMax: 1 });
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "ping", {}]);
    expect(client.sink.paused).toBe(true);
    node.core.pubsub.broadcast("user:1", "disconnect", {});
    expect(client.sink).toMatchObject({ paused: false, closing: { code: 1001 } });
    joins.answer(0);
    await turn();
    expect(joins.reasons).toEqual([{ kind: "closed" }]);
    expect(client.sink.writes).toEqual([]);
    expectNoTopics(node, 0);
  });
});

describe("a join that returns what is meant for another callback", () => {
  it.each([refuse(), stop(), new Error("no")])("does not admit the client: %j", async (answer) => {
    const room = channel<AnyEvents>().join(() => answer);
    const client = await (await startNode(socket().channel("room:*", room))).connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_reply error"]);
  });
});

describe("a second join of the same topic", () => {
  it("terminates the old channel first, and sends its phx_close after the join reply", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    joins.answer(0);
    await client.received();
    client.send(["2", "2", "room:1", "phx_join", {}]);
    expect(joins.reasons).toEqual([{ kind: "rejoined" }]);
    node.core.pubsub.broadcast("room:1", "between", {});
    joins.contexts[0]?.push("late", {});
    joins.contexts[1]?.afterJoin(() => joins.contexts[1]?.push("hello", {}));
    joins.answer(1);
    expect(heads(await client.received())).toEqual([
      "2 2 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
      "2 null room:1 hello",
    ]);
    expect(node.core.counters.channels).toBe(1);
    node.core.pubsub.broadcast("room:1", "after", {});
    expect(heads(await client.received())).toEqual(["null null room:1 after"]);
  });

  it.each([
    ["is refused", error({ reason: "no" })],
    ["crashes", undefined],
  ])("ends the old channel even if the join %s", async (_how, answer) => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    joins.answer(0);
    await client.received();
    client.send(["2", "2", "room:1", "phx_join", {}]);
    if (answer === undefined) joins.fail(1);
    else joins.answer(1, answer);
    expect(heads(await client.received())).toEqual(["2 2 room:1 phx_reply error", "1 1 room:1 phx_close"]);
    client.send(["1", "3", "room:1", "ping", {}]);
    expect(heads(await client.received())).toEqual(["null 3 room:1 phx_reply error"]);
    expectNoTopics(node, 1);
  });

  it("waits until the first join is finished", async () => {
    const joins = new Joins();
    const node = await joins.start();
    const client = await node.connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["2", "2", "room:1", "phx_join", {}]);
    client.send(["3", "3", "room:1", "phx_join", {}]);
    expect(joins.contexts).toHaveLength(1);
    for (let i = 0; i < 3; i++) {
      joins.answer(i);
      await turn();
    }
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "2 2 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
      "3 3 room:1 phx_reply ok",
      "2 2 room:1 phx_close",
    ]);
    expect(joins.reasons).toEqual([{ kind: "rejoined" }, { kind: "rejoined" }]);
    expect(node.core.counters.channels).toBe(1);
  });
});
