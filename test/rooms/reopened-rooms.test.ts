import { channel, createEndpoint, memoryStore, socket, type TaskOptions } from "simurgh";
import { createPublisher } from "simurgh/publisher";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { call, stateAt } from "../support/rooms/room-calls.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { deferred } from "../support/wait.js";

const cluster = useRoomCluster();
const topic = "room:1";

interface List {
  items: string[];
}

/** The manual's load-and-save pattern. Saves throw while the database is down. */
class App {
  row: string[] = [];
  isDown = true;
  loads = 0;
  /** Runs at the end of each attempt to save, and as the task `mail`. */
  afterSave = async (): Promise<unknown> => undefined;
  mail = async (): Promise<unknown> => undefined;

  load = async (): Promise<List> => {
    this.loads++;
    return { items: [...this.row] };
  };

  channel(load: () => List | Promise<List> = this.load, options: TaskOptions = {}) {
    return channel()
      .state(load, { idleMs: 2_000 })
      .join(() => {})
      .action("add", z.string(), (room, item) => void room.state.items.push(item))
      .action("close", (room) => {
        room.start("save");
        room.start("mail");
        room.end();
      })
      .action("drop", (room) => room.end())
      .idle((room) => room.start("save"))
      .task("mail", () => this.mail())
      .task("save", { retryMs: Number.POSITIVE_INFINITY, ...options }, async ({ state }) => {
        await delay(100);
        if (this.isDown) throw new Error("the database is down");

        this.row = [...state.items];
        await this.afterSave();
      });
  }
}

const add = (node: RoomNode, item: string) => node.endpoint.room(topic).call("add", item);

async function closeWithAnn(node: RoomNode): Promise<void> {
  await settled(add(node, "Ann"));
  await call(node, "close");
}

/** Tries until the node accepts, as clients do. */
async function retry(attempt: () => Promise<{ status: string }>): Promise<void> {
  for (let count = 0; count < 12; count++) {
    const reply = await settled(attempt().catch(() => undefined));
    if (reply?.status === "ok") return;
  }
  throw new Error("never accepted");
}

const loads = {
  "a call": (node: RoomNode) => add(node, "Bob"),
  "a join": async (node: RoomNode) => {
    const client = await node.connect(topic);
    const reply = await client.push("phx_join");
    return reply.status === "ok" ? add(node, "Bob") : reply;
  },
};

/** Each resolves with the node on which Bob arrives. */
const ends: Record<string, (a: RoomNode, b: RoomNode, app: App) => Promise<RoomNode>> = {
  "room.end()": async (a, b) => {
    await closeWithAnn(a);
    return b;
  },
  idleMs: async (a, b) => {
    await settled(add(a, "Ann"));
    await pass(4_000);
    return b;
  },
  "an end whose record has been removed": async (a, b) => {
    await closeWithAnn(a);
    await passInLeaps(160_000);
    expect(await (await cluster().open()).tags([topic])).toEqual([undefined]);
    return b;
  },
  "the death of all nodes": async (a, b, app) => {
    await closeWithAnn(a);
    await pass(50);
    a.kill();
    b.kill();
    return cluster().start(app.channel());
  },
  "an import into another store": async (a, b, app) => {
    await closeWithAnn(a);
    await pass(50);
    const lines = await settled(exportAll(a));
    for (const node of [a, b]) node.kill();
    cluster().store = memoryStore();

    const node = await cluster().start(app.channel());
    await settled(node.endpoint.storedRooms.import(lines));
    return node;
  },
  "an import that replaces the ended room, and eraseIdle": async (a, b) => {
    await settled(add(a, "Ann"));
    const lines = await settled(exportAll(a));
    await call(a, "close");
    await settled(a.endpoint.storedRooms.import(lines, { replace: true }));
    await pass(1_100);
    const { rooms } = await settled(a.endpoint.storedRooms.eraseIdle("room:*", { idleForMs: 1_000 }));
    expect(rooms).toHaveLength(1);
    return b;
  },
  "a second end": async (a, b) => {
    await settled(add(a, "Ann"));
    const lines = await settled(exportAll(a));
    await call(a, "close");
    await settled(a.endpoint.storedRooms.import(lines, { replace: true }));
    await call(a, "drop");
    return b;
  },
};

async function exportAll({ endpoint }: RoomNode): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of endpoint.storedRooms.export()) lines.push(line);
  return lines;
}

async function expectBothEdits(node: RoomNode, app: App, load = loads["a call"]): Promise<void> {
  const loadsBefore = app.loads;
  void delay(1_000).then(() => {
    app.isDown = app.loads > loadsBefore;
  });

  await retry(() => load(node));
  expect(await stateAt(node)).toEqual({ items: ["Ann", "Bob"] });
}

describe("a load waits for the last room's save", () => {
  const rows = Object.entries(ends).flatMap(([end, run]) =>
    Object.entries(loads).map(([load, open]) => ({ end, load, run, open })),
  );

  it.each(rows)("after $end, for $load", async ({ run, open }) => {
    const app = new App();
    const [a, b] = [await cluster().start(app.channel()), await cluster().start(app.channel())];

    await expectBothEdits(await run(a, b, app), app, open);
  });

  it.each([1, 2, 3, 4, 5, 6])("if the node dies at write %i from the end on", async (fatal) => {
    const app = new App();
    const old = await cluster().start(app.channel());
    await settled(add(old, "Ann"));

    let writes = 0;
    old.writeFault = (_write, passOn) => {
      if (++writes === fatal) old.kill();
      return passOn();
    };
    old.endpoint
      .room(topic)
      .call("close")
      .catch(() => {});
    await pass(100);
    expect(old.isDead).toBe(true);

    await expectBothEdits(await cluster().start(app.channel()), app);
  });

  it("if a plain function returns the promise, on a node that has never called it", async () => {
    const app = new App();
    const old = await cluster().start(app.channel());
    await closeWithAnn(old);
    await settled(old.endpoint.stop());

    const node = await cluster().start(app.channel(() => app.load()));
    const reply = add(node, "Bob");
    await pass(500);
    app.isDown = false;

    await settled(reply);
    expect(await stateAt(node)).toEqual({ items: ["Ann", "Bob"] });
  });

  it("if another final task makes the call", async () => {
    const app = new App();
    const node = await cluster().start(app.channel());
    app.mail = vi.fn(() => add(node, "Bob"));
    await closeWithAnn(node);
    await pass(500);
    app.isDown = false;

    await pass(1_500);
    expect(await stateAt(node)).toEqual({ items: ["Ann", "Bob"] });
  });

  it("and logs why, while the ended room still answers", async () => {
    const app = new App();
    const node = await cluster().start(app.channel());
    const room = node.endpoint.room(topic);
    await settled(room.call("close", {}, { id: "once" }));

    const joined = (await node.connect(topic)).push("phx_join");
    await pass(100);
    expect(await settled(room.call("close", {}, { id: "once" }), 100)).toMatchObject({ status: "ok" });
    expect(await settled(joined)).toMatchObject({ response: { reason: "store unavailable" } });
    expect(node.log.filter((line) => line.includes("final task"))).toEqual([
      expect.stringMatching(/"topic":"room:1","name":"save".*blocksLoad/),
    ]);
  });
});

describe("a load doesn't wait", () => {
  it.each([2, 3])("for ever if the final tasks of %i rooms call each other", async (count) => {
    const rows = new Map<string, string[]>();
    const topics = Array.from({ length: count }, (_, index) => `room:${index}`);
    const lists = channel()
      .state(async (name) => ({ items: rows.get(name) ?? [] }))
      .join()
      .action("add", z.string(), (room, item) => void room.state.items.push(item))
      .action("close", (room) => {
        room.state.items.push("Ann");
        room.start("save");
        room.end();
      })
      .task("save", async ({ topic: own, state }) => {
        await delay(500);
        rows.set(own, [...state.items]);
        const index = topics.indexOf(own);
        await nodes[index]?.endpoint.room(topics[(index + 1) % count] ?? "").call("add", "closed");
      });
    const nodes: RoomNode[] = await cluster().startThree(lists);

    for (const name of topics) await settled(Promise.resolve(nodes[0]?.endpoint.room(name).call("close")));
    await pass(5_000);
    for (const name of topics)
      expect(await settled(Promise.resolve(nodes[0]?.endpoint.room(name).state()))).toEqual({
        items: ["Ann", "closed"],
      });
    expect(nodes.flatMap(({ log }) => log).join()).toContain("they wait for each other");
  });

  it.each([
    ["for a task with blocksLoad: false", (app: App) => app.channel(app.load, { blocksLoad: false })],
    ["for a task that was given up", (app: App) => app.channel(app.load, { retryMs: 0 })],
    ["with a synchronous initializer", (app: App) => app.channel(() => ({ items: [] }))],
  ])("%s", async (_, define) => {
    const node = await cluster().start(define(new App()));
    await closeWithAnn(node);

    expect(await settled(add(node, "Bob"), 500)).toMatchObject({ status: "ok" });
  });

  it("for the tasks of an erased topic", async () => {
    const node = await cluster().start(new App().channel());
    await closeWithAnn(node);
    await settled(node.endpoint.storedRooms.erase(topic));

    expect(await settled(add(node, "Bob"), 500)).toMatchObject({ status: "ok" });
  });

  it("for the final tasks that call it, on whichever node", async () => {
    const app = new App();
    app.isDown = false;
    const [a, b, c] = await cluster().startThree(app.channel());
    app.afterSave = () => add(b, "saved");
    app.mail = () => add(c, "mailed");
    await closeWithAnn(a);

    await pass(1_000);
    expect(await stateAt(a)).toEqual({ items: expect.arrayContaining(["Ann", "mailed", "saved"]) });
  });

  it("for a final task that calls it through a publisher", async () => {
    vi.useRealTimers();
    const key = "the-key-of-the-application";
    const app = new App();
    const endpoint = createEndpoint({
      sockets: { "/socket": socket().channel("room:*", app.channel()) },
      api: { keys: [{ key, actions: ["call"] }] },
      logger: false,
    });
    onTestFinished(() => endpoint.stop());
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const room = createPublisher({ url: `http://127.0.0.1:${port}`, key }).room(topic);

    const saved = deferred();
    app.isDown = false;
    app.afterSave = () => room.call("add", "saved").then(() => saved.resolve());
    await room.call("add", "Ann");
    await room.call("close");

    await saved.promise;
    expect(await endpoint.room(topic).state()).toEqual({ items: ["Ann", "saved"] });
  });
});

it("operations that wait for one load each get the initializer's error", async () => {
  const load = (): List => {
    throw new Error("broken");
  };
  const node = await cluster().start(new App().channel(load));

  const replies = await settled(Promise.all([add(node, "Ann"), add(node, "Bob")]), 500);
  expect(replies).toMatchObject([{ status: "error" }, { status: "error" }]);
});

it("the list of final tasks leaves the store with their room", async () => {
  const app = new App();
  app.isDown = false;
  await closeWithAnn(await cluster().start(app.channel()));
  await passInLeaps(320_000);

  const page = await (await cluster().open()).list?.({ prefix: "phx_", cursor: undefined, limit: 100 });
  expect(page?.names.filter((name) => name.includes("last:"))).toEqual([]);
});
