/** What a room's own clients get of its last messages. */

import { channel } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { delay, pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const text = z.object({ text: z.string() });
const textsOf = (client: RoomClient) => client.payloads("said").map(({ text }) => text);

const plain = channel<{ said: { text: string }; noted: object }>()
  .history("said", "noted")
  .state(() => ({}))
  .join()
  .action("say", text, (room, said) => room.broadcast("said", said))
  .action("end", (room) => room.end())
  .action("sum up", (room) => {
    room.broadcast("noted", {});
    for (const text of ["a", "b", "c"]) room.broadcast("said", { text });
    room.end();
  })
  .on("chat", text, (ch, said) => ch.broadcast("said", said))
  .on("chat and call", async (ch) => {
    ch.broadcast("said", { text: "first" });
    await ch.call("say", { text: "second" });
  })
  .on("slow", () => delay(300));

async function start() {
  const [any] = await cluster().startThree(plain);
  const call = (name: string, text?: string) => settled(owner.endpoint.room("room:1").call(name, { text }));
  const [owner, first, third] = await cluster().ownerAndOthers(() =>
    settled(any.endpoint.room("room:1").call("say", { text: "one" })),
  );
  const sender = await first.join("room:1", "Sender", { since: "" });
  const reader = await third.join("room:1", "Reader", { since: "" });
  return { owner, first, third, sender, reader, call };
}

describe("before a room's end, its clients get", () => {
  it("a stored message whose notice is slower than the end", async () => {
    const { first, sender, reader, call } = await start();
    void sender.push("chat", { text: "last" }, "once:1");
    while (cluster().historyDatabase.last("room:1").offset < 2) await pass(0.5);
    const thaw = first.freeze();

    await call("end");
    await pass(1_000);
    thaw();
    expect([textsOf(reader), reader.order.at(-1)]).toEqual([["last"], "phx_close"]);
  });

  it("intercepted messages, even if the node needs several turns for them", async () => {
    const node = await cluster().start(plain.intercept("noted", () => void vi.advanceTimersByTime(20)));
    const clients = [
      await node.join("room:1", "A", { since: "" }),
      await node.join("room:1", "B", { since: "" }),
    ];

    await settled(node.endpoint.room("room:1").call("sum up"));
    await pass(100);
    expect(new Set(clients.map((client) => textsOf(client).join()))).toEqual(new Set(["a,b,c"]));
  });

  it("what a second handle has asked for, while a handler was running", async () => {
    const node = await cluster().start(plain.intercept("noted", () => {}));
    const client = await node.connect("room:1");
    client.session.clientName = "the-client-with-handles";
    await client.ask("phx_join", { since: "" });
    await client.ask("say", { text: "one" });

    void client.push("slow");
    void client.push("phx_history", { since: "-50", intercepted: true });
    await pass(10);
    for (const name of ["end", "say"])
      await settled(node.endpoint.room("room:1").call(name, { text: "new" }));
    await pass(1_000);
    expect(textsOf(client)).toEqual(["one", "one"]);
  });

  it.each([0, 1, 2, 3, 4, 5, 6, 7, 8])(
    "its history, if their node freezes %i ms into their join",
    async (ms) => {
      const { call } = await start();
      const node = await cluster().start(plain);
      const client = await node.connect("room:1", "Late");
      node.missesMessages = true;

      const joining = client.push("phx_join", { since: "-50" });
      await pass(ms);
      const thaw = node.freeze();
      await call("end");
      await pass(20);
      thaw();
      await settled(joining);
      await pass(3_000);

      const hasEnteredIt = client.order.includes("phx_close");
      expect(textsOf(client)).toEqual(hasEnteredIt ? ["one"] : []);
    },
  );
});

describe("an action that waits for its channel's broadcast", () => {
  const counter = channel<{ said: object }>()
    .history("said")
    .state(() => ({ added: [] as number[] }))
    .join()
    .leave({ afterMs: 0 }, () => {})
    .action("add", z.object({ n: z.number() }), ({ state }, { n }) => void state.added.push(n))
    .on("chat", (ch) => ch.broadcast("said", {}))
    .on("reuse", (ch) => {
      ch.broadcast("said", {});
      for (const payload = { n: 1 }; payload.n <= 3; payload.n++) void ch.call("add", payload);
    })
    .on("too large", (ch) => {
      for (const [n, bytes] of [1, 5_000_000].entries()) {
        ch.broadcast("said", { text: "x".repeat(bytes) });
        void ch.call("add", { n });
      }
    });

  async function open(room = counter) {
    const node = await cluster().start(room);
    await node.join("room:1", "Staying");
    const added = async () => Object(await settled(node.endpoint.room("room:1").state())).added;
    return { node, client: await node.join("room:1"), added };
  }

  it.each([
    ["has the payload of its call", "reuse", [1, 2, 3]],
    ["keeps its place if a later broadcast is refused", "too large", [0, 1]],
  ])("%s", async (_name, event, expected) => {
    const { client, added } = await open();
    await client.ask(event, {}, "once:1");
    expect(await added()).toEqual(expected);
  });

  it("commits before its member leaves", async () => {
    const { client, added } = await open();
    void client.push("chat");
    void client.push("add", { n: 1 });
    client.session.onClose();
    await pass(100);
    expect(await added()).toEqual([1]);
  });

  it("doesn't wait out an outage of the history", async () => {
    const { node, client } = await open();
    node.lacksHistory = true;
    void client.push("chat");
    expect((await settled(client.push("add", { n: 1 }), 1_000)).status).toBe("ok");
  });

  it("commits from outside a callback, although the node stops", async () => {
    const kept: {
      broadcast(event: "said", payload: object): void;
      call(name: "add", payload: { n: number }): unknown;
    }[] = [];
    const { node, client } = await open(counter.on("keep", (ch) => void kept.push(ch)));
    await client.ask("keep", {}, "once:1");
    node.holdAppends();

    kept[0]?.broadcast("said", {});
    kept[0]?.call("add", { n: 1 });
    await settled(node.endpoint.stop());

    const next = await cluster().start(counter);
    expect(await settled(next.endpoint.room("room:1").state())).toEqual({ added: [1] });
  });

  it("commits from terminate, although the node stops", async () => {
    const { node } = await open(
      counter.terminate((ch) => {
        ch.broadcast("said", {});
        void ch.call("add", { n: 1 });
      }),
    );
    await settled(node.endpoint.stop());

    const next = await cluster().start(counter);
    expect(await settled(next.endpoint.room("room:1").state())).toEqual({ added: [1, 1] });
  });
});

describe("a sender's stored events keep their order", () => {
  it.each([
    ["a handler, and then an action", ["chat", "say"]],
    ["a handler that then calls an action", ["chat and call"]],
  ])("from %s", async (_name, events) => {
    const { first, sender, reader } = await start();
    const release = first.holdAppends();
    for (const [at, event] of events.entries())
      void sender.push(event, { text: at === 0 ? "first" : "second" }, `once:${at}`);
    await pass(100);

    release();
    await pass(100);
    expect(textsOf(reader)).toEqual(["first", "second"]);
  });
});

describe("a push whose message is stored gets its reply before the channel closes", () => {
  const closing = plain
    .leave({ afterMs: 0 }, () => {})
    .action("quit", (room) => room.member && room.remove(room.member))
    .on("chat and wait", z.object({ action: z.enum(["end", "quit"]) }), (ch, { action }) => {
      ch.broadcast("said", { text: "bye" });
      return ch.call(action);
    })
    .on("chat and go on", z.object({ action: z.enum(["end", "quit"]) }), (ch, { action }) => {
      ch.broadcast("said", { text: "bye" });
      void ch.call(action);
    });

  describe.each(["end", "quit"])("by %s", (action) => {
    it.each([
      ["its own call", ["chat and wait"]],
      ["a call that it doesn't await", ["chat and go on"]],
      ["the next push", ["chat", action]],
    ])("from %s", async (_name, events) => {
      const node = await cluster().start(closing);
      const client = await node.join("room:1", "Ada", { since: "" });

      const statuses: string[] = [];
      for (const [at, event] of events.entries())
        void client
          .push(event, { action, text: "bye" }, `once:${at}`)
          .then(({ status }) => statuses.push(status));
      await pass(1_000);

      expect([statuses, client.order.at(-1)]).toEqual([events.map(() => "ok"), "phx_close"]);
    });

    it("although the next push still waits for the store, which doesn't delay the close", async () => {
      const node = await cluster().start(
        closing.on("chat in an outage", (ch) => {
          node.holdAppends();
          ch.broadcast("said", { text: "late" });
        }),
      );
      const client = await node.join("room:1", "Ada", { since: "" });

      const first = client.push("chat and wait", { action }, "once:1");
      void client.push("chat in an outage", {}, "once:2");
      await pass(100);

      expect(client.order.at(-1)).toBe("phx_close");
      expect((await settled(first, 100)).status).toBe("ok");
    });
  });
});

describe("a member that is removed while its handler runs", () => {
  async function remove() {
    const node = await cluster().start(
      plain
        .leave({ afterMs: 0 }, () => {})
        .action("remove Ada", (room) => {
          for (const member of room.members) if (Object(member.assigns).name === "Ada") room.remove(member);
        }),
    );
    const bob = await node.join("room:1", "Bob", { since: "" });
    const ada = await node.connect("room:1", "Ada");
    ada.session.clientName = "the-client-with-handles";
    await ada.ask("phx_join", { since: "" });

    void ada.push("slow");
    void bob.push("remove Ada");
    await pass(50);
    return { ada, bob };
  }

  it("can't post by closing its connection before the channel closes", async () => {
    const { ada, bob } = await remove();
    void ada.push("chat", { text: "after" });
    ada.session.onClose();

    await pass(1_000);
    expect(textsOf(bob)).toEqual([]);
  });

  it("can't ask for later messages", async () => {
    const { ada, bob } = await remove();
    void bob.push("chat", { text: "private" }, "once:1");
    await pass(50);
    void ada.push("phx_history", { since: "-50" });

    await pass(1_000);
    expect([textsOf(ada), ada.order.at(-1)]).toEqual([[], "phx_close"]);
  });
});
