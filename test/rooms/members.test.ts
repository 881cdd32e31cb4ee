import { channel, error, socket } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import {
  pass,
  type RoomClient,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { isThorough, slowTest } from "../support/rounds.js";
import { deferred } from "../support/wait.js";

const cluster = useRoomCluster();

const table = ({ afterMs = 10_000, idleMs = 60_000, onLeave = () => {} } = {}) =>
  channel<{ news: { text: string } }, { name: string }>()
    .state(() => ({ log: [] as string[], endsAtLeave: false }), { idleMs })
    .join(() => {})
    .enter((room, { user }) => {
      room.state.log.push(`+${user}`);
      return room.members.length > 2 ? error({ reason: "table is full" }) : undefined;
    })
    .leave({ afterMs }, (room, { user }) => {
      onLeave();
      room.state.log.push(`-${user}`);
      if (room.state.endsAtLeave) room.end();
    })
    .action("who", (room) => ({
      caller: room.member?.user,
      isListed: room.members.some((one) => one === room.member),
    }))
    .action("tell", (room) => room.broadcast("news", { text: "secret" }))
    .action("play", (room) => {
      room.state.endsAtLeave = true;
    })
    .action("kick", z.object({ user: z.string() }), (room, { user }) => {
      for (const member of room.members) if (member.user === user) room.remove(member);
      room.broadcast("news", { text: "kicked" });
    })
    .view(({ log }, _assigns, { member, members }) => ({
      log,
      me: member.user,
      members: members.map(({ user, isConnected }) => (isConnected ? user : `(${user})`)),
    }));

const logAt = async (node: RoomNode, topic = "room:1") =>
  Object(await settled(node.endpoint.room(topic).state())).log;
const rejoinOf = (client: RoomClient) => ({
  phx_room: { epoch: client.payloads("room_state").at(-1)?.epoch },
});

async function ownRecords() {
  const store = await cluster().open();
  const leases = (await store.due(0, Date.now() + 10_000, 100)).filter(({ room }) =>
    room.startsWith("phx_process:"),
  );
  return leases.flatMap(({ room }) => [room, `${room.replace("process", "attended")}:0`]);
}

describe("a member", () => {
  it("enters once for all its tabs, before its first state", async () => {
    const [a, b] = await cluster().startThree(table());
    const tabs = await Promise.all([a, a, b].map((node) => node.connect("room:1")));
    await settled(Promise.all(tabs.map((tab) => tab.push("phx_join"))));
    await pass(10);

    const first = { log: ["+Ada"], me: "Ada", members: ["Ada"] };
    expect(tabs.map((tab) => tab.payloads("room_state")[0]?.state)).toEqual([first, first, first]);
    expect((await tabs[2]?.ask("who"))?.response).toEqual({ caller: "Ada", isListed: true });
  });

  it("does not enter for a tab that has closed while it waited behind a refused one", async () => {
    const enter = vi.fn(() => error({ reason: "table is full" }));
    const full = channel()
      .state(() => ({ isOpen: false }))
      .join(() => {})
      .enter(enter)
      .action("open", (room) => {
        room.state.isOpen = true;
      });
    const node = await cluster().start(full);
    await settled(node.endpoint.room("room:1").call("open"));
    const tabs = [await node.connect("room:1"), await node.connect("room:1")];

    const storeAnswers = deferred();
    node.writeFault = (_write, passOn) => storeAnswers.promise.then(passOn);
    for (const tab of tabs) void tab.push("phx_join");
    await pass(100);
    for (const tab of tabs) tab.terminate();
    await pass(10);
    storeAnswers.resolve();
    await pass(1_000);

    expect(enter).toHaveBeenCalledOnce();
  });

  it("leaves when its last tab has been closed for the waiting time", async () => {
    const [a, b, c] = await cluster().startThree(table());
    const [first, second, bob] = [
      await a.join("room:1"),
      await b.join("room:1"),
      await c.join("room:1", "Bob"),
    ];

    first.terminate();
    await pass(15_000);
    second.terminate();
    await pass(9_900);
    expect(bob.state).toMatchObject({ members: ["(Ada)", "Bob"] });

    await pass(200);
    expect(bob.state).toMatchObject({ log: ["+Ada", "+Bob", "-Ada"], members: ["Bob"] });
  });

  slowTest("leaves although its node could not store the disconnect for minutes", async () => {
    let leaves = 0;
    const node = await cluster().start(table({ idleMs: 600_000, onLeave: () => void leaves++ }));
    const ada = await node.join("room:1");

    node.writeFault = (write, passOn) =>
      write.room === "room:1" ? Promise.reject(new Error("away")) : passOn();
    ada.terminate();
    await pass(150_000);
    node.writeFault = undefined;
    await pass(30_000);

    expect(leaves).toBe(1);
  });

  it("stays connected if one of its two tabs at a node closes", async () => {
    const node = await cluster().start(table());
    const [first, second] = [await node.join("room:1"), await node.join("room:1")];

    first.terminate();
    await pass(11_000);

    expect(second.state).toMatchObject({ log: ["+Ada"], members: ["Ada"] });
  });

  it("stays if the news of its old connection arrives after its return", async () => {
    const [a, b] = await cluster().startThree(table());
    const old = await a.join("room:1");

    const thaw = a.freeze();
    old.terminate();
    const back = await b.join("room:1");
    thaw();

    await pass(30_000);
    expect(back.state).toMatchObject({ log: ["+Ada"], members: ["Ada"] });
  });

  it("gets no seat and no leave if enter refuses", async () => {
    const nodes = await cluster().startThree(table());
    const clients = await Promise.all(nodes.map((node) => node.connect("room:1", node.name)));

    const replies = await settled(Promise.all(clients.map((client) => client.push("phx_join"))));
    await pass(20_000);

    expect(replies.filter(({ status }) => status !== "ok")).toEqual([
      { status: "error", response: { reason: "table is full" } },
    ]);
    expect(await logAt(nodes[0])).toHaveLength(2);
  });

  it("cannot skip enter by disconnecting during the join", async () => {
    let pokes = 0;
    const node = await cluster().start(table().on("poke", () => void pokes++));
    const ada = await node.join("room:1");
    await node.join("room:1", "Bob");

    const eve = await node.connect("room:1", "Eve");
    for (const event of ["phx_join", "tell", "poke"]) void eve.push(event);
    eve.terminate();

    await pass(1_000);
    expect([ada.payloads("news"), pokes]).toEqual([[], 0]);
  });

  it.each([0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 24])(
    "is not left behind by a client that goes %i ms into its join",
    async (delayMs) => {
      const [a] = await cluster().startThree(table({ afterMs: 100 }));
      const ada = await a.connect("room:1");

      void ada.push("phx_join");
      await pass(delayMs);
      ada.terminate();

      await pass(2_000);
      expect([[], ["+Ada", "-Ada"]]).toContainEqual((await logAt(a)) ?? []);
    },
  );

  it("is one connection if the socket has no user", async () => {
    const sockets = { "/socket": socket({ connect: () => ({ name: "" }) }).channel("room:*", table()) };
    const node = await cluster().start(table(), { sockets });

    await node.join("room:1");
    await node.join("room:1");
    await expect(node.join("room:1")).rejects.toThrow("table is full");
  });

  it("can have a name that all objects inherit", async () => {
    const node = await cluster().start(
      channel<object, { name: string }>()
        .state(() => ({ visits: {} as Record<string, number> }))
        .join(() => {})
        .enter(({ state: { visits } }, { assigns: { name } }) => {
          visits[name] = (visits[name] ?? 0) + 1;
        }),
    );

    await node.join("room:1", "constructor");
    const last = await node.join("room:1", "__proto__");
    expect(JSON.stringify(last.state)).toBe('{"visits":{"constructor":1,"__proto__":1}}');
  });
});

describe("members through faults", () => {
  it.each([0, 1, 2] as const)("leave after node %i is killed, unless they return", async (index) => {
    const left: number[] = [];
    const nodes = await cluster().startThree(table({ onLeave: () => void left.push(Date.now()) }));
    const [killed, other] = [nodes[index], nodes[index === 0 ? 1 : 0]];
    await killed.join("room:1");
    await killed.join("room:quiet", "Bob");
    await pass(15_000);

    const records = await ownRecords();
    killed.kill();
    const ada = await other.join("room:1");
    await pass(10_000);
    expect(left).toHaveLength(0);
    await pass(7_000);
    expect(left).toHaveLength(1);

    await pass(55_000);
    expect([ada.state, await logAt(other, "room:quiet")]).toMatchObject([
      { log: ["+Ada"] },
      ["+Bob", "-Bob"],
    ]);
    expect(await (await cluster().open()).tags(records)).toEqual([undefined, undefined]);
  });

  it("leave on time if a deploy falls into the waiting time", async () => {
    const old = await cluster().start(table());
    await pass(20_000);
    (await old.join("room:1")).terminate();

    await pass(5_000);
    const young = await cluster().start(table());
    await settled(old.endpoint.stop());

    await pass(5_100);
    expect(await logAt(young)).toEqual(["+Ada", "-Ada"]);
  });

  it.each(["killed", "stopped"])("have the whole waiting time after all nodes were %s", async (how) => {
    const old = await cluster().start(table());
    await old.join("room:1", "Bob");
    (await old.join("room:1")).terminate();
    await pass(100);

    if (how === "killed") old.kill();
    else await settled(old.endpoint.stop());
    await pass(100_000);

    const young = await cluster().start(table());
    await pass(9_000);
    const ada = await young.join("room:1");
    expect(ada.state).toMatchObject({ members: ["(Bob)", "Ada"] });

    await pass(8_000);
    expect(ada.state).toMatchObject({ log: ["+Bob", "+Ada", "-Bob"] });
  });

  it.each(["fails", "hangs"] as const)("keep their seats while the store %s", async (access) => {
    const nodes = await cluster().startThree(table());
    const bob = await nodes[0].join("room:1", "Bob");
    (await nodes[1].join("room:1")).terminate();
    await pass(100);

    for (const node of nodes) node.storeAccess = access;
    await pass(70_000);
    for (const node of nodes) node.storeAccess = "ok";

    await pass(9_000);
    expect(bob.state).toMatchObject({ members: ["Bob", "(Ada)"] });
    await pass(8_000);
    expect(bob.state).toMatchObject({ log: ["+Bob", "+Ada", "-Ada"], members: ["Bob"] });
  });

  it("leave if they have gone while the store was unreachable", async () => {
    const node = await cluster().start(table());
    const ada = await node.join("room:1");

    node.storeAccess = "fails";
    ada.terminate();
    await pass(30_000);
    node.storeAccess = "ok";

    await pass(13_000);
    expect(await logAt(node)).toEqual(["+Ada", "-Ada"]);
  });

  it("leave if their join has timed out, although the store has taken it", async () => {
    const node = await cluster().start(table({ idleMs: 600_000 }));
    node.writeFault = async ({ record }, passOn) => {
      const isWritten = await passOn();
      if (!record.includes("+Ada")) return isWritten;

      node.writeFault = undefined;
      node.storeAccess = "fails";
      throw new Error("the answer is lost");
    };

    await expect(node.join("room:1")).rejects.toThrow("store unavailable");
    // Long enough for the node to close a room that it does not need.
    await pass(90_000);
    node.storeAccess = "ok";

    await pass(13_000);
    expect(await logAt(node)).toEqual(["+Ada", "-Ada"]);
  });

  slowTest("are connected again when their node thaws, and are still found when it dies", async () => {
    const [a, b] = await cluster().startThree(table({ afterMs: 200_000 }));
    await a.join("room:1");
    const bob = await b.join("room:1", "Bob");

    const thaw = a.freeze();
    await pass(100_000);
    expect(bob.state).toMatchObject({ members: ["(Ada)", "Bob"] });

    thaw();
    await pass(3_000);
    expect(bob.state).toMatchObject({ members: ["Ada", "Bob"] });

    a.kill();
    await pass(7_000);
    expect(bob.state).toMatchObject({ log: ["+Ada", "+Bob"], members: ["(Ada)", "Bob"] });
  });

  it("join again if they have left while their node was frozen", async () => {
    const [a] = await cluster().startThree(table());
    const ada = await a.join("room:1");

    const thaw = a.freeze();
    await pass(25_000);
    thaw();
    await pass(3_000);
    expect(ada.events.at(-1)?.event).toBe("phx_error");

    await ada.ask("phx_join", rejoinOf(ada));
    expect(await logAt(a)).toEqual(["+Ada", "-Ada", "+Ada"]);
  });

  it("leave if a restored record names a process that has stopped", async () => {
    const store = await cluster().open();
    const old = await cluster().start(table());
    await old.join("room:1");
    const { record = "" } = await store.read("room:1");
    await settled(old.endpoint.stop());
    expect(await ownRecords()).toEqual([]);

    const [expectedTag] = await store.tags(["room:1"]);
    const { tag, version } = JSON.parse(record);
    await store.write({
      room: "room:1",
      expectedTag,
      tag,
      version,
      record,
      entry: '{"format":1,"replies":[]}',
      dueAtMs: undefined,
    });

    const bob = await (await cluster().start(table())).join("room:1", "Bob");
    await pass(11_000);
    expect(bob.state).toMatchObject({ members: ["Bob"] });
  });

  it("get their leave when it no longer throws", async () => {
    let errors = 0;
    const onLeave = () => {
      if (errors++ < 11) throw new Error("broken");
    };
    const node = await cluster().start(table({ onLeave }));

    (await node.join("room:1")).terminate();
    await pass(380_000);
    expect(await logAt(node)).toEqual(["+Ada", "-Ada"]);
    expect(node.log.join()).toContain("leave crashed");
  });
});

describe("a member that is removed", () => {
  it("leaves once, and all its tabs close before the next action", async () => {
    const [a, b, c] = await cluster().startThree(table());
    const tabs = [await a.join("room:1"), await b.join("room:1")];
    const bob = await c.join("room:1", "Bob");

    await settled(Promise.all([bob.push("kick", { user: "Ada" }), bob.push("tell")]));
    await pass(20_000);

    expect(bob.state).toMatchObject({ log: ["+Ada", "+Bob", "-Ada"] });
    for (const tab of tabs) {
      expect(tab.events.slice(-2)).toEqual([
        { event: "news", payload: { text: "kicked" } },
        { event: "phx_close", payload: { reason: "removed from room" } },
      ]);
    }
  });

  it("gets its reply, and its later actions do not commit", async () => {
    const ada = await (await cluster().start(table())).join("room:1");

    expect(await settled(Promise.all([ada.push("kick", { user: "Ada" }), ada.push("tell")]))).toEqual([
      { status: "ok", response: {} },
      { status: "error", response: { reason: "not a member" } },
    ]);
  });
});

describe("a leave that ends the room", () => {
  it("causes no other leave, and only the players get the last state", async () => {
    const [a, b] = await cluster().startThree(table());
    const [ada, bob] = [await a.join("room:1"), await b.join("room:1", "Bob")];
    await ada.ask("play");

    ada.terminate();
    await pass(11_000);
    await a.join("room:1", "Cat");
    const [back, eve] = [await a.connect("room:1"), await a.connect("room:1", "Eve")];
    for (const client of [back, eve]) await client.ask("phx_join", rejoinOf(ada));

    const last = { log: ["+Ada", "+Bob", "-Ada"], members: ["Bob"] };
    expect([back.state, bob.state, eve.state]).toEqual([
      { ...last, me: "Ada" },
      { ...last, me: "Bob" },
      undefined,
    ]);
    await pass(20_000);
    expect(await logAt(a)).toEqual(["+Cat"]);
  });
});

describe("the cost of members", () => {
  it("is no write for each quiet room, and the rooms end when they are empty", async () => {
    const node = await cluster().start(table({ idleMs: 2_000 }));
    const clients = await Promise.all(
      Array.from({ length: isThorough ? 200 : 40 }, (_, n) => node.connect(`room:${n}`, `user${n}`)),
    );
    await settled(Promise.all(clients.map((client) => client.push("phx_join"))));

    node.writes = 0;
    await pass(30_000);
    expect(node.writes).toBeLessThanOrEqual(30_000 / 1_500);

    for (const client of clients) client.terminate();
    await pass(25_000);
    expect([await logAt(node), await ownRecords()]).toEqual([undefined, []]);
  });

  it("ends when a disconnect has been stored after an outage", async () => {
    const node = await cluster().start(table());
    const ada = await node.join("room:1");

    node.storeAccess = "fails";
    ada.terminate();
    await pass(30_000);
    node.storeAccess = "ok";
    await pass(30_000);

    expect(node.endpoint.stats().rooms?.open).toBe(0);
    expect(await ownRecords()).toEqual([]);
  });

  it("has limits in bytes", async () => {
    const crowd = channel()
      .state(() => ({}))
      .join(() => {})
      .leave(() => {});
    const node = await cluster().start(crowd, { rooms: { stateBytesMax: 500 } });

    await expect(node.join("room:1", "x".repeat(2_000))).rejects.toThrow("assigns too large");
    for (const name of ["Ada", "Bob", "Ada"]) await node.join("room:1", name);
    await expect(node.join("room:1", "Cat")).rejects.toThrow("too many members");
  });

  it("is nothing for other channels, which say what they lack", async () => {
    const plain = channel()
      .state(() => ({}))
      .join(() => {})
      .action("count", (room) => ({ count: room.members.length }));
    const node = await cluster().start(plain);

    await (await node.join("room:1")).ask("count");
    expect(node.log.join()).toContain("room.members needs a channel with members");
    expect(await ownRecords()).toEqual([]);
  });
});
