import { channel, type EndpointOptions, type RoomStore, type Store } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { LOG_MS } from "../../src/rooms/record.js";
import { Ids } from "../../src/rooms/room-context.js";
import { RoomStorage } from "../../src/rooms/storage/room-storage.js";
import { SLOTS } from "../../src/rooms/storage/snapshots.js";
import { slotKey } from "../../src/rooms/storage/system-keys.js";
import { Pacer } from "../../src/shared/pacer.js";
import { systemClock } from "../../src/system/clock.js";
import { systemRandom } from "../../src/system/random.js";
import { Prng } from "../support/prng.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { isThorough, slowTest } from "../support/rounds.js";
import { seeds } from "../support/seed.js";
import { deferred } from "../support/wait.js";

const cluster = useRoomCluster();

const topic = "room:1";
const CARD_LENGTH = 1_000;

/** `resize`: to `n` cards. `edit`: the cards that `n` chooses. `repaint`: all cards. */
const stepSchema = z.object({
  kind: z.enum(["resize", "edit", "append", "move", "repaint", "count"]),
  n: z.number(),
});
type Step = z.infer<typeof stepSchema>;

interface Board {
  cards: { text: string }[];
  counts: Record<string, number>;
}

const emptyBoard = (): Board => ({ cards: [], counts: {} });
const textOf = (label: string) => "".padEnd(CARD_LENGTH, `${label} `);

function takeStep(board: Board, { kind, n }: Step): void {
  const { cards, counts } = board;
  const index = n % Math.max(cards.length, 1);

  switch (kind) {
    case "resize":
      cards.splice(n);
      while (cards.length < n) cards.push({ text: textOf(`card ${cards.length}`) });
      return;
    case "edit":
      for (const card of cards.slice(index, index + 2)) card.text = textOf(String(n));
      return;
    case "append":
      for (const card of cards.slice(index, index + 1)) card.text += `é😀${n}`;
      return;
    case "move":
      cards.unshift(...cards.splice(index, 1));
      return;
    case "repaint":
      for (const [position, card] of cards.entries()) card.text = textOf(`${n}/${position}`);
      return;
    case "count":
      // The key moves to the end.
      delete counts[`key ${n % 5}`];
      counts[`key ${n % 5}`] = n;
  }
}

function boardAfter(steps: readonly Step[]): Board {
  const board = emptyBoard();
  for (const step of steps) takeStep(board, step);
  return board;
}

const boards = channel()
  .state(emptyBoard)
  .join(() => {})
  .action("step", stepSchema, (room, step) => takeStep(room.state, step))
  .action("end", (room) => room.end());

const call = (node: RoomNode, step: Step, room = topic) => node.endpoint.room(room).call("step", step);
const act = (node: RoomNode, kind: Step["kind"], n: number, room = topic) =>
  settled(call(node, { kind, n }, room));
const textAt = async (node: RoomNode, room = topic) =>
  JSON.stringify(await settled(node.endpoint.room(room).state()));

const OK = { status: "ok" };
const TOO_LARGE = { status: "error", response: { reason: "state too large" } };

/** 40 KB, and enough changes for both slots. Resolves with the steps. */
async function fill(node: RoomNode, room = topic): Promise<Step[]> {
  const edits = Array.from({ length: 15 }, (_, n): Step => ({ kind: "edit", n }));
  const steps: Step[] = [{ kind: "resize", n: 40 }, ...edits];

  for (const step of steps) expect(await settled(call(node, step, room))).toMatchObject(OK);
  return steps;
}

/** The format of a room's record, and how many snapshots the room has. */
async function stored(room = topic): Promise<{ format: number | undefined; snapshots: number }> {
  const store = await cluster().open();
  const { record = "{}" } = await store.read(room);
  const tags = await store.tags(SLOTS.map((slot) => slotKey(room, slot)));

  return { format: JSON.parse(record).format, snapshots: tags.filter((tag) => tag !== undefined).length };
}

type Around = <Result>(
  request: () => Promise<Result>,
  method: keyof RoomStore,
  key?: string,
) => Promise<Result>;

/** The store of the cluster as it is now, with other facts, and with `around` in charge of each request. */
function storeWith(facts: Pick<RoomStore, "recordBytesMax">, around: Around = (request) => request()): Store {
  const inner = cluster().store;

  return {
    name: inner.name,
    async rooms(host) {
      const store = await inner.rooms(host);
      return {
        ...facts,
        identity: store.identity,
        read: (room) => around(() => store.read(room), "read", room),
        tags: (rooms) => around(() => store.tags(rooms), "tags", rooms[0]),
        log: (room, after) => around(() => store.log(room, after), "log", room),
        write: (write) => around(() => store.write(write), "write", write.room),
        remove: (room, tag) => around(() => store.remove(room, tag), "remove", room),
        due: (fromMs, untilMs, limit) => around(() => store.due(fromMs, untilMs, limit), "due"),
        close: () => store.close(),
      };
    },
  };
}

const newContext = () => ({ clock: systemClock, ids: new Ids(systemRandom), pacer: new Pacer(systemClock) });

describe("a small room", () => {
  it("stays in format 1", async () => {
    const node = await cluster().start(boards);
    await act(node, "resize", 15);

    for (let n = 0; n < 30; n++) {
      await act(node, "count", n);
      expect(await stored()).toEqual({ format: 1, snapshots: 0 });
    }
  });
});

describe("a room of a few kilobytes, in a store outside of the process", () => {
  async function open(cards: number) {
    const node = await cluster().start(boards, { store: storeWith({}) });
    await act(node, "resize", cards);
    return node;
  }

  it.each([
    [2, 1],
    [15, 1],
    [17, 2],
  ])("of %i KB stores a small change in format %i", async (cards, format) => {
    const node = await open(cards);
    await act(node, "count", 1);

    expect(await stored()).toMatchObject({ format });
  });

  it("takes no snapshots that would each serve only a few commits", async () => {
    const node = await open(17);

    for (let n = 0; n < 5; n++) await act(node, "edit", n);
    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });

  it("takes no snapshots while small and large changes take turns, and one after some small ones", async () => {
    const node = await open(17);
    await act(node, "repaint", 0);
    const formats = [];

    for (let n = 1; n <= 20; n++) {
      await act(node, n % 2 === 0 ? "repaint" : "count", n);
      formats.push((await stored()).format);
    }
    expect(new Set(formats)).toEqual(new Set([1]));

    for (let n = 0; n < 7; n++) await act(node, "count", n);
    expect(await stored()).toEqual({ format: 2, snapshots: 1 });
  });

  it("keeps no snapshot with old data after a commit that rewrites it", async () => {
    const node = await open(17);
    await act(node, "count", 1);
    expect(await stored()).toEqual({ format: 2, snapshots: 1 });

    await act(node, "repaint", 1);
    await pass(50);
    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });
});

describe("a snapshot that a failure has left behind", () => {
  it("is removed by the next commit, if its removal has failed", async () => {
    let canRemove = false;
    const around: Around = (request, method) =>
      method === "remove" && !canRemove ? Promise.reject(new Error("away")) : request();
    const node = await cluster().start(boards, { store: storeWith({}, around) });
    await fill(node);

    await act(node, "resize", 5);
    await pass(1_000);
    expect(await stored()).toEqual({ format: 1, snapshots: 2 });

    canRemove = true;
    await act(node, "count", 1);
    await pass(50);
    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });

  it("is removed by its writer, if that has lost to another", async () => {
    const gate = deferred();
    const around: Around = (request, method, key) =>
      method === "write" && key === slotKey(topic, 0) ? gate.promise.then(request) : request();
    const node = await cluster().start(boards, { store: storeWith({}, around) });
    await act(node, "resize", 40);

    const slow = call(node, { kind: "count", n: 1 });
    await pass(50);
    await settled(node.endpoint.storedRooms.set(topic, emptyBoard()));
    gate.resolve();

    expect(await settled(slow)).toMatchObject(OK);
    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });
});

describe("a large room", () => {
  const ACTIONS = 100;

  /** Bytes for each small action, in a room with clients on all nodes. */
  async function costOf(nodes: readonly [RoomNode, ...RoomNode[]], cards: number) {
    const room = `room:${cards}`;
    for (const node of nodes) await node.join(room);
    await act(nodes[0], "resize", cards, room);
    await act(nodes[0], "count", 0, room);

    let written = 0;
    for (const node of nodes) {
      node.writeFault = (write, passOn) => {
        written += write.record.length + write.entry.length;
        return passOn();
      };
    }
    const spies = nodes.flatMap(({ host }) => (host === undefined ? [] : [vi.spyOn(host, "deliver")]));

    for (let n = 1; n <= ACTIONS; n++) await act(nodes[0], "append", n, room);

    const sent = spies.flatMap((spy) => spy.mock.calls).reduce((sum, [, data]) => sum + data.length, 0);
    for (const spy of spies) spy.mockRestore();
    return { written: written / ACTIONS, sent: sent / ACTIONS };
  }

  slowTest("writes and sends about as much for each action with 900 KB as with 45 KB", async () => {
    const nodes = await cluster().startThree(boards.view(() => ({})));
    const [small, large] = [await costOf(nodes, 45), await costOf(nodes, 900)];

    expect(small.sent).toBeGreaterThan(100);
    expect(large.sent).toBeLessThan(small.sent * 1.5);
    expect(large.written).toBeLessThan(small.written * 2);
    expect(large.written).toBeLessThan(5_000);
  });

  it("has the same JSON text on the nodes that follow it, and on a new one", async () => {
    const [first, second] = await cluster().startThree(boards);
    const ada = await second.join(topic);
    const steps = await fill(first);
    const random = new Prng(1);

    for (let n = 0; n < 100; n++) {
      const step = {
        kind: random.pick(["edit", "append", "move", "count"] as const) ?? "edit",
        n: random.between(0, 99),
      };
      steps.push(step);
      await settled(call(first, step));
    }

    await pass(50);

    const expected = JSON.stringify(boardAfter(steps));
    expect(await stored()).toEqual({ format: 2, snapshots: 2 });
    expect(JSON.stringify(ada.state)).toBe(expected);
    expect(await textAt(await cluster().start(boards))).toBe(expected);
  });

  it("keeps its snapshots if a node cleans up late, after the room has grown again", async () => {
    const thaw = deferred();
    let isFrozen = false;
    const store = storeWith({}, (request, method, key) =>
      isFrozen && method === "tags" && key === slotKey(topic, 0) ? thaw.promise.then(request) : request(),
    );
    const late = await cluster().start(boards, { store });
    late.side = 1;
    const steps = await fill(late);

    isFrozen = true;
    await act(late, "resize", 0);
    steps.push({ kind: "resize", n: 0 }, ...(await fill(await cluster().start(boards))));
    thaw.resolve();
    await pass(50);

    expect(await textAt(await cluster().start(boards))).toBe(JSON.stringify(boardAfter(steps)));
  });

  it("fails loudly if its snapshot is lost, and other rooms go on", async () => {
    const first = await cluster().start(boards);
    await fill(first);
    const steps = await fill(first, "room:2");
    await settled(first.endpoint.stop());

    const store = await cluster().open();
    for (const key of SLOTS.map((slot) => slotKey(topic, slot))) {
      const [tag = ""] = await store.tags([key]);
      await store.remove(key, tag);
    }
    const before = await store.read(topic);

    const node = await cluster().start(boards);
    const failing = call(node, { kind: "count", n: 1 });
    await pass(500);
    expect(await textAt(node, "room:2")).toBe(JSON.stringify(boardAfter(steps)));
    expect(await act(node, "count", 1, "room:2")).toMatchObject(OK);

    await expect(settled(failing)).rejects.toThrow("store unavailable");
    await expect(textAt(node)).rejects.toThrow();
    expect(node.log.join()).toContain("the store has lost the snapshot of room:1");
    expect(await store.read(topic)).toEqual(before);
  });
});

describe("no snapshot is left", () => {
  async function startFilled(): Promise<RoomNode> {
    const node = await cluster().start(boards);
    await fill(node);
    expect(await stored()).toEqual({ format: 2, snapshots: 2 });
    return node;
  }

  it("of a room that has ended", async () => {
    const node = await startFilled();
    await settled(node.endpoint.room(topic).call("end"));
    await pass(50);

    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });

  it("of a room that has shrunk", async () => {
    await act(await startFilled(), "resize", 2);
    await pass(50);

    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });

  it("of a room that has shrunk right after it was written whole", async () => {
    const node = await startFilled();
    await act(node, "repaint", 1);
    await act(node, "resize", 2);
    await pass(50);

    expect(await stored()).toEqual({ format: 1, snapshots: 0 });
  });

  it("of a room whose writer has died as it ended, once its record is removed", async () => {
    const node = await startFilled();
    node.writeFault = (_write, passOn) => passOn().finally(() => node.kill());
    void node.endpoint.room(topic).call("end");
    await pass(50);
    expect(await stored()).toEqual({ format: 1, snapshots: 2 });

    await cluster().start(boards);
    await passInLeaps(LOG_MS + 15_000);
    expect(await stored()).toEqual({ format: undefined, snapshots: 0 });
  });
});

describe("the limit of a state", () => {
  /** Each card has 1,012 bytes as JSON. */
  async function expectLimit(cards: number, options: Partial<EndpointOptions> = {}): Promise<RoomNode> {
    const node = await cluster().start(boards, options);

    expect(await act(node, "resize", cards)).toMatchObject(OK);
    expect(await act(node, "resize", cards + 1)).toMatchObject(TOO_LARGE);
    expect(await act(node, "edit", 1)).toMatchObject(OK);
    return node;
  }

  it("is 1,000,000 bytes", async () => {
    await expectLimit(988);
    expect(await stored()).toEqual({ format: 2, snapshots: 1 });
  });

  it.each([
    [256_000, 252],
    [1_500_000, 1_482],
  ])("is %i bytes if stateBytesMax says so", async (stateBytesMax, cards) => {
    await expectLimit(cards, { rooms: { stateBytesMax } });
  });

  it("is lower if the store has a limit for records, and the refusal comes at once", async () => {
    const node = await cluster().start(boards, {
      store: storeWith({ recordBytesMax: 100_000 }),
    });
    expect(await act(node, "resize", 90)).toMatchObject(OK);

    expect(await settled(call(node, { kind: "resize", n: 100 }), 50)).toMatchObject(TOO_LARGE);
    expect(node.log.join()).toContain("size of a record in the store");
  });
});

describe("writers in a split that pause, fail and die between any two requests", () => {
  const journalled = channel()
    .state(() => ({ board: emptyBoard(), steps: [] as Step[] }))
    .join(() => {})
    .action("step", stepSchema, (room, step) => {
      takeStep(room.state.board, step);
      room.state.steps.push(step);
    });

  const STEPS = 200;

  /** `n` identifies a step, except for a `resize`. Those keep the room near the size at which it changes its format. */
  function randomStep(random: Prng, n: number): Step {
    if (n % 25 === 0) return { kind: "resize", n: n > 0 && random.chance(0.3) ? 5 : 18 };
    if (random.chance(0.03)) return { kind: "repaint", n };
    return { kind: random.pick(["edit", "edit", "edit", "append", "move", "count"] as const) ?? "edit", n };
  }

  /** What is wrong with a state that was read after these steps were answered. */
  function faultOf(state: unknown, answered: readonly number[]): string | undefined {
    const { board = emptyBoard(), steps = [] }: { board?: Board; steps?: Step[] } = Object(state);
    const ids = steps.filter(({ kind }) => kind !== "resize").map(({ n }) => n);

    if (answered.some((id) => !ids.includes(id))) return "an answered step is lost";
    if (new Set(ids).size < ids.length) return "a step counts twice";
    if (JSON.stringify(board) !== JSON.stringify(boardAfter(steps)))
      return "the board does not match its steps";
    return undefined;
  }

  it.each(seeds(isThorough ? 12 : 1))("lose no answered action, with seed %i", async (seed) => {
    const random = new Prng(seed, "large rooms");
    const store = await cluster().open();
    const answered: number[] = [];
    const faults = new Set<string>();
    const snapshots = new Set<string | undefined>();

    /** A reader that knows nothing, at this very moment. */
    async function readAfresh(): Promise<void> {
      const expected = [...answered];
      const fault = await new RoomStorage(store, topic, newContext())
        .read()
        .then(({ record }) => faultOf(record?.state, expected), String);
      if (fault !== undefined) faults.add(fault);

      for (const tag of await store.tags(SLOTS.map((slot) => slotKey(topic, slot)))) snapshots.add(tag);
    }

    async function startWriter(): Promise<RoomNode> {
      let node: RoomNode | undefined;

      async function mishap(): Promise<void> {
        if (node === undefined) return;

        await delay(random.chance(0.1) ? random.between(20, 400) : 1);
        // Longer than a node waits for an answer, so the request arrives after the node has gone on.
        if (random.chance(0.002)) await delay(6_000);
        if (random.chance(0.002)) node.kill();
        if (node.isDead || random.chance(0.01)) throw new Error("connection lost");
      }

      const unreliable = storeWith({}, async (request, method) => {
        await mishap();
        const result = await request();
        if (method === "write" || method === "remove") await readAfresh();
        await mishap();
        return result;
      });

      node = await cluster().start(journalled, { store: unreliable });
      node.side = cluster().nodes.length;
      return node;
    }

    const busy = new Set<RoomNode>();
    for (let n = 0; n < STEPS; ) {
      if (cluster().live.length < 2 + (seed % 2)) await startWriter();

      const node = random.pick(cluster().live.filter((one) => !busy.has(one)));
      if (node !== undefined) {
        const step = randomStep(random, n++);
        busy.add(node);
        void call(node, step).then(({ status }) => {
          busy.delete(node);
          if (status === "ok" && step.kind !== "resize") answered.push(step.n);
        });
      }
      await pass(25);
      if (faults.size > 0) break;
    }

    for (const node of cluster().live) node.kill();
    expect([...faults]).toEqual([]);

    const reader = await cluster().start(journalled);
    expect(faultOf(JSON.parse(await textAt(reader)), answered)).toBeUndefined();
    expect(answered.length).toBeGreaterThan(STEPS / 2);
    expect(snapshots.size).toBeGreaterThan(5);
  });
});

it("a change of many objects with the key `from` reaches the clients of other nodes at once", async () => {
  const arrows = Array.from({ length: 15_000 }, (_, from) => ({ from, to: from + 1 }));
  const diagram = channel()
    .state(() => ({ background: "x".repeat(500_000), arrows: [] as typeof arrows }))
    .join(() => {})
    .action("clear", (room) => {
      room.state.arrows = [];
    })
    .action("draw", (room) => {
      room.state.arrows = arrows;
    })
    .view((state) => ({ count: state.arrows.length }));
  const nodes = await cluster().startThree(diagram, { rooms: { stateBytesMax: 1_000_000 } });
  const [ada, bob] = [await nodes[0].join(topic), await nodes[1].join(topic, "Bob")];
  await ada.ask("clear");
  await pass(2_000);

  expect(await ada.ask("draw")).toMatchObject(OK);
  await pass(200);

  expect([ada.state, bob.state]).toEqual([{ count: 15_000 }, { count: 15_000 }]);
  expect(nodes.flatMap(({ log }) => log)).toEqual([]);
});
