import { describe, expect, it } from "vitest";
import { withoutTopic } from "../../src/history/position.js";
import { channel, createEndpoint, type EndpointOptions, socket, stop } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { answerOf, useOfficialClients } from "../support/chat/chat-client.js";
import { storeWithAppend } from "../support/history/faulty-history.js";
import { Follower } from "../support/history/follower.js";
import { until } from "../support/wait.js";

interface Numbered {
  n: number;
}

const room = channel<{ new_msg: Numbered; typing: Numbered; bytes: Uint8Array }>()
  .history("new_msg", "bytes")
  .join((_ch, params) => ({ params }))
  .on("new_msg", (ch, payload) => {
    // The tests send such payloads only.
    ch.broadcast("new_msg", payload as unknown as Numbered);
    return { id: ch.pushId ?? null };
  })
  .on("later", (ch, payload) => {
    setTimeout(() => ch.broadcast("new_msg", payload as unknown as Numbered));
    return {};
  })
  .on("reply_later", (ch, payload) => {
    const ref = ch.socketRef();
    setTimeout(() => {
      ch.broadcast("new_msg", payload as unknown as Numbered);
      ref?.reply({ late: true });
    });
  })
  .on("nothing", () => {})
  .on("last", (ch) => {
    ch.broadcast("new_msg", { n: 9 });
    return stop("normal", { bye: true });
  })
  .on("unencodable", (ch) => {
    ch.broadcast("new_msg", { n: 8 });
    // The types forbid it.
    return { id: 10n } as unknown as object;
  })
  .on("bytes", (ch) => ch.broadcast("bytes", new Uint8Array([1, 2])));
const app = socket().channel("room:*", room);

/** A handler that waits for `busy` ends after `release()`. */
function pause() {
  let release = () => {};
  const busy = new Promise<void>((resolve) => {
    release = resolve;
  });
  return { busy, release: () => release() };
}

describe("a topic with history", () => {
  const start = useEndpoints();
  const connect = useOfficialClients();
  const serve = (history: EndpointOptions["history"] = {}) => start({ sockets: { "/socket": app }, history });

  it("sends missed messages once and in order", async () => {
    const { port, endpoint } = await serve();
    const first = await new Follower(await connect(port)).join();
    const { position } = first;
    expect(position).not.toBe("");
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    endpoint.broadcast("room:1", "typing", { n: 0 });
    await until(() => first.received.length === 4, "all events");
    // An event that is not kept may arrive earlier.
    expect(first.received.filter((n) => n !== 0)).toEqual([1, 2, 3]);
    const second = await new Follower(await connect(port), position).join();
    await until(() => second.received.length === 3, "the missed messages");
    expect(second).toMatchObject({ received: [1, 2, 3], recovered: [true] });
    const third = await new Follower(await connect(port), second.position).join();
    endpoint.broadcast("room:1", "new_msg", { n: 4 });
    await until(() => third.received.length > 0, "a new message");
    expect(third.received).toEqual([4]);
  });

  it("does not include the topics of the nodes if a channel is for all topics", async () => {
    const any = channel<{ status: Numbered }>()
      .history("status")
      .join(() => {});
    const sockets = { "/socket": socket().channel("phx_own:*", any).channel("*", any) };
    const { endpoint } = await start({ sockets });
    const topics = ["room:1", "phx_own:1"];
    for (const topic of topics) endpoint.broadcast(topic, "status", { n: 1 });
    const kept = topics.map(async (topic) => (await endpoint.history(topic)).messages.length);
    expect(await Promise.all(kept)).toEqual([1, 1]);
    await expect(endpoint.history("phx_fleet:1")).rejects.toMatchObject({ code: "name_reserved" });
  });

  it("sends the latest messages to a client that joins with a negative `since`", async () => {
    const { port, endpoint } = await serve();
    await new Follower(await connect(port)).join();
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    const follower = await new Follower(await connect(port), "-2").join();
    await until(() => follower.received.length === 2, "the latest messages");
    expect(follower.received).toEqual([2, 3]);
    for (const since of ["-50", "-20000", -50]) {
      const client = await connect(port);
      const received: unknown[] = [];
      const joined = client.channel("room:1", { since });
      joined.on("new_msg", ({ n }) => void received.push(n));
      joined.join();
      await until(() => received.length === 3, "all messages");
    }
  });

  it("can be read by the application, and clients can join with the position", async () => {
    const { port, endpoint } = await serve();
    const { position } = await endpoint.history("room:1", "");
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    endpoint.broadcast("room:1", "new_msg", { n: 2 });
    await until(async () => (await endpoint.history("room:1")).messages.length === 2, "two messages");
    expect(await endpoint.history("room:1", "-1")).toMatchObject({
      recovered: true,
      messages: [{ event: "new_msg", payload: { n: 2 } }],
    });
    const { received } = await new Follower(await connect(port), position).join();
    await until(() => received.length === 2, "both messages");
  });

  it("lets `intercept` filter missed messages like new ones, in order with the others", async () => {
    const filtered = channel<{ new_msg: Numbered; bytes: Uint8Array }>()
      .history("new_msg", "bytes")
      .join(() => {})
      .intercept("new_msg", async (ch, message) => {
        await undefined;
        if (message.n !== 2) ch.push("new_msg", message);
      });
    const { endpoint, port } = await start({ sockets: { "/socket": socket().channel("room:*", filtered) } });
    await new Follower(await connect(port)).join();
    const before = await endpoint.history("room:1", "");
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    endpoint.broadcast("room:1", "bytes", new Uint8Array(1));
    for (const n of [3, 2]) endpoint.broadcast("room:1", "new_msg", { n });
    const follower = await new Follower(await connect(port), before.position).join();
    await until(() => follower.received.length === 3, "the last message");
    expect(follower.received).toEqual([1, new ArrayBuffer(1), 3]);
    const { position } = await endpoint.history("room:1", "");
    await until(() => follower.position === withoutTopic(position), "the latest position");
  });

  it("sends all new messages in order if `intercept` handles some, with the position after each", async () => {
    const { busy, release } = pause();
    const filtered = channel<{ new_msg: Numbered; bytes: Uint8Array }>()
      .history("new_msg", "bytes")
      .join(() => {})
      .intercept("new_msg", async (ch, message) => {
        if (message.n === 2) await busy;
        ch.push("new_msg", message);
      });
    const { endpoint, port } = await start({ sockets: { "/socket": socket().channel("room:*", filtered) } });
    const latest = async () => withoutTopic((await endpoint.history("room:1", "")).position);
    const follower = await new Follower(await connect(port)).join();
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    await until(
      async () => follower.received.length === 1 && follower.position === (await latest()),
      "its position",
    );
    const { position } = follower;
    endpoint.broadcast("room:1", "new_msg", { n: 2 });
    endpoint.broadcast("room:1", "bytes", new Uint8Array(1));
    await until(async () => position !== (await latest()), "both are kept");
    expect(follower).toMatchObject({ position, received: [1] });
    release();
    await until(() => follower.received.length === 3, "all messages");
    expect(follower.received).toEqual([1, 2, new ArrayBuffer(1)]);
    await until(async () => follower.position === (await latest()), "the latest position");
  });

  it("sends a new message during a slow handler, although `intercept` handles others", async () => {
    const { busy, release } = pause();
    const filtered = channel<{ new_msg: Numbered; bytes: Uint8Array }>()
      .history("new_msg", "bytes")
      .join(() => {})
      .on("slow", () => busy)
      .intercept("new_msg", (ch, message) => ch.push("new_msg", message));
    const { endpoint, port } = await start({ sockets: { "/socket": socket().channel("room:*", filtered) } });
    const follower = await new Follower(await connect(port)).join();
    follower.channel.push("slow", {});
    await until(() => endpoint.stats().callbacks_waiting === 1, "the handler runs");
    endpoint.broadcast("room:1", "bytes", new Uint8Array(1));
    await until(() => follower.received.length === 1, "the bytes");
    endpoint.broadcast("room:1", "new_msg", { n: 2 });
    release();
    await until(() => follower.received.length === 2, "the other message");
  });

  it("removes `since` from the join params", async () => {
    const { port } = await serve();
    const { channel: joined } = new Follower(await connect(port), "", "ann");
    expect(await answerOf(joined.join())).toEqual({ status: "ok", response: { params: { name: "ann" } } });
  });

  it("broadcasts a repeated push once, and sends the same reply each time", async () => {
    const { port } = await serve();
    const client = await connect(port);
    const follower = await new Follower(client).join();
    for (let time = 0; time < 3; time++) {
      client.makeRef = () => "once:a1";
      expect(await answerOf(follower.channel.push("new_msg", { n: 1 }))).toEqual({
        status: "ok",
        response: { id: "a1" },
      });
    }
    expect(follower.received).toEqual([1]);
  });

  it("broadcasts a repeated push once, also after a broadcast from a timer", async () => {
    const { port } = await serve();
    const client = await connect(port);
    const follower = await new Follower(client).join();
    expect(await answerOf(follower.channel.push("later", { n: 1 }))).toMatchObject({ status: "ok" });
    await until(() => follower.received.length === 1, "the broadcast of a timer");
    for (let time = 0; time < 2; time++) {
      client.makeRef = () => "once:b1";
      expect(await answerOf(follower.channel.push("new_msg", { n: 2 }))).toMatchObject({ status: "ok" });
    }
    expect(follower.received).toEqual([1, 2]);
  });

  it("replies to a push with an id even if the handler returns nothing", async () => {
    const { port } = await serve();
    const client = await connect(port);
    const { channel: joined } = await new Follower(client).join();
    client.makeRef = () => "once:c1";
    expect(await answerOf(joined.push("nothing", {}))).toEqual({ status: "ok", response: {} });
  });

  it("ignores the id of a push if it is too long", async () => {
    const { port } = await serve();
    const client = await connect(port);
    const follower = await new Follower(client).join();
    client.makeRef = () => `once:${"a".repeat(1_000)}`;
    expect(await answerOf(follower.channel.push("new_msg", { n: 1 }))).toMatchObject({
      response: { id: null },
    });
  });

  it("replies before the channel stops", async () => {
    const { port } = await serve();
    const follower = await new Follower(await connect(port)).join();
    const answer = await answerOf(follower.channel.push("last", {}));
    expect(answer).toEqual({ status: "ok", response: { bye: true } });
  });

  it("sends a late reply after the broadcasts before it are stored", async () => {
    const kept: (() => void)[] = [];
    const store = storeWithAppend((append) =>
      append().then(() => new Promise<void>((resolve) => kept.push(resolve))),
    );
    const { port } = await start({ sockets: { "/socket": app }, store });
    const follower = await new Follower(await connect(port)).join();
    let answer: unknown;
    void answerOf(follower.channel.push("reply_later", { n: 1 })).then((given) => {
      answer = given;
    });
    await until(() => follower.received.length === 1, "the broadcast");
    // Replies arrive in order, and this one does not wait for a broadcast.
    await answerOf(follower.channel.push("later", { n: 2 }));
    expect(answer).toBeUndefined();
    kept[0]?.();
    await until(() => answer !== undefined, "the reply");
    expect(answer).toEqual({ status: "ok", response: { late: true } });
  });

  it("crashes only the channel if a reply cannot be encoded", async () => {
    const { port } = await serve();
    const follower = await new Follower(await connect(port)).join();
    const failed = new Promise((resolve) => follower.channel.onError(resolve));
    follower.channel.push("unencodable", {});
    await failed;
    await until(() => follower.recovered.length === 2, "the next join");
  });

  it("logs a broadcast before the endpoint has started, which is not kept", async () => {
    const logged: string[] = [];
    const log = (message: string) => void logged.push(message);
    const logger = { debug: log, info: log, warn: log, error: log };
    createEndpoint({ sockets: { "/socket": app }, logger }).broadcast("room:1", "new_msg", { n: 1 });
    await until(() => logged.length > 0, "the log line");
    expect(logged).toEqual(["broadcast not kept"]);
  });

  it("sends the new position after a binary message", async () => {
    const { port } = await serve();
    const follower = await new Follower(await connect(port)).join();
    const { position } = follower;
    follower.channel.push("bytes", {});
    await until(() => follower.position !== position, "the next position");
    expect(follower.received).toHaveLength(1);
  });

  it("sends no positions and no event history to clients without `since`", async () => {
    const { port, endpoint } = await serve();
    const plain = (await connect(port)).channel("room:1");
    const messages: [event: string, ref: unknown][] = [];
    plain.onMessage = (event, payload, ref) => {
      if (!event.startsWith("phx_")) messages.push([event, ref]);
      return payload;
    };
    await answerOf(plain.join());
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    await until(() => messages.some(([event]) => event === "new_msg"), "the message");
    expect(messages.filter(([event]) => !event.startsWith("chan_"))).toEqual([["new_msg", null]]);
  });
});
