/** Who reads the messages of a room that has ended. */

import { channel, type EndpointOptions } from "simurgh";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const text = z.object({ text: z.string() });

let thought = { promise: Promise.resolve(), resolve() {} };
beforeEach(() => {
  const promise = new Promise<void>((resolve) => {
    thought = { ...thought, resolve };
  });
  thought.promise = promise;
});

const visit = channel<{ said: { text: string } }>()
  .history("said")
  .state(() => ({ isOver: false }), { idleMs: 5_000 })
  .join()
  .action("say", text, (room, said) => room.broadcast("said", said))
  .action("end", (room) => {
    room.state.isOver = true;
    room.broadcast("said", { text: "old: goodbye" });
    room.end();
  })
  .action("end soon", (room) => room.after(100, "end"))
  .timer("end", (room) => room.end())
  .on("chat", text, (ch, said) => ch.broadcast("said", said))
  .on("slow", () => delay(3_000))
  .on("think", (ch) => {
    void thought.promise.then(() => {
      for (const text of ["old: late 1", "old: late 2"]) ch.broadcast("said", { text });
    });
  })
  .on("think and wait", async (ch) => {
    await thought.promise;
    for (const text of ["old: late 1", "old: late 2"]) ch.broadcast("said", { text });
  });

const options: Partial<EndpointOptions> = { history: { ttlMs: 3_600_000 } };
const call = (node: RoomNode, name: string, said?: string) =>
  settled(node.endpoint.room("room:1").call(name, { text: said }));

async function read(node: RoomNode, since = "-50") {
  const client = await node.join("room:1", "Next", { since });
  await pass(1_500);
  return { texts: client.payloads("said").map(({ text }) => text), notice: client.payloads("history")[0] };
}

/** As after a freeze of all nodes. */
function jump(ms: number): void {
  const now = performance.now.bind(performance);
  const jumped = vi.spyOn(performance, "now").mockImplementation(() => now() + ms);
  onTestFinished(() => jumped.mockRestore());
}

/** A fault of the first node then doesn't hold up the room. */
async function withOwnerSecond(node: RoomNode): Promise<[RoomNode, RoomNode, RoomNode]> {
  const [owner, first, third] = await cluster().ownerAndOthers(() => call(node, "say", "old: first"));
  return [first, owner, third];
}

/** Three nodes, and a room with two messages. A subscriber keeps the last node's copy open. */
async function startVisit(given = options, sparesOwner = false) {
  const started = await cluster().startThree(visit, given);
  const nodes = sparesOwner ? await withOwnerSecond(started[0]) : started;
  nodes[2].endpoint.subscribe("room:1", () => {});
  const client = await nodes[0].join("room:1", "Last", { since: "" });
  const start = client.position;

  await client.ask("chat", { text: "old: from a handler" }, "once:1");
  await client.ask("say", { text: "old: from an action" });
  return { nodes, client, start };
}

type Visit = Awaited<ReturnType<typeof startVisit>>;

const endings: Record<string, (visit: Visit) => Promise<unknown>> = {
  "an action": ({ client }) => client.ask("end"),
  "a timer": ({ client }) => client.ask("end soon").then(() => pass(200)),
  "an action, and a message follows": async ({ client, nodes }) => {
    await client.ask("end");
    await pass(3_000);
    await settled(nodes[1].core.broadcast("room:1", "said", { text: "old: summary" }));
  },
  "an action, a message follows, and its record is removed": async (visit) => {
    await endings["an action, and a message follows"]?.(visit);
    await passInLeaps(200_000);
    expect((await (await cluster().open()).read("room:1")).record).toBeUndefined();
  },
  "a writer that cannot reach the history": async ({ nodes }) => {
    const [owner] = await cluster().ownerAndOthers(() => call(nodes[0], "say", "old: more"));
    await pass(1_500);
    owner.lacksHistory = true;
    void owner.endpoint.room("room:1").call("end");
    await pass(20);
    owner.kill();
  },
  "an action of which a node gets no notice": ({ client, nodes }) => {
    nodes[2].missesMessages = true;
    return client.ask("chat", { text: "old: unheard" }, "once:2").then(() => client.ask("end"));
  },
};

describe.each(Object.entries(endings))("after a room was ended by %s", (_name, end) => {
  it.each(["the latest", "an old position"])(
    "the next room's client reads nothing of it with %s",
    async (how) => {
      const visit = await startVisit();
      await end(visit);
      const node = cluster().live.at(-1) ?? expect.fail();

      const { texts, notice } = await read(node, how === "the latest" ? "-50" : visit.start);
      expect(texts).toEqual([]);
      expect(notice).toEqual({ recovered: how === "the latest", count: 0 });
    },
  );
});

describe.each([
  ["a handler that still runs", "think and wait", false],
  ["a handler whose client has left", "think and wait", true],
  ["a promise that outlives its handler", "think", false],
  ["a promise whose client has left", "think", true],
])("a late broadcast of %s", (_name, event, leaves) => {
  const late = ["old: late 1", "old: late 2"];

  async function think() {
    const { nodes, client } = await startVisit();
    client.push(event, {});
    await pass(50);
    if (leaves) client.session.onClose();
    await pass(50);
    return nodes;
  }

  it("is stored, but never reaches the next room's clients", async () => {
    const nodes = await think();
    await call(nodes[1], "end");
    const next = await Promise.all(nodes.map((node) => node.join("room:1", "Next", { since: "-50" })));
    await call(nodes[1], "say", "new");

    thought.resolve();
    await pass(1_500);

    for (const client of next) expect(client.payloads("said")).toEqual([{ text: "new" }]);
    for (const since of ["-50", "-1"]) expect((await read(nodes[2], since)).texts).toEqual(["new"]);
    const { messages } = await settled(nodes[1].endpoint.history("room:1", "-2"));
    expect(messages.map(({ payload }) => Object(payload).text)).toEqual(late);
  });

  it.each([0, 20_000])("arrives after %i ms if the room hasn't ended", async (ms) => {
    const nodes = await think();
    await pass(ms);

    thought.resolve();
    await pass(1_500);
    expect((await read(nodes[2], "-2")).texts).toEqual(late);
  });
});

describe("a message of the ended room that lands after the next room has begun", () => {
  type Delay = (visit: Visit) => Promise<() => unknown>;
  const late = { text: "old: late" };

  /** Each starts a message on the first node, and resolves with what lets it land. */
  const delays: Record<string, Delay> = {
    "on its way to the store": async ({ nodes, client }) => {
      const release = nodes[0].holdAppends();
      void client.push("chat", late, "once:2");
      await pass(5);
      return release;
    },
    "on its way to the store, from a client that has left": async (visit) => {
      const release = await delays["on its way to the store"]?.(visit);
      visit.client.session.onClose();
      return release ?? expect.fail();
    },
    "from a node that hasn't heard of the end": async ({ nodes, client }) => {
      Object.assign(nodes[0], { missesMessages: true, storeAccess: "fails" });
      return () => void client.push("chat", late, "once:2");
    },
    "from a node that was frozen": async ({ nodes, client }) => {
      const thaw = nodes[0].freeze();
      return () => {
        void client.push("chat", late, "once:2");
        thaw();
      };
    },
  };

  async function land(delay: Delay, given = options) {
    const visit = await startVisit(given, true);
    const [, second, third] = visit.nodes;
    const release = await delay(visit);

    await call(second, "end");
    const next = await third.join("room:1", "Next", { since: "-50" });
    release();
    await pass(1_500);

    const { messages } = await settled(second.endpoint.history("room:1", "-50"));
    expect(messages.map(({ payload }) => payload)).toContainEqual(late);
    return { second, third, next };
  }

  describe.each(Object.entries(delays))("%s", (_name, delay) => {
    it("reaches neither its clients, nor later ones, nor the API's users", async () => {
      const { second, next } = await land(delay);
      await next.ask("chat", { text: "new" }, "once:1");
      const { history = expect.fail() } = second.core.pubsub;

      expect(next.payloads("said")).toEqual([{ text: "new" }]);
      expect((await settled(history.read("room:1", "-50", { limit: undefined }))).messages).toHaveLength(1);
      expect(await read(second)).toEqual({ texts: ["new"], notice: { recovered: true, count: 1 } });
    });

    it("stays hidden while newer messages push the boundaries out", async () => {
      const { second, next } = await land(delay, { history: { ttlMs: 3_600_000, messages: 8 } });

      for (let count = 0; count < 8; count++) {
        await next.ask("chat", { text: "new" }, `once:${count}`);
        const reader = await second.join("room:1", "Later", { since: "-50" });
        expect(reader.payloads("said")).not.toContainEqual(late);
        reader.session.onClose();
        await pass(5);
      }
    });
  });
});

describe.each([
  ["gets no notices", { missesMessages: true }],
  ["gets no notices, and can't read the room", { missesMessages: true, storeAccess: "fails" }],
])("a client of the ended room, on a node that %s", (_name, fault) => {
  it("gets nothing of the next room, and then its last state", async () => {
    const { nodes, client } = await startVisit(options, true);
    Object.assign(nodes[0], fault);

    await call(nodes[1], "end");
    const next = await nodes[2].join("room:1", "Next", { since: "-50" });
    await next.ask("chat", { text: "new: from a handler" }, "once:1");
    await next.ask("say", { text: "new: from an action" });
    await settled(nodes[1].core.broadcast("room:1", "said", { text: "new: from the server" }));
    await pass(7_000);
    Object.assign(nodes[0], { missesMessages: false, storeAccess: "ok" });
    await pass(5_000);

    expect(JSON.stringify(client.payloads("said"))).not.toContain("new");
    expect(client.state).toEqual({ isOver: true });
    expect(client.payloads("phx_close")).toEqual([{ room: "ended" }]);
  });
});

describe("after newer messages have pushed the boundaries out, the next room's clients get nothing", () => {
  const few = { history: { messages: 4 } };

  async function fillNextRoom(node: RoomNode) {
    await call(node, "end");
    const next = await node.join("room:1", "Next", { since: "" });
    for (let count = 0; count < 50; count++) await call(node, "say", "new");
    return next;
  }

  it("of a message on its way, on a node that was there", async () => {
    const { nodes, client } = await startVisit(few, true);
    const release = nodes[0].holdAppends();
    void client.push("chat", { text: "old: late" }, "once:2");
    await pass(5);
    const next = await fillNextRoom(nodes[1]);

    release();
    await pass(1_500);
    expect(JSON.stringify(await settled(nodes[1].endpoint.history("room:1")))).toContain("old: late");
    expect(JSON.stringify(next.payloads("said"))).not.toContain("old");
  });

  it.each([
    [5_000, 1],
    [5_000, 2],
    [100_000, 9],
  ])("of a node that thaws after %i ms and %i ends, on a node that has come since", async (ms, ends) => {
    const { nodes, client } = await startVisit(few, true);
    const thaw = nodes[0].freeze();
    for (let count = 0; count < ends; count++) await fillNextRoom(nodes[1]);
    const later = await (await cluster().start(visit, few)).join("room:1", "Later", { since: "" });

    // The frozen node's timers have kept running here, so its clock has to jump.
    jump(ms);
    void client.push("chat", { text: "old: late" }, "once:2");
    thaw();
    await pass(1_500);
    expect(JSON.stringify(await settled(nodes[1].endpoint.history("room:1")))).toContain("old: late");
    expect(later.payloads("said")).toEqual([]);
  });
});

it("a late message stays hidden if only its sender had the topic open, and has left", async () => {
  const started = await cluster().startThree(visit, { history: { ttlMs: 3_600_000, messages: 8 } });
  const [first, owner, third] = await withOwnerSecond(started[0]);
  const client = await first.join("room:1", "Last", { since: "" });
  const release = first.holdAppends();
  void client.push("chat", { text: "old: late" }, "once:1");
  await pass(5);

  for (const name of ["end", "say"]) await call(owner, name, "new");
  client.session.onClose();
  await pass(200);
  release();
  await pass(1_500);

  for (let count = 0; count < 7; count++) await call(owner, "say", "new");
  expect(new Set((await read(third)).texts)).toEqual(new Set(["new"]));
});

it("a client that has missed only a handler's message of the ended room hasn't recovered", async () => {
  const { nodes, client } = await startVisit();
  const since = client.position;
  await client.ask("chat", { text: "old: missed" }, "once:2");
  await client.ask("end soon");
  await pass(200);

  expect((await read(nodes[1], since)).notice).toEqual({ recovered: false, count: 0 });
});

describe("simurgh/client in the ended room", () => {
  async function enter() {
    const { nodes } = await startVisit(options, true);
    const client = await nodes[0].connect("room:1", "Own");
    client.session.clientName = "the-client-of-the-last";
    await client.ask("phx_join", { since: "" });
    return { nodes, client };
  }

  it("can't ask for the next room's messages while its handler runs", async () => {
    const { nodes, client } = await enter();
    void client.push("slow");
    await pass(10);
    for (const name of ["end", "say"]) await call(nodes[1], name, "new");
    await pass(100);

    void client.push("phx_history", { since: "-50" });
    await pass(5_000);
    expect(client.payloads("said")).not.toContainEqual({ text: "new" });
  });

  it("can't ask for them either while its node lacks the last commit", async () => {
    const { nodes, client } = await enter();
    Object.assign(nodes[0], { missesMessages: true, storeAccess: "fails" });
    await call(nodes[1], "end");
    await settled(nodes[1].core.broadcast("room:1", "said", { text: "new" }));

    for (const ms of [1_000, 6_000]) {
      await pass(ms);
      void client.push("phx_history", { since: "-50" });
    }
    await pass(1_000);
    expect(client.payloads("said")).not.toContainEqual({ text: "new" });
  });
});

it("a room that is imported over an ended one reads nothing from between them", async () => {
  const { nodes } = await startVisit();
  const { storedRooms } = nodes[0].endpoint;
  const lines: string[] = [];
  const exportRooms = async () => {
    for await (const line of storedRooms.export()) lines.push(line);
  };
  await settled(exportRooms());
  await call(nodes[0], "end");
  await pass(2_000);
  await settled(nodes[0].core.broadcast("room:1", "said", { text: "old: summary" }));

  await settled(storedRooms.import(lines, { replace: true }));
  expect((await read(nodes[1])).texts).toEqual([]);
});

it("a channel that has joined right after a long freeze doesn't need the rooms' store later", async () => {
  const node = await cluster().start(visit, options);
  jump(100_000);
  await pass(1_200);
  const client = await node.join("room:1", "Last", { since: "" });
  await pass(3_000);

  node.storeAccess = "hangs";
  expect((await settled(client.push("chat", { text: "hello" }, "once:1"), 100)).status).toBe("ok");
  node.storeAccess = "ok";
});

describe("a room whose end the store has lost", () => {
  /** Resolves with a function that restores the room as it is now. */
  async function backUp() {
    const store = await cluster().open();
    const { record = expect.fail() } = await store.read("room:1");
    const entry = (await store.log("room:1", 0)).at(-1) ?? expect.fail();
    const { tag, version } = JSON.parse(record);

    return async () => {
      await cluster().loseRoom("room:1");
      await store.write({
        room: "room:1",
        expectedTag: undefined,
        tag,
        version,
        record,
        entry,
        dueAtMs: undefined,
      });
      cluster().storeEpoch = "restored";
    };
  }

  it.each([
    [7_000, false],
    [500, false],
    [500, true],
  ])(
    "lets a client join again that has waited %i ms for that end. A commit follows: %s",
    async (ms, commits) => {
      const { nodes, client } = await startVisit(options, true);
      const restore = await backUp();
      Object.assign(nodes[0], { missesMessages: true, storeAccess: "fails" });
      await call(nodes[1], "end");
      await pass(ms);

      await restore();
      Object.assign(nodes[0], { missesMessages: false, storeAccess: "ok" });
      if (commits) await call(nodes[0], "say", "again");
      await pass(15_000);
      expect(client.order.at(-1)).toBe("phx_error");
      expect((await nodes[0].join("room:1", "Last", { since: "" })).order.at(-1)).toBe("room_state");
    },
  );

  it("still delivers and replays its channels' messages", async () => {
    const { nodes, client } = await startVisit();
    const restore = await backUp();
    await client.ask("end");
    await pass(100);

    await restore();
    await pass(3_000);

    const again = await nodes[1].join("room:1", "Last", { since: "" });
    // This node doesn't know that the room is back, so it takes the messages for late ones.
    nodes[0].core.pubsub.history?.follow("room:1");
    await pass(100);
    for (const id of [2, 3]) await again.ask("chat", { text: "again" }, `once:${id}`);
    await pass(7_000);

    expect([again.payloads("said").length, again.payloads("phx_close")]).toEqual([2, []]);
    expect((await read(nodes[2])).texts).toEqual(["again", "again"]);
  });
});

describe("a channel whose client has left an open room", () => {
  async function leave() {
    let left: { broadcast(event: "said", payload: object): void } | undefined;
    const keeping = channel<{ said: object }>()
      .history("said")
      .state(() => ({}))
      .join((ch) => {
        left ??= ch;
      })
      .action("say", text, (room, said) => room.broadcast("said", said));
    const node = await cluster().start(keeping, options);

    (await node.join("room:1")).session.onClose();
    await pass(100);
    const stored = async () => {
      await pass(20_000);
      return (await settled(node.endpoint.history("room:1"))).messages.map(({ payload }) => payload);
    };
    return { node, ch: left ?? expect.fail(), stored };
  }

  it("keeps its place among the node's broadcasts, and its bytes", async () => {
    const { node, ch, stored } = await leave();
    const bytes = new Uint8Array([1]);

    ch.broadcast("said", bytes);
    bytes[0] = 2;
    void node.core.broadcast("room:1", "said", bytes);
    bytes[0] = 3;
    ch.broadcast("said", bytes);

    expect((await stored()).map((payload) => Object(payload)[0])).toEqual([1, 2, 3]);
  });

  it.each([0, 1, 2, 5, 10, 20])("doesn't hold up an action that began %i turns earlier", async (turns) => {
    const { node, ch } = await leave();
    const client = await node.join("room:1", "Staying");

    void node.endpoint.room("room:1").call("say", { text: "action" });
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    ch.broadcast("said", { text: "bye" });
    await pass(500);

    expect(client.payloads("said")).toHaveLength(2);
  });

  it("broadcasts while its room can't be read", async () => {
    const { node, ch, stored } = await leave();
    node.storeAccess = "fails";
    ch.broadcast("said", { text: "bye" });

    expect(await stored()).toEqual([{ text: "bye" }]);
  });
});

describe("the next room", () => {
  it("has its own history, also from before its first client", async () => {
    const { nodes, client } = await startVisit();
    await client.ask("end");
    await call(nodes[1], "say", "new");

    expect((await read(nodes[2])).texts).toEqual(["new"]);
  });

  it("hides the messages from the API's users, but not from the server", async () => {
    const { nodes, client } = await startVisit();
    await client.ask("end");
    await pass(100);
    const { history = expect.fail() } = nodes[1].core.pubsub;

    expect((await settled(history.read("room:1", "-50", { limit: undefined }))).messages).toEqual([]);
    expect((await settled(nodes[1].endpoint.history("room:1"))).messages).toHaveLength(3);
  });

  it("keeps the history of a room that has only expired", async () => {
    const { nodes, client } = await startVisit();
    client.session.onClose();
    await pass(20_000);
    expect(await settled(nodes[0].endpoint.room("room:1").state())).toBeUndefined();

    expect((await read(nodes[1])).texts).toHaveLength(2);
  });
});
