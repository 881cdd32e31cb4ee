/** Two users on two nodes. What depends on the history store is tested with each engine. */

import { type channel, type EndpointOptions, error, type socket } from "simurgh";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { Listening } from "../channels/endpoints.js";
import { openWire } from "../clients/wire-client.js";
import { Visitor } from "../entrances/visitor.js";
import { until } from "../wait.js";

/** The same application for today's package and for a release. Without the param `user`, a client has no user. */
export function application(api: {
  channel: typeof channel;
  socket: typeof socket;
}): EndpointOptions["sockets"] {
  const room = api
    .channel<Record<string, object>>()
    .history("say")
    .join((ch, params) => {
      const { limit, newOnly } = Object(params);
      if (newOnly && ch.since !== undefined) return error({ reason: "no history", since: ch.since });
      if (limit !== undefined) ch.limitHistory(limit);
      return {};
    })
    .on("say", (ch, payload) => {
      // A handler may change its payload.
      ch.broadcast("say", Object.assign(Object(payload), { at: Math.random() }));
      return { id: ch.pushId ?? null, key: ch.pushKey ?? null };
    })
    .on("tell", (ch, payload) => ch.broadcastFrom("say", Object(payload)))
    .on("send", (ch, payload) => ch.broadcast(Object(payload).event, {}, Object(payload).topic))
    .onOther((ch, event, payload) => ch.broadcastFrom(event, Object(payload)));

  const users = api.socket({
    connect: ({ params }) => ({ user: params.user }),
    id: ({ assigns }) => assigns.user && `user:${assigns.user}`,
  });
  return { "/socket": users.channel("*", room) };
}

export async function linked<Nodes extends readonly Listening[]>(nodes: Nodes): Promise<Nodes> {
  const knowsOthers = ({ endpoint }: Listening) => endpoint.fleet().length === nodes.length;
  await until(() => nodes.every(knowsOthers), "the nodes know each other");
  return nodes;
}

interface Who {
  readonly user?: string;
  readonly name?: string;
}

/** Starts two nodes for the tests of a suite, which have a room each. `one` and `two` are for use in a test. */
export function useTwoNodes(startNodes: () => Promise<readonly [Listening, Listening]>) {
  const ends: (() => unknown)[] = [];
  let nodes: readonly Listening[] = [];
  let lastRoom = 0;

  beforeAll(async () => {
    nodes = await linked(await startNodes());
  });
  afterAll(() => Promise.all(nodes.map(({ endpoint }) => endpoint.stop())));
  beforeEach(() => void lastRoom++);
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
  });

  const room = () => `room:${lastRoom}`;
  function nodeAt(index: number): Listening {
    const node = nodes[index];
    if (node === undefined) throw new Error("the nodes have not started");
    return node;
  }

  async function enter({ port }: Listening, { user, name }: Who, topic = room(), params: object = {}) {
    const query = user === undefined ? "" : `&user=${user}`;
    const visitor = new Visitor(await openWire(port, `/socket/websocket?vsn=2.0.0${query}`));
    ends.push(() => visitor.wire.close());

    if (name !== undefined) await visitor.introduce(name);
    expect(await visitor.join(topic, params)).toMatchObject({ status: "ok" });
    return visitor;
  }

  async function storedTexts({ endpoint }: Listening, topic = room()): Promise<unknown[]> {
    const { messages } = await endpoint.history(topic, "-200");
    return messages.map(({ payload }) => Object(payload).text);
  }

  /** Waits until a visitor has all messages of the history. */
  async function receivedTexts(
    visitor: Visitor,
    { endpoint }: Listening,
    topic = room(),
  ): Promise<unknown[]> {
    const mark = Math.random();
    endpoint.broadcast(topic, "say", { mark });
    await visitor.receive("say", (payload) => payload.mark === mark);
    return visitor.texts(topic);
  }

  return { one: () => nodeAt(0), two: () => nodeAt(1), room, ends, enter, storedTexts, receivedTexts };
}

/** The ids that clients choose, and `limitHistory`. */
export function describeHistoryOfUsers(cluster: ReturnType<typeof useTwoNodes>): void {
  const { one, two, room, enter, storedTexts, receivedTexts } = cluster;

  describe("the id of a push", () => {
    it.each<[string, Who, Who, string]>([
      ["two users", { user: "ada" }, { user: "bob" }, "hi"],
      [
        "two users whose clients have one name",
        { user: "ada", name: "a1" },
        { user: "bob", name: "a1" },
        "hi",
      ],
      ["a user, and a client without one", { user: "ada", name: "a1" }, { name: "a1" }, "hi"],
      ["two clients of one user", { user: "ada", name: "a1" }, { user: "ada", name: "a2" }, "hi"],
      ["two clients without users", { name: "a1" }, { name: "b1" }, "hi"],
      ["two clients without users and names", {}, {}, "hello"],
    ])("counts separately for %s, and on every node", async (_who, ada, bob, adasText) => {
      const say = async (node: Listening, who: Who, text: string, ref = "once:1") =>
        (await (await enter(node, who)).push(room(), "say", { text }, ref)).response;

      const bobs = await say(two(), bob, "hi");
      const adas = await say(one(), ada, adasText);
      const repeated = await say(two(), ada, adasText);
      await say(one(), ada, adasText, "late:1");

      expect(await storedTexts(two())).toEqual(["hi", adasText]);
      expect(adas).toEqual({ id: "1", key: expect.stringMatching(/^[\w-]{22}$/) });
      expect(repeated).toEqual(adas);
      expect(bobs.key).not.toBe(adas.key);
    });

    it("counts for the name that a client sends with since", async () => {
      for (const [node, since] of [
        [one(), ",a1"],
        [two(), ",b1"],
        [two(), ",a1"],
      ] as const) {
        await (await enter(node, {}, room(), { since })).push(room(), "say", { text: "hi" }, "once:1");
      }

      expect(await storedTexts(two())).toEqual(["hi", "hi"]);
    });

    it("never carries a message into another room", async () => {
      const nodes = [one(), two()];
      const numbers = Array.from({ length: 50 }, (_, n) => n);

      // Each node has both rooms, so one of the pushes waits for the other node.
      const users = ["ada", "bob"].flatMap((user) =>
        nodes.map((node, at) => ({ user, node, topic: `${user}:${at}` })),
      );
      for (const { topic } of users) for (const node of nodes) await enter(node, {}, topic);

      await Promise.all(
        users.map(async ({ user, node, topic }) => {
          const visitor = await enter(node, { user }, topic);
          for (const n of numbers) await visitor.push(topic, "say", { text: `${topic} ${n}` }, `once:${n}`);

          expect(await receivedTexts(visitor, node, topic)).toEqual(numbers.map((n) => `${topic} ${n}`));
        }),
      );
    });
  });

  it("a client misses only its own broadcastFrom when it returns, whatever names others choose", async () => {
    const [ada, bob] = [
      { user: "ada", name: "a1" },
      { user: "bob", name: "a1" },
    ];

    await (await enter(one(), ada)).push(room(), "tell", { text: "of Ada" }, "once:1");
    await (await enter(one(), bob)).push(room(), "tell", { text: "of Bob" }, "once:2");

    expect(await receivedTexts(await enter(two(), ada, room(), { since: "-50" }), two())).toEqual(["of Bob"]);
  });

  describe("join decides about the history", () => {
    /** Ada says 1 to 4 on one node. Returns the other node, and the position after each message. */
    async function startWithPast() {
      const ada = await enter(one(), { user: "ada" });
      for (const text of [1, 2, 3, 4]) await ada.push(room(), "say", { text });

      const { messages } = await one().endpoint.history(room());
      return { node: two(), ada, positions: messages.map(({ position }) => position) };
    }

    it("sees since, and can refuse it", async () => {
      const bob = await enter(one(), { user: "bob" });

      const { response } = await bob.join(room(), { newOnly: true, since: "-50,b1" });

      expect(response).toEqual({ reason: "no history", since: "-50" });
    });

    // A number stands for the position after this message.
    it.each<[since: string | number, limit: string | number, texts: number[], recovered: boolean]>([
      ["-50", "", [], true],
      ["-50", "-1", [4], true],
      ["-1", "-3", [4], true],
      ["-50", 2, [3, 4], true],
      [3, 2, [4], true],
      [1, 2, [3, 4], false],
      ["guessed-0", 2, [3, 4], false],
      ["-50", "expired-1", [1, 2, 3, 4], true],
    ])("since %j with the limit %j gets %j", async (since, limit, texts, recovered) => {
      const { node, positions } = await startWithPast();
      const read = (given: string | number) => (typeof given === "number" ? positions[given - 1] : given);

      const bob = await enter(node, { user: "bob" }, room(), { since: read(since), limit: read(limit) });

      expect((await bob.receive("history")).payload).toEqual({ recovered, count: texts.length });
      expect(await receivedTexts(bob, node)).toEqual(texts);
    });

    it("limits a later request, which still gets what was said since the join", async () => {
      const { node, ada } = await startWithPast();
      const bob = await enter(node, { user: "bob", name: "b1" }, room(), { limit: "" });
      await ada.push(room(), "say", { text: 5 });
      await bob.receive("say");

      const ref = await bob.send(room(), "phx_history", { since: "-50" });

      await bob.receive("phx_history", (notice) => notice.for === ref);
      expect(await receivedTexts(bob, node)).toEqual([5, 5]);
    });

    it.each([null, "yesterday", -1])("refuses the join if the limit is %j", async (limit) => {
      const bob = await enter(one(), { user: "bob" });

      expect((await bob.join(room(), { since: "-50", limit })).response).toMatchObject({
        reason: "join crashed",
      });
    });
  });
}
