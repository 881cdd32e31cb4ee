import { channel, error } from "simurgh";
import { afterEach, describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { decodeV2 } from "../../src/channels/protocol/json.js";
import { WaitingPushes } from "../../src/rooms/channel/waiting-pushes.js";
import { RoomMemory } from "../../src/rooms/limits/memory.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeClock } from "../support/fake-clock.js";
import {
  delay,
  pass,
  passInLeaps,
  type RoomClient,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();
afterEach(() => void vi.restoreAllMocks());

const sized = z.object({ length: z.number() });

const room = channel()
  .state(() => ({ count: 0, text: "" }))
  .join(() => {})
  .task("wait", (task) => delay(1_000 + task.state.count))
  .action("start", (room) => room.start("wait"))
  .action("add", (room) => ({ count: ++room.state.count }))
  .action("end", (room) => {
    room.state.text += "over";
    room.end();
  })
  .on("note", () => ({}))
  .action("bid", () => error({ reason: "too low" }))
  .action("echo", sized, (_room, { length }) => ({ text: "x".repeat(length) }))
  .action("write", sized, (room, { length }) => {
    room.state.text = "x".repeat(length);
  })
  .action("strict", z.strictObject({ list: z.array(z.number()).optional() }), () => {});

const small = { rooms: { memoryBytesMax: 1_000_000 } };

async function outcomeOf(client: RoomClient, event: string, payload?: object): Promise<unknown> {
  const { status, response } = await client.ask(event, payload);
  return response.reason ?? status;
}

async function tryJoin(node: RoomNode, topic: string, name = "Ada"): Promise<unknown> {
  return outcomeOf(await node.connect(topic, name), "phx_join");
}

/** Has the server call actions with large replies, until the room refuses one. */
async function fillWithReplies({ endpoint }: RoomNode, topic: string): Promise<void> {
  for (let calls = 0; calls < 100; calls++) {
    const outcome = await settled(endpoint.room(topic).call("echo", { length: 20_000 }).catch(String));
    if (String(outcome).includes("room busy")) return;
  }
  throw new Error("the room has refused no action");
}

describe("too many actions", () => {
  async function flood() {
    const node = await cluster().start(room, small);
    const ada = await node.join("room:1");
    const bids = await settled(Promise.all(Array.from({ length: 350 }, () => ada.push("bid"))));

    expect(bids[0]?.response).toEqual({ reason: "too low" });
    return { node, ada };
  }

  it("refuses a client whose replies have taken its share, until the time that it is told", async () => {
    const { ada } = await flood();
    const { response } = await ada.ask("add");
    expect(response).toEqual({ reason: "too many actions", retry_after_ms: expect.any(Number) });

    await passInLeaps(Number(response.retry_after_ms));
    expect((await ada.ask("add")).response).toEqual({ count: 1 });
  });

  it("follows the user to a new connection, and spares the other users", async () => {
    const { node } = await flood();

    expect(await outcomeOf(await node.join("room:2", "Ada"), "add")).toBe("too many actions");
    expect(await outcomeOf(await node.join("room:1", "Bob"), "add")).toBe("ok");
  });
});

describe("too many new rooms", () => {
  const two = { rooms: { newRoomsPerMinute: 2 } };
  const callingRoom = channel()
    .state(() => ({ count: 0 }))
    .action("add", (room) => ({ count: ++room.state.count }))
    .join(async (ch) => {
      const [reply] = await Promise.all([ch.call("add"), ch.call("add")]);
      return reply.status === "ok" ? undefined : reply;
    });

  describe.each([
    ["a plain join", room],
    ["calls in join", callingRoom],
  ])("with %s", (_, definition) => {
    it("refuses a further room, stores nothing of it, and allows it later", async () => {
      const node = await cluster().start(definition, two);
      await node.join("room:1");
      await node.join("room:2");

      expect(await tryJoin(node, "room:3")).toBe("too many new rooms");
      expect(await (await cluster().open()).tags(["room:3"])).toEqual([undefined]);
      expect(await tryJoin(node, "room:4", "Bob")).toBe("ok");

      await passInLeaps(30_000);
      expect(await tryJoin(node, "room:3")).toBe("ok");
    });

    it("does not count rooms that exist, also if the node has closed them", async () => {
      const node = await cluster().start(definition, two);
      for (const id of [1, 2, 3]) await settled(node.endpoint.room(`room:${id}`).call("add"));
      await passInLeaps(12_000);
      expect(node.endpoint.stats().rooms?.open).toBe(0);

      for (const id of [1, 2, 3, 4, 5, 1]) expect(await tryJoin(node, `room:${id}`)).toBe("ok");
    });
  });
});

describe("rooms.memoryBytesMax", () => {
  it("refuses the heavy room and further rooms, spares a light one, and recovers after 150 s", async () => {
    const node = await cluster().start(room, small);
    const heavy = await node.join("room:heavy");
    const light = await node.join("room:light");
    await fillWithReplies(node, "room:heavy");

    expect(await outcomeOf(heavy, "add")).toBe("room busy");
    expect(await tryJoin(node, "room:new")).toBe("room busy");
    expect(await outcomeOf(light, "add")).toBe("ok");
    expect(node.log.join()).toContain("rooms.memoryBytesMax");

    await passInLeaps(153_000);
    expect((await heavy.ask("add")).response).toEqual({ count: 1 });
    expect(await tryJoin(node, "room:new")).toBe("ok");
  });

  it("lets the owner refuse the actions from another node, which then do not commit", async () => {
    const [node] = await cluster().startThree(room, small);
    const [owner, other] = await cluster().ownerAndOthers(() =>
      settled(node.endpoint.room("room:1").call("add")),
    );
    const ada = await other.join("room:1");
    await fillWithReplies(owner, "room:1");

    expect(await outcomeOf(ada, "add")).toBe("room busy");
    expect(other.log.join()).not.toContain("rooms.memoryBytesMax");

    await passInLeaps(153_000);
    expect((await ada.ask("add")).response).toEqual({ count: 2 });
  });

  it("lets the caller's node refuse, although the owner has memory", async () => {
    const roomy = await cluster().start(room);
    const full = await cluster().start(room, small);
    const ada = await full.join("room:1");
    await settled(roomy.endpoint.room("room:1").call("write", { length: 250_000 }));
    await pass(10);

    expect(await outcomeOf(ada, "add")).toBe("room busy");
    expect(full.log.join()).toContain("rooms.memoryBytesMax");
    expect(roomy.log).toEqual([]);
  });

  slowTest("counts nothing once the rooms have closed and their logs have expired", async () => {
    const hold = vi.spyOn(RoomMemory.prototype, "hold");
    const counted = () =>
      [...new Set(hold.mock.contexts)].flatMap((memory) =>
        memory instanceof RoomMemory ? memory.bytes : [],
      );

    for (const node of await cluster().startThree(room)) {
      for (const topic of ["room:1", "room:2", "room:3"]) {
        const ada = await node.join(topic);
        for (const length of [100_000, 10, 50_000]) await ada.ask("write", { length });
        for (const action of ["start", "add", "bid"]) await ada.ask(action);
        await ada.ask("phx_leave");
      }
    }
    expect(Math.min(...counted())).toBeGreaterThan(50_000);

    await passInLeaps(165_000);
    expect(counted()).toEqual([0, 0, 0]);
  });
});

describe("the refusal of an invalid payload", () => {
  it.each([
    ["a long key", { ["k".repeat(600_000)]: 1 }],
    ["many wrong items", { list: Array(5_000).fill("x") }],
  ])("is short for %s, and so is the log", async (_, payload) => {
    const node = await cluster().start(room);
    const ada = await node.join("room:1");
    const { response } = await ada.ask("strict", payload);

    expect(response.reason).toBe("invalid payload");
    expect(JSON.stringify(response).length).toBeLessThan(5_000);
    expect(node.log.join().length).toBeLessThan(1_000);
    expect(await outcomeOf(ada, "add")).toBe("ok");
  });
});

describe("the store in memory", () => {
  /** Each room is closed before the next one begins, so only the store holds them. */
  async function fillStore() {
    const node = await cluster().start(room, small);

    for (let index = 0; index < 5; index++) {
      await settled(node.endpoint.room(`room:${index}`).call("write", { length: 100_000 }));
      await passInLeaps(12_000);
    }
    return node;
  }

  it("takes no new room, no larger state and no further task when it is full", async () => {
    const node = await fillStore();
    const ada = await node.join("room:0");

    expect(await tryJoin(node, "room:new", "Bob")).toBe("store full");
    expect(await outcomeOf(ada, "write", { length: 100_001 })).toBe("store full");
    expect(await outcomeOf(ada, "start")).toBe("store full");
    expect(node.log.join()).toContain("the store in memory is full");
  });

  it("takes other changes, and has room again after a state has shrunk", async () => {
    const node = await fillStore();
    const ada = await node.join("room:0");

    expect(await outcomeOf(ada, "add")).toBe("ok");
    expect((await (await cluster().open()).read("phx_snapshot:0:room:0")).record).toBeUndefined();
    expect(await outcomeOf(ada, "write", { length: 0 })).toBe("ok");
    expect(await tryJoin(node, "room:new")).toBe("ok");
  });

  it("has room again after a room has ended", async () => {
    const node = await fillStore();

    expect(await outcomeOf(await node.join("room:0"), "end")).toBe("ok");
    await passInLeaps(160_000);
    expect(await tryJoin(node, "room:new")).toBe("ok");
  });
});

describe("pushes that wait behind an action", () => {
  /** 15 KB as text, and about 300 KB as objects. */
  const heavy = { list: Array(5_000).fill({}) };

  async function burst(client: RoomClient, event = "note"): Promise<unknown[]> {
    const outcomes: unknown[] = [];
    const pushes = [client.push("add"), ...[1, 2, 3].map(() => client.push(event, heavy))];

    await Promise.all(
      pushes.map((push) => push.then(({ status, response }) => outcomes.push(response.reason ?? status))),
    );
    return outcomes;
  }

  it.each(["add", "note"])(
    "are refused in order beyond their memory, which returns after each %s",
    async (event) => {
      const ada = await (await cluster().start(room, small)).join("room:1");

      expect(await settled(burst(ada, event))).toEqual(["ok", "ok", "ok", "room busy"]);
      expect(await settled(burst(ada, event))).toEqual(["ok", "ok", "ok", "room busy"]);
    },
  );

  it("do not get the small push of another client refused", async () => {
    const node = await cluster().start(room, small);
    const [ada, bob] = [await node.join("room:1"), await node.join("room:1", "Bob")];

    void burst(ada);
    expect(await outcomeOf(bob, "add")).toBe("ok");
  });

  it("count even if each is small, and the only one of its channel", () => {
    const memory = new RoomMemory(2_000, new FakeClock(), new MemoryLogger());
    const frame = '["1","2","room:1","add",{}]';

    for (let channels = 0; channels < 10; channels++)
      new WaitingPushes(memory).add(decodeV2(frame), frame, 0);

    expect(memory.takesPushes()).toBe(false);
  });

  it("give their memory back if their channel ends first", async () => {
    const node = await cluster().start(room, small);
    const ada = await node.join("room:1");

    void ada.push("add");
    void ada.push("phx_leave");
    void burst(ada);
    await pass(100);

    expect(await settled(burst(await node.join("room:1")))).toEqual(["ok", "ok", "ok", "room busy"]);
  });
});

describe("the first reads of rooms", () => {
  const memoryOf = (bytesMax: number) => new RoomMemory(bytesMax, new FakeClock(), new MemoryLogger());

  it.each([
    [4, 1_000_000],
    [10, 80_000_000],
  ])("run %i at a time with %i bytes, in each rush", async (readsMax, bytesMax) => {
    const memory = memoryOf(bytesMax);

    for (let rush = 0; rush < 2; rush++) {
      const read = vi.fn(() => delay(100));
      const loads = Array.from({ length: 30 }, () => memory.loadState(read));
      await pass(50);
      expect(read).toHaveBeenCalledTimes(readsMax);

      expect(await settled(Promise.all(loads))).not.toContain(false);
    }
  });

  it("are refused if the reads before them have filled the memory", async () => {
    const memory = memoryOf(1_000_000);
    const read = () => delay(100).then(() => memory.hold(1_250_000));
    const loads = Array.from({ length: 6 }, () => memory.loadState(read));

    expect(await settled(Promise.all(loads))).toEqual([true, true, true, true, false, false]);
  });
});

describe("a user who fills many rooms", () => {
  const limits = { rooms: { memoryBytesMax: 20_000_000 } };
  const large = { length: 200_000, text: "x".repeat(200_000) };
  const topics = Array.from({ length: 40 }, (_, index) => `room:large${index}`);

  async function start() {
    cluster().storeName = "remote";
    // A store in this process has a limit of its own.
    const store = await cluster().open();
    vi.spyOn(Object.getPrototypeOf(store), "heapBytes", "get").mockReturnValue(0);

    const node = await cluster().start(room, limits);
    const bob = await node.join("room:bob", "Bob");
    await bob.ask("write", { length: 20_000 });
    return { node, bob };
  }

  async function expectOthersToGoOn(node: RoomNode, bob: RoomClient): Promise<void> {
    expect(await outcomeOf(bob, "write", { length: 20_100 })).toBe("ok");
    expect(await tryJoin(node, "room:new", "Cleo")).toBe("ok");
    expect(await tryJoin(node, "room:more", "Ada")).toBe("room busy");
  }

  it.each(["stays in them", "leaves each"])("is refused before the others if she %s", async (how) => {
    const { node, bob } = await start();

    for (const topic of topics) {
      const ada = await node.connect(topic);
      if ((await outcomeOf(ada, "phx_join")) !== "ok") break;

      await ada.ask("write", { length: large.length });
      if (how === "leaves each") await ada.ask("phx_leave");
    }
    await expectOthersToGoOn(node, bob);
  });

  it("is refused before the others if she pushes to all at once, and can go on after leaving", async () => {
    const { node, bob } = await start();
    const tabs: RoomClient[] = [];
    for (const topic of topics) tabs.push(await node.join(topic));

    await settled(Promise.all(tabs.map((tab) => tab.push("write", large))));
    await expectOthersToGoOn(node, bob);

    for (const tab of tabs) await tab.ask("phx_leave");
    await passInLeaps(12_000);
    expect(await tryJoin(node, "room:more", "Ada")).toBe("ok");
  });

  slowTest("is refused before the others if she joins stored rooms all at once", async () => {
    const { node, bob } = await start();
    for (const [index, topic] of topics.entries()) {
      await settled(node.endpoint.room(topic).call("write", large));
      if (index % 10 === 9) await passInLeaps(12_000);
    }

    const tabs = await Promise.all(topics.map((topic) => node.connect(topic)));
    await settled(Promise.all(tabs.map((tab) => tab.push("phx_join"))));
    await passInLeaps(12_000);

    expect(await outcomeOf(bob, "write", { length: 20_100 })).toBe("ok");
    expect(await tryJoin(node, "room:new", "Cleo")).toBe("ok");
  });
});
