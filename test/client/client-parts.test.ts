import { afterEach, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { IncomingQueue } from "../../src/client/incoming-queue.js";
import { LongPoll } from "../../src/client/long-poll.js";
import { Presences } from "../../src/client/presence.js";
import { type Client, connect, presenceList } from "../../src/client.js";
import { channel, error, presence, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const people = presence();
const joins: string[] = [];
const room = channel<{ new_msg: { n: number }; welcome: { n: number } }>()
  .history("new_msg")
  .join(z.object({ name: z.string().default("guest") }), (ch, { name }) => {
    joins.push(name);
    if (name === "intruder") return error({ reason: "unauthorized" });
    ch.afterJoin(() => {
      for (const n of [1, 2, 3]) ch.push("welcome", { n });
      people.track(ch, name, {});
      people.pushState(ch);
    });
    return { name };
  })
  .on("say", z.object({ n: z.number() }), (ch, message) => ch.broadcast("new_msg", message));
const app = socket().channel("room:*", room);
type App = typeof app;

/** Wraps objects as Vue does. */
function reactive<Value extends object>(value: Value): Value {
  return new Proxy(value, {
    get(target, name) {
      const inner: unknown = Reflect.get(target, name);
      return typeof inner === "object" && inner ? reactive(inner) : inner;
    },
  });
}

describe("several parts of a page", () => {
  const start = useEndpoints();
  const clients: Client<App>[] = [];
  afterEach(() => {
    joins.length = 0;
    for (const client of clients.splice(0)) client.disconnect();
  });

  async function open() {
    const { port, endpoint } = await start({ sockets: { "/socket": app }, presence: people });
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    clients.push(client);
    return { client, endpoint };
  }

  /** A channel of the client, with the numbers that it receives. */
  function partOf(client: Client<App>) {
    const part = client.channel("room:1");
    const received: number[] = [];
    part.on("new_msg", ({ n }) => received.push(n));
    return { part, received };
  }

  it("share one join, and each leaves alone", async () => {
    const { client, endpoint } = await open();
    const [one, other] = [partOf(client), partOf(client)];
    expect(await Promise.all([one.part.join(), other.part.join()])).toEqual([
      { name: "guest" },
      { name: "guest" },
    ]);
    endpoint.broadcast("room:1", "new_msg", { n: 1 });
    await until(() => one.received.length + other.received.length === 2, "both receive the message");
    one.part.leave();
    endpoint.broadcast("room:1", "new_msg", { n: 2 });
    await until(() => other.received.length === 2, "the other one still receives messages");
    expect([one.received, one.part.status, other.part.status]).toEqual([[1], "closed", "joined"]);
    await expect(one.part.push("say", { n: 3 })).rejects.toMatchObject({
      status: "closed",
      reason: "join room:1 first",
    });
    other.part.leave();
    await until(() => endpoint.stats().channels === 0, "the topic is left");
    expect(joins).toEqual(["guest"]);
  });

  it("use the params of the latest join", async () => {
    const { client } = await open();
    const [one, other] = [partOf(client), partOf(client)];
    await one.part.join({ since: "", name: "Ada" });
    await other.part.join({ name: "Ada" });
    // Without params, it takes those in use.
    await partOf(client).part.join();
    expect(await other.part.join({ name: "Omar" })).toEqual({ name: "Omar" });
    expect(one.part.reply).toEqual({ name: "Omar" });
    await one.part.push("say", { n: 1 });
    await until(() => one.received.length > 0 && other.received.length > 0, "both receive the message");
    expect([one.received, other.received, joins]).toEqual([[1], [1], ["Ada", "Omar"]]);
  });

  it("get the latest messages, whenever they start", async () => {
    const { client, endpoint } = await open();
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    const [first, second, live] = [partOf(client), partOf(client), partOf(client)];
    await Promise.all([
      first.part.join({ since: "-2" }),
      second.part.join({ since: "-2" }),
      live.part.join(),
    ]);
    await until(() => first.received.length === 2 && second.received.length === 2, "the latest messages");
    endpoint.broadcast("room:1", "new_msg", { n: 4 });
    const later = partOf(client);
    const notices: unknown[] = [];
    later.part.on("history", (notice) => notices.push(notice));
    await later.part.join({ since: -3 });
    await until(() => later.received.length === 3, "the latest messages of the later part");
    endpoint.broadcast("room:1", "new_msg", { n: 5 });
    await until(
      () => [first, later, live].every(({ received }) => received.at(-1) === 5),
      "the last message",
    );
    expect([first, second, live, later].map(({ received }) => received)).toEqual([
      [2, 3, 4, 5],
      [2, 3, 4, 5],
      [4, 5],
      [2, 3, 4, 5],
    ]);
    expect(notices).toEqual([{ recovered: true, count: 3 }]);
    first.part.leave();
    first.received.length = 0;
    await first.part.join({ since: "-2" });
    await until(() => first.received.length === 2, "the latest messages again");
    expect(first.received).toEqual([4, 5]);
    expect(joins).toEqual(["guest"]);
  });

  it("have their own start, also right after the first join", async () => {
    const { client, endpoint } = await open();
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    const [first, second, live, early] = [partOf(client), partOf(client), partOf(client), partOf(client)];
    first.part.onStatus(() => first.part.status === "joined" && void early.part.join());
    await first.part.join({ since: "-50" });
    await Promise.all([second.part.join({ since: "-2" }), live.part.join()]);
    await until(() => first.received.length + second.received.length === 5, "the latest messages");
    await live.part.push("say", { n: 4 });
    const parts = [first, second, live, early];
    await until(() => parts.every(({ received }) => received.at(-1) === 4), "the next message");
    expect(parts.map(({ received }) => received)).toEqual([[1, 2, 3, 4], [2, 3, 4], [4], [4]]);
    expect(joins).toEqual(["guest"]);
  });

  it("have their own start, also if they join with different params before the connection opens", async () => {
    const { client, endpoint } = await open();
    for (const n of [1, 2, 3]) endpoint.broadcast("room:1", "new_msg", { n });
    const parts = Array.from({ length: 4 }, () => partOf(client));
    const notices: unknown[] = [];
    parts[3]?.part.on("history", (notice) => notices.push(notice));
    const params = [{}, { since: "-2", name: "Ada" }, { name: "Omar" }, { since: "", name: "Omar" }];
    const joined = Promise.all(parts.map(({ part }, at) => part.join(params[at])));
    expect((await joined)[0]).toEqual({ name: "Omar" });
    await until(() => parts[1]?.received.length === 2, "the latest messages");
    endpoint.broadcast("room:1", "new_msg", { n: 4 });
    await until(() => parts.every(({ received }) => received.at(-1) === 4), "the next message");
    expect(parts.map(({ received }) => received)).toEqual([[4], [2, 3, 4], [4], [4]]);
    expect(notices).toEqual([{ recovered: true, count: 0 }]);
    expect(joins).toEqual(["Omar"]);
  });

  it("know who is present, also if they ask after the join", async () => {
    const { client } = await open();
    await partOf(client).part.join({ name: "Ada" });
    const { part } = partOf(client);
    await part.join();
    const list = presenceList(reactive(part));
    await until(() => list.count === 1, "the list");
    expect(list.entries).toMatchObject([{ key: "Ada" }]);
  });

  it("receive events that come with the reply to the join, also if they listen after it", async () => {
    const { client } = await open();
    const { part } = partOf(client);
    const numbers: number[] = [];
    await part.join();
    part.on("welcome", ({ n }) => numbers.push(n));
    await until(() => numbers.length === 3, "the first events");
    expect(numbers).toEqual([1, 2, 3]);
  });

  it("learn why a join was refused, all of them", async () => {
    const { client } = await open();
    const [one, other] = [partOf(client), partOf(client)];
    await one.part.join({ name: "Ada" });
    const changed = vi.fn();
    one.part.onStatus(changed);
    await expect(other.part.join({ name: "intruder" })).rejects.toMatchObject({ reason: "unauthorized" });
    for (const { part } of [one, other])
      expect(part).toMatchObject({ status: "closed", error: { reason: "unauthorized" } });
    expect(changed).toHaveBeenCalled();
  });

  it("can leave during a join, without an unhandled rejection", async () => {
    const unhandled = vi.fn();
    process.on("unhandledRejection", unhandled);
    const { client, endpoint } = await open();
    const { part } = partOf(client);
    void part.join();
    part.leave();
    await until(() => endpoint.stats().connections === 1, "the connection");
    await partOf(client).part.join();
    expect(unhandled).not.toHaveBeenCalled();
    process.off("unhandledRejection", unhandled);
  });
});

it("long poll reports the status of a proxy's error page", async ({ onTestFinished }) => {
  const fetching = vi.spyOn(globalThis, "fetch").mockResolvedValue(new Response("<html>", { status: 502 }));
  onTestFinished(() => fetching.mockRestore());

  const closed = new Promise((resolve) => {
    new LongPoll("ws://127.0.0.1/socket/websocket?vsn=2.0.0", "").onclose = resolve;
  });
  expect(await closed).toEqual({ reason: "Error: status 502" });
});

describe("messages that a client holds back after a join", () => {
  it("follow the postponed events of that join, also if the connection closes", () => {
    const handled: unknown[] = [];
    const incoming = new IncomingQueue((message) => {
      handled.push(message);
      if (message === "state") incoming.postpone(() => handled.push("early event"));
    });

    incoming.yieldTurn();
    incoming.receive("state");
    incoming.receive("later event");
    incoming.flush();

    expect(handled).toEqual(["state", "early event", "later event"]);
  });
});

it("a held message that can't be read is reported, and the later ones still arrive", async () => {
  const handled: unknown[] = [];
  const queue = new IncomingQueue((data) => handled.push(JSON.parse(String(data))));
  queue.yieldTurn();
  for (const data of ["1", "{", "2"]) queue.receive(data);

  const reports: (() => void)[] = [];
  const microtasks = vi
    .spyOn(globalThis, "queueMicrotask")
    .mockImplementation((report) => reports.push(report));
  try {
    queue.flush();
  } finally {
    microtasks.mockRestore();
  }

  expect(handled).toEqual([1, 2]);
  expect(reports).toHaveLength(1);
  expect(reports[0]).toThrow(SyntaxError);
});

it.each([
  { body: "Hello" },
  null,
  "text",
  [1],
  { ada: null },
  { ada: { metas: [null] } },
  { joins: { a: 1 }, leaves: {} },
])("a presence list ignores events with its names and the payload %j", (payload) => {
  const presences = new Presences();
  const entry = { metas: [{ phx_ref: "1" }] };
  presences.receive("presence_diff", payload);
  presences.receive("presence_state", { ada: entry });

  for (const event of ["presence_state", "presence_diff", "presence_count"])
    presences.receive(event, payload);
  presences.receive("presence_diff", { joins: { bob: entry }, leaves: {} });
  expect([presences.entries.map(({ key }) => key), presences.count]).toEqual([["ada", "bob"], 2]);
});
