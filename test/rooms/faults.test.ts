import { channel, memoryStore, type Store } from "simurgh";
import { describe, expect, it } from "vitest";
import type { RoomWrite } from "../../src/rooms/store.js";
import { auction, counter, countsUpTo } from "../support/rooms/room-apps.js";
import { stateAt } from "../support/rooms/room-calls.js";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

/** Three nodes with the counter at 1. */
async function startCounter(): Promise<[owner: RoomNode, second: RoomNode, third: RoomNode]> {
  const [node] = await cluster().startThree(counter);
  return cluster().ownerAndOthers(() => settled(node.endpoint.room("room:1").call("add")));
}

/** Kills a node at its next write, before or after the store has it. */
function killAtWrite(node: RoomNode, when: "before" | "after"): void {
  node.writeFault = async (_write, passOn) => {
    node.kill();
    return when === "after" && passOn();
  };
}

describe("when the owner of a room fails", () => {
  it.each(["before", "after"] as const)(
    "and dies %s its write, a push commits once within 2 s",
    async (when) => {
      const [owner, second, third] = await startCounter();
      const ada = await second.join("room:1");
      const bob = await third.join("room:1");

      killAtWrite(owner, when);
      expect(await settled(ada.push("add"), 2_000)).toEqual({ status: "ok", response: { count: 2 } });

      await pass(2_000);
      for (const client of [ada, bob]) {
        expect(client.payloads("counted")).toEqual([{ count: 2 }]);
        expect(client.payloads("room_state").at(-1)).toMatchObject({ state: { count: 2 }, recovered: true });
      }
    },
  );

  it("and is frozen, there is one result", async () => {
    const [node] = await cluster().startThree(auction);
    const bid = () =>
      settled(node.endpoint.room("room:1").call("bid", { amount: 1 }, { assigns: { name: "Eve" } }));
    const [owner, second] = await cluster().ownerAndOthers(bid);
    const ada = await owner.join("room:1", "Ada");
    const bob = await second.join("room:1", "Bob");

    const thaw = owner.freeze();
    const frozenBid = ada.push("bid", { amount: 5 });
    expect(await bob.ask("bid", { amount: 5 })).toMatchObject({ status: "ok" });
    await pass(2_000);
    thaw();

    expect(await settled(frozenBid)).toMatchObject({ response: { reason: "too low" } });
    await pass(11_000);
    for (const client of [ada, bob]) expect(client.payloads("sold")).toEqual([{ amount: 5, by: "Bob" }]);
  });

  slowTest("and wakes up after minutes with a forwarded push, the push does not commit again", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1");

    const thaw = owner.freeze();
    await ada.ask("add");
    await passInLeaps(200_000);
    thaw();

    await pass(2_000);
    expect(await stateAt(second)).toMatchObject({ count: 2 });
  });

  it("and its write gets no answer, the push commits once", async () => {
    const [owner] = await startCounter();
    const ada = await owner.join("room:1");
    owner.writeFault = async (_write, passOn) => {
      owner.writeFault = undefined;
      await passOn();
      throw new Error("connection reset");
    };

    expect(await ada.ask("add")).toMatchObject({ response: { count: 2 } });
    expect(ada.payloads("counted")).toEqual([{ count: 2 }]);
  });
});

describe("in a split", () => {
  it("both sides go on, with one history", async () => {
    const [owner, second] = await startCounter();
    const clients = [await owner.join("room:1"), await second.join("room:1")];

    cluster().split([second]);
    const replies = await settled(
      Promise.all(clients.flatMap((client) => countsUpTo(20).map(() => client.push("add")))),
    );
    await pass(2_000);

    const counts = replies.map(({ response }) => Number(response.count)).sort((a, b) => a - b);
    expect(counts.map((count) => ({ count }))).toEqual(countsUpTo(41, 2));
    for (const client of clients) expect(client.payloads("counted")).toEqual(countsUpTo(41, 2));
  });

  slowTest("a node that commits without a break lets the other side write", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1");
    cluster().split([second]);

    let isBusy = true;
    const keepBusy = async () => {
      while (isBusy) await owner.endpoint.room("room:1").call("add");
    };
    const busy = [keepBusy(), keepBusy()];
    const reply = await settled(ada.push("add"), 3_000).finally(() => {
      isBusy = false;
    });

    await settled(Promise.all(busy));
    expect(reply.status).toBe("ok");
  });

  it("two owners fire each timer once, and the room goes on afterwards", async () => {
    const [owner, second] = await startCounter();
    const clients = [await owner.join("room:1"), await second.join("room:1")];
    await clients[0]?.ask("tick", { until: 40 });

    cluster().split([second]);
    await pass(25_000);
    expect(second.endpoint.stats().rooms).toSatisfy(
      ({ commits_total, conflicts_total }) => commits_total + conflicts_total > 0,
    );
    cluster().split([]);
    await pass(20_000);

    for (const client of clients) expect(client.payloads("counted")).toEqual(countsUpTo(40, 2));
  });
});

describe("when nodes come and go", () => {
  it("an auction continues through a rolling deploy", async () => {
    const old = await cluster().startThree(auction);

    let amount = 0;
    for (const node of old) {
      const next = await cluster().start(auction);
      expect(await (await next.join("room:1", "Ada")).ask("bid", { amount: ++amount })).toMatchObject({
        status: "ok",
      });
      await settled(node.endpoint.stop());
    }

    const bob = await cluster().live[0]?.join("room:1", "Bob");
    await pass(11_000);
    expect(bob?.payloads("sold")).toEqual([{ amount: 3, by: "Ada" }]);
  });

  it("each tick commits once with 3, 1 and 3 nodes, and no new node begins the room anew", async () => {
    const [owner, second, third] = await startCounter();
    const ada = await third.join("room:1");
    const { seed } = Object(ada.state);
    await ada.ask("tick", { until: 12 });

    await pass(3_000);
    await settled(Promise.all([owner.endpoint.stop(), second.endpoint.stop()]));
    await pass(3_000);
    await cluster().start(counter);
    const bob = await (await cluster().start(counter)).join("room:1");
    await pass(8_000);

    expect(ada.payloads("counted")).toEqual(countsUpTo(12, 2));
    expect(bob.state).toEqual({ count: 12, seed });
  });

  it("the first state is made once, although clients join on all nodes at the same moment", async () => {
    const nodes = await cluster().startThree(counter);
    cluster().split([nodes[0]]);

    const clients = await Promise.all(nodes.map((node) => node.connect("room:1")));
    await settled(Promise.all(clients.map((client) => client.push("phx_join"))));
    await pass(10);
    expect(new Set(clients.map(({ state }) => Object(state).seed))).toEqual(new Set([expect.any(Number)]));
  });

  it("a client that moves to a node that is behind gets no older state", async () => {
    const [owner, second] = await startCounter();
    await second.join("room:1");
    cluster().split([second]);

    await (await owner.join("room:1")).ask("add");
    expect((await second.join("room:1")).payloads("room_state")).toMatchObject([{ state: { count: 2 } }]);
  });

  it.each([0, 1, 2, 3, 4, 6, 8])(
    "a join %i ms after the call that ends the room leaves it usable",
    async (delayMs) => {
      const [owner, second] = await startCounter();
      const ended = owner.endpoint.room("room:1").call("end");
      await pass(delayMs);
      const ada = await second.join("room:1");
      await settled(ended);
      await pass(20);

      // Ada was either told that the room has ended, or is in the new one.
      const isTold = ada.events.some(({ event }) => event === "phx_close" || event === "phx_error");
      const client = isTold ? await second.join("room:1") : ada;
      expect(await client.ask("add")).toMatchObject({ response: { count: 1 } });
    },
  );
});

describe("a timer", () => {
  it.each([0, 3_600_000])(
    "fires once without clients, when all nodes were dead for %i ms",
    async (downMs) => {
      const [node] = await startCounter();
      await settled(node.endpoint.room("room:1").call("tick", { until: 2 }));

      for (const one of cluster().live) one.kill();
      await settled(Promise.all(cluster().nodes.map(({ endpoint }) => endpoint.stop())));
      await pass(downMs);
      const nodes = await cluster().startThree(counter);
      await pass(5_000);

      const { record = "" } = await (await cluster().open()).read("room:1");
      expect(JSON.parse(record)).toMatchObject({ state: { count: 2 }, jobs: [] });
      const late = nodes.map(({ endpoint }) => endpoint.stats().rooms?.late_timers_total ?? 0);
      if (downMs > 0) expect(late.sort()).toEqual([0, 0, 1]);
    },
  );

  it.each(["before", "after"] as const)(
    "and the next one are one commit, if the node dies %s the write",
    async (when) => {
      const [owner, second] = await startCounter();
      const ada = await second.join("room:1");
      await ada.ask("tick", { until: 5 });

      killAtWrite(owner, when);
      await pass(8_000);
      expect(ada.payloads("counted")).toEqual(countsUpTo(5, 2));
    },
  );

  it("is tried again if it throws, and can be cancelled", async () => {
    let failures = 2;
    const room = channel<{ rang: { key: string } }>()
      .state(() => ({}))
      .join(() => {})
      .timer("ring", (room, key) => {
        room.broadcast("rang", { key });
        if (failures-- > 0) throw new Error("not yet");
      })
      .action("set", (room) => {
        room.after(100, "ring", "a");
        room.after(100, "ring", "b");
        room.cancel("ring", "b");
      });
    const ada = await (await cluster().start(room)).join("room:1");

    await ada.ask("set");
    await pass(5_000);
    expect(ada.payloads("rang")).toEqual([{ key: "a" }]);
  });
});

describe("when the store is unreachable", () => {
  it.each(["fails", "hangs"] as const)(
    "and %s, actions and joins fail in time, and nothing is lost",
    async (how) => {
      const nodes = await startCounter();
      const ada = await nodes[1].join("room:1");

      for (const node of nodes) node.storeAccess = how;
      const unavailable = { status: "error", response: { reason: "store unavailable" } };
      expect(await settled(ada.push("add"), 8_100)).toMatchObject(unavailable);
      await expect(nodes[2].join("room:1")).rejects.toThrow("store unavailable");
      await expect(stateAt(nodes[0])).rejects.toThrow("room_unavailable");

      for (const node of nodes) node.storeAccess = "ok";
      expect(await ada.ask("add")).toMatchObject({ response: { count: 2 } });
    },
  );

  it("a room whose commits have failed is freed", async () => {
    const node = await cluster().start(counter);
    node.writeFault = () => Promise.reject(new Error("disk full"));

    await expect(settled(node.endpoint.room("room:1").call("add"))).rejects.toThrow("store unavailable");
    await pass(12_000);
    expect(node.endpoint.stats().rooms?.open).toBe(0);
    expect(node.log.join()).toContain("disk full");
  });

  it("for longer than the log reaches, the clients of that node are told", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1");

    cluster().split([second]);
    second.storeAccess = "fails";
    await settled(owner.endpoint.room("room:1").call("add"));
    await passInLeaps(160_000);
    second.storeAccess = "ok";
    await pass(2_000);

    expect(ada.events.slice(1)).toMatchObject([
      { event: "room_state", payload: { state: { count: 2 }, recovered: false } },
    ]);
  });
});

describe("when the store has lost data", () => {
  it("by going back in time, clients are told, and the room goes on", async () => {
    const [owner, second] = await startCounter();
    const ada = await second.join("room:1");
    const writes: RoomWrite[] = [];
    owner.writeFault = (write, passOn) => passOn().finally(() => writes.push(write));
    await ada.ask("add");
    await ada.ask("add");

    const [older, newer] = writes;
    if (older !== undefined) await (await cluster().open()).write({ ...older, expectedTag: newer?.tag });
    await pass(2_000);

    expect(ada.payloads("room_state").at(-1)).toMatchObject({ state: { count: 2 }, recovered: false });
    expect(await ada.ask("add")).toMatchObject({ response: { count: 3 } });
  });

  it("by forgetting the room, clients are told, and get a new one", async () => {
    const [, second] = await startCounter();
    const ada = await second.join("room:1");
    await cluster().loseRoom("room:1");
    await pass(2_000);

    const [before, after] = ada.payloads("room_state");
    expect(after).toMatchObject({ state: { count: 0 }, recovered: false });
    expect(after?.epoch).not.toBe(before?.epoch);
  });
});

describe("a store", () => {
  const changed = (store: Store, changes: object): Store => ({
    name: "changed",
    rooms: async (host) => {
      const rooms = await store.rooms(host);
      return new Proxy(rooms, {
        get: (_, name) =>
          Reflect.get(changes, name) ?? Reflect.get(rooms, name)?.bind?.(rooms) ?? Reflect.get(rooms, name),
      });
    },
  });

  it("that can forget is refused, unless the application accepts that", async () => {
    const store = changed(memoryStore(), { dataLossRisk: "it saves once a minute" });

    await expect(cluster().start(counter, { store })).rejects.toThrow(/saves once a minute.*acceptDataLoss/);
    const node = await cluster().start(counter, { store, rooms: { acceptDataLoss: true } });
    expect((await node.join("room:1")).state).toMatchObject({ count: 0 });
  });

  it("with a new epoch gives the room a new one, so that a client that was offline can tell", async () => {
    const before = await cluster().start(counter);
    const [seen] = (await before.join("room:1")).payloads("room_state");
    await settled(before.endpoint.stop());

    const plain = await cluster().open();
    const read = async (room: string) => ({ ...(await plain.read(room)), epoch: "after a failover" });
    const ada = await (await cluster().start(counter, { store: changed(cluster().store, { read }) })).join(
      "room:1",
    );
    await ada.ask("add");
    expect(ada.payloads("room_state").at(-1)?.epoch).not.toBe(seen?.epoch);
  });
});

describe("two releases of an application", () => {
  const first = channel()
    .state(() => ({ name: "Ada Lovelace" }))
    .join(() => {})
    .action("shout", (room) => void Object.assign(room.state, { name: room.state.name.toUpperCase() }));
  const second = channel()
    .state(() => ({ words: ["new"] }), {
      version: 2,
      migrate: (old: { name: string }) => ({ words: old.name.split(" ") }),
    })
    .join(() => {})
    .action(
      "shout",
      (room) => void Object.assign(room.state, { words: room.state.words.map((word) => word.toUpperCase()) }),
    )
    .action("reverse", (room) => void room.state.words.reverse());

  it("serve one room, each in its own shape, and the state is migrated when the old nodes are gone", async () => {
    const old = await cluster().start(first);
    const next = await cluster().start(second);
    const ada = await old.join("room:1");
    const bob = await next.join("room:1");

    await bob.ask("shout");
    await pass(10);
    expect(ada.state).toEqual({ name: "ADA LOVELACE" });
    expect(bob.state).toEqual({ words: ["ADA", "LOVELACE"] });

    await settled(old.endpoint.stop());
    await bob.ask("reverse");
    expect(bob.state).toEqual({ words: ["LOVELACE", "ADA"] });
  });

  it("never let old code show or overwrite a newer state", async () => {
    const old = await cluster().start(first);
    const next = await cluster().start(second);
    const ada = await old.join("room:1");

    await (await next.join("room:1")).ask("reverse");
    await pass(10);
    expect(ada.payloads("room_state")).toHaveLength(1);
    expect(ada.closeCode).toBe(1012);
    expect(await settled(old.endpoint.room("room:1").call("shout"))).toMatchObject({ status: "ok" });

    await settled(next.endpoint.stop());
    const writes = old.writes;
    await expect(settled(old.endpoint.room("room:1").call("shout"))).rejects.toThrow("needs a newer release");
    await expect(old.join("room:1")).rejects.toThrow("room needs a newer release");
    expect(old.writes).toBe(writes);
  });
});
