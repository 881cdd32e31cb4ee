/** Who reads the messages of a room that has ended. */

import { channel, type EndpointOptions } from "simurgh";
import { beforeEach, describe, expect, it } from "vitest";
import { z } from "zod";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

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
  .state(() => ({}), { idleMs: 5_000 })
  .join()
  .action("say", text, (room, said) => room.broadcast("said", said))
  .action("end", (room) => {
    room.broadcast("said", { text: "old: goodbye" });
    room.end();
  })
  .action("end soon", (room) => room.after(100, "end"))
  .timer("end", (room) => room.end())
  .on("chat", text, (ch, said) => ch.broadcast("said", said))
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

/** Three nodes, and a room with two messages. A subscriber keeps the last node's copy open. */
async function startVisit() {
  const nodes = await cluster().startThree(visit, options);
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
