import { channel, error } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { turn } from "../support/channels/node.js";
import { stateAt } from "../support/rooms/room-calls.js";
import {
  delay,
  type PushReply,
  pass,
  type RoomClient,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

const list = channel<object, { name: string }>()
  .state(() => ({ items: [] as number[] }))
  .join(() => {})
  .action("add", z.object({ item: z.number() }), (room, { item }) => ({ count: room.state.items.push(item) }))
  .action("refuse", (room) => {
    room.state.items = [];
    return error({ reason: "no" });
  })
  .action("throw", () => {
    throw new Error("a bug");
  })
  .internalAction("count", (room) => ({ count: room.state.items.length }));

const UNAVAILABLE = { status: "error", response: { reason: "store unavailable" } };

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);

/** Pushes the items at once, with ids. */
function add(client: RoomClient, items: number[], extra: object = {}): Promise<PushReply[]> {
  return Promise.all(items.map((item) => client.push("add", { item, ...extra }, `once:${item}`)));
}

const countsOf = (replies: PushReply[]) => replies.map(({ response }) => response.count);

/** The owner of the room, and a client on another node. */
async function startThree() {
  const [first] = await cluster().startThree(list);
  const [owner, second, third] = await cluster().ownerAndOthers(() => first.join("room:1", "Bob"));
  return { owner, second, third, ada: await second.join("room:1") };
}

describe("consecutive actions of one client", () => {
  it("share a commit, and get their replies in order after the state", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");
    const { writes } = node;

    const answered: unknown[] = [];
    for (const item of range(1, 20))
      void ada.push("add", { item }).then(({ response }) => answered.push(response.count));
    await pass(100);

    expect(answered).toEqual(range(1, 20));
    expect(node.writes - writes).toBe(1);
    expect(ada.order.slice(-21)).toEqual(["room_state", ...answered.map(() => "phx_reply")]);
  });

  it("go on if one of them changes a built-in object, and keep a polyfill that a schema has loaded", async () => {
    const { from, of } = Array;
    const polyfill = of.bind(Array);
    onTestFinished(() => void Object.assign(Array, { of }));

    const loading = z.object({}).refine(() => Object.assign(Array, { of: polyfill }));
    const dealer = list
      .action("load", loading, () => {})
      .action("deal", (room) => {
        Object(room.state.items.constructor).from = "a card";
      });
    const node = await cluster().start(dealer);
    const ada = await node.join("room:1");
    const { writes } = node;

    const replies = await settled(
      Promise.all([add(ada, [1]), ada.push("load"), ada.push("deal"), add(ada, [2])]),
    );

    expect(replies.flat().map(({ status }) => status)).toEqual(["ok", "ok", "error", "ok"]);
    expect([node.writes - writes, Array.from, Array.of]).toEqual([1, from, polyfill]);
  });

  it("come to share one commit if each follows a reply", async () => {
    cluster().storeName = "remote";
    const node = await cluster().start(list);
    const ada = await node.join("room:1");
    const { writes } = node;

    const pushOneByOne = async (afterMs: number) => {
      await delay(afterMs);
      for (const item of range(1, 30)) await ada.push("add", { item });
    };
    const pushing = Promise.all([0, 1].map(pushOneByOne));
    for (let step = 0; step < 200; step++) await pass(1);
    await settled(pushing);

    expect(node.writes - writes).toBe(31);
  });

  it("never wait for a further push if the client awaits each reply", async () => {
    cluster().storeName = "remote";
    const ada = await (await cluster().start(list)).join("room:1");
    const replies: PushReply[] = [];

    for (const item of range(1, 4)) {
      void ada.push("add", { item }).then((reply) => replies.push(reply));
      // To the store and back, and a turn in which the session writes.
      for (const stepMs of [0, 1, 1, 0]) {
        vi.advanceTimersByTime(stepMs);
        await turn();
      }

      expect(replies).toHaveLength(item);
    }
  });

  it("keep their order if they need several commits", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");
    const { writes } = node;

    expect(countsOf(await settled(add(ada, range(1, 450))))).toEqual(range(1, 450));
    expect(node.writes - writes).toBe(3);
  });

  slowTest("wait for each other beyond inboxMax", async () => {
    const ada = await (await cluster().start(list)).join("room:1");

    expect(countsOf(await settled(add(ada, range(1, 2_500))))).toEqual(range(1, 2_500));
  });

  it("end their channel beyond inboxMax if the store is unavailable, so that none overtakes", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");

    node.storeAccess = "fails";
    const replies = range(1, 1_500).map((item) => ada.push("add", { item }));
    expect(await settled(Promise.race(replies))).toEqual(UNAVAILABLE);
    node.storeAccess = "ok";

    const reasons = (await settled(Promise.all(replies))).map(({ response }) => response.reason);
    expect([...new Set(reasons)]).toEqual(["store unavailable", "unmatched topic"]);
    expect(ada.order).toContain("phx_error");
  });

  it("travel in groups of at most 100 KB, and a larger one alone", async () => {
    const { owner, ada } = await startThree();
    const { writes } = owner;

    const small = add(ada, range(1, 4), { text: "x".repeat(40_000) });
    const large = add(ada, [5], { text: "x".repeat(150_000) });

    expect(countsOf((await settled(Promise.all([small, large]))).flat())).toEqual(range(1, 5));
    expect(owner.writes - writes).toBe(3);
  });

  it("are not affected by a refused one between them", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");
    const { writes } = node;

    const replies = await settled(
      Promise.all([
        ada.push("add", { item: 1 }),
        ada.push("refuse"),
        ada.push("throw"),
        ada.push("add", { item: "two" }),
        ada.push("add", { item: 2 }),
      ]),
    );

    const outcomes = replies.map(({ response }) => response.reason ?? response.count);
    expect(outcomes).toEqual([1, "no", "action crashed", "invalid payload", 2]);
    expect(node.writes - writes).toBe(1);
  });

  it("do not include an internal action", async () => {
    const ada = await (await cluster().start(list)).join("room:1");

    const [, internal] = await settled(Promise.all([ada.push("add", { item: 1 }), ada.push("count")]));
    expect(internal.response).toEqual({ reason: "unmatched event" });
  });

  it("commit once if one is retried among them", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");

    void add(ada, [1, 2, 1, 3]);
    await pass(100);

    expect(ada.state).toEqual({ items: [1, 2, 3] });
  });

  it("crash the channel, and change nothing, if the assigns are not JSON", async () => {
    const node = await cluster().start(list.on("spoil", (ch) => void Object.assign(ch.assigns, { id: 1n })));
    const ada = await node.join("room:1");

    void ada.push("spoil");
    void add(ada, [1, 2]);
    await pass(100);

    expect(ada.order.slice(-2)).toEqual(["phx_reply", "phx_error"]);
    expect(await stateAt(node)).toEqual({ items: [] });
  });

  it("get no client refused that would be served with one action at a time", async () => {
    const node = await cluster().start(list, { rooms: { waitingMax: 10 } });
    const clients: RoomClient[] = [];
    for (const number of range(1, 10)) clients.push(await node.join("room:1", `user${number}`));

    const replies = await settled(Promise.all(clients.map((client) => add(client, range(1, 20)))));
    expect(replies.flat().filter(({ status }) => status !== "ok")).toEqual([]);
  });

  it("keep up with a user who drags at 60 actions a second, with 25 ms to the store", async () => {
    const node = await cluster().start(list);
    const ada = await node.join("room:1");
    node.writeFault = (_write, passOn) => delay(23).then(passOn);

    const lagsMs: number[] = [];
    for (const item of range(1, 180)) {
      const sentAtMs = Date.now();
      void ada.push("add", { item }).then(() => lagsMs.push(Date.now() - sentAtMs));
      await pass(17);
    }
    for (let step = 0; step < 10; step++) await pass(17);
    expect(lagsMs).toHaveLength(180);

    // An action waits for the write before it, and for its own. Twice a second, a busy writer also takes a break of 100 ms for others.
    expect(lagsMs.filter((lagMs) => lagMs < 100).length).toBeGreaterThan(0.8 * 180);
    expect(Math.max(...lagsMs)).toBeLessThan(160);
    expect(ada.state).toEqual({ items: range(1, 180) });
  });
});

describe("consecutive actions on three nodes", () => {
  it("share a commit of the owner", async () => {
    const { owner, ada } = await startThree();
    const { writes } = owner;

    expect(countsOf(await settled(add(ada, range(1, 20))))).toEqual(range(1, 20));
    expect(owner.writes - writes).toBe(1);
  });

  it("keep their order if the first message is lost, and the next one would arrive", async () => {
    const { owner, ada } = await startThree();

    owner.missesMessages = true;
    const lost = add(ada, range(1, 5));
    await pass(10);
    owner.missesMessages = false;

    const replies = await settled(Promise.all([lost, add(ada, range(6, 10))]));
    expect(countsOf(replies.flat())).toEqual(range(1, 10));
  });

  it("keep their order if the first ones still wait from an earlier connection", async () => {
    const { owner, second, ada } = await startThree();

    owner.missesMessages = true;
    void add(ada, [1, 2]);
    await pass(10);
    owner.missesMessages = false;
    ada.session.onClose();

    const again = await second.join("room:1");
    expect(countsOf(await settled(add(again, range(1, 5))))).toEqual(range(1, 5));
    expect(await stateAt(second)).toEqual({ items: range(1, 5) });
  });

  it.each(["before", "after"])("commit once and in order if the owner dies %s its write", async (when) => {
    const { owner, second, ada } = await startThree();
    owner.writeFault = async (_write, passOn) => {
      const isWritten = when === "after" && (await passOn());
      owner.kill();
      return isWritten;
    };

    expect(countsOf(await settled(add(ada, range(1, 250))))).toEqual(range(1, 250));
    expect(await stateAt(second)).toEqual({ items: range(1, 250) });
  });

  it("commit once and in order through a split", async () => {
    const { second, ada } = await startThree();

    const replies: Promise<PushReply[]>[] = [];
    for (const round of range(0, 19)) {
      cluster().split(round % 10 < 7 ? [second] : []);
      replies.push(add(ada, range(round * 3 + 1, round * 3 + 3)));
      await pass(200);
    }

    expect(countsOf((await settled(Promise.all(replies))).flat())).toEqual(range(1, 60));
    expect(await stateAt(second)).toEqual({ items: range(1, 60) });
  });
});

describe("after store unavailable", () => {
  it("the actions that wait get the same reply, and do not run although the store is back", async () => {
    const room = list.on("look", () => ({}));
    const node = await cluster().start(room, { rooms: { timeoutMs: 1_000 } });
    const ada = await node.join("room:1");

    node.storeAccess = "fails";
    const first = add(ada, range(1, 250));
    await pass(900);
    const later = Promise.all([add(ada, [251]), ada.push("look"), add(ada, [252])]);
    await pass(101);
    node.storeAccess = "ok";

    expect(await settled(first)).toEqual(range(1, 250).map(() => UNAVAILABLE));
    expect(await settled(later)).toEqual([[UNAVAILABLE], { status: "ok", response: {} }, [UNAVAILABLE]]);
    await pass(1_000);
    expect(await stateAt(node)).toEqual({ items: [] });

    expect(countsOf(await settled(add(ada, range(1, 252))))).toEqual(range(1, 252));
  });

  it("on a client's earlier node, the actions that it has retried on another node keep their order", async () => {
    const [first] = await cluster().startThree(list, { rooms: { timeoutMs: 2_000 } });
    const [owner, second, third] = await cluster().ownerAndOthers(() => first.join("room:1", "Bob"));
    const [ada, again] = [await second.join("room:1"), await third.join("room:1")];

    for (const node of [owner, second, third]) node.storeAccess = "fails";
    void add(ada, [1]);
    await pass(700);
    ada.session.onClose();

    const retried = add(again, [1, 2]);
    await pass(1_310);
    for (const node of [owner, second, third]) node.storeAccess = "ok";

    expect(countsOf(await settled(retried))).toEqual([1, 2]);
  });
});

describe("what follows actions", () => {
  async function start() {
    const seen: string[] = [];
    const note = (what: string) => void seen.push(`${what} after ${node.writes - writes} writes`);
    const room = list.on("look", () => note("look")).terminate((_ch, { kind }) => note(kind));

    const node = await cluster().start(room);
    const ada = await node.join("room:1");
    const { writes } = node;
    return { node, ada, seen };
  }

  it("a handler waits for those before it, and those behind it wait for the handler", async () => {
    const { ada, seen } = await start();

    await settled(Promise.all([add(ada, [1, 2]), ada.push("look", {}, "once:look"), add(ada, [3, 4])]));

    expect(seen).toEqual(["look after 1 writes"]);
    expect(ada.payloads("room_state").map(({ state }) => state)).toEqual([
      { items: [] },
      { items: [1, 2] },
      { items: [1, 2, 3, 4] },
    ]);
  });

  it("a leave waits for their replies", async () => {
    const { ada, seen } = await start();

    await settled(Promise.all([add(ada, [1, 2]), ada.push("phx_leave")]));

    expect(ada.order.slice(-5)).toEqual(["room_state", "phx_reply", "phx_reply", "phx_reply", "phx_close"]);
    expect(seen).toEqual(["left after 1 writes"]);
  });

  it.each([
    ["at once", 1, 0, 1],
    ["while they are written", 3, 1, 1],
    ["while more are waiting", 250, 1, 2],
  ])(
    "terminate waits, and they count, if the client disconnects %s",
    async (_when, count, afterMs, writes) => {
      const { node, ada, seen } = await start();
      node.writeFault = (_write, passOn) => delay(10).then(passOn);

      void add(ada, range(1, count));
      if (afterMs > 0) await pass(afterMs);
      ada.session.onClose();
      await pass(5);
      expect(seen).toEqual([]);

      await pass(100);
      expect(seen).toEqual([`closed after ${writes} writes`]);
      expect(await stateAt(node)).toEqual({ items: range(1, count) });
    },
  );
});

it("an action waits for an earlier handler that has the name of an internal action", async () => {
  const slowCount = list.on("count", async (ch) => {
    await delay(100);
    return ch.call("count");
  });
  const ada = await (await cluster().start(slowCount)).join("room:1");

  const replies = await settled(Promise.all([ada.push("count"), ada.push("add", { item: 1 })]));

  expect(countsOf(replies)).toEqual([0, 1]);
});
