/** What docs/delivery-guarantees.md says can be lost. The page must neither hide these cases nor list ones that do not exist. */

import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { connect } from "../../src/client-node.js";
import { formatHostPort } from "../../src/cluster/node-address.js";
import { channel, type EndpointOptions, fileStore, mesh, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { collect, disconnect, phoenixVariants } from "../support/clients/phoenix-clients.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { speedUpTime } from "../support/fast-time.js";
import { newFolder } from "../support/history/file-history.js";
import { Relay } from "../support/relay.js";
import { deferred, until } from "../support/wait.js";

const start = useEndpoints();

/** The `ch.pushId` of each call of a handler. */
const handledPushes: unknown[] = [];

function roomOf(hasHistory: boolean) {
  const begun = channel<{ said: { text: string }; typing: object }>();
  // The clients of this file are untyped, so both kinds of rooms can have one type.
  return (hasHistory ? (begun.history("said") as unknown as typeof begun) : begun)
    .join(() => {})
    .on("say", z.object({ text: z.string() }), (ch, message) => {
      handledPushes.push(ch.pushId);
      ch.broadcast("typing", message);
      ch.broadcast("said", message);
      return {};
    });
}

const sockets = { "/socket": socket().channel("plain:*", roomOf(false)).channel("kept:*", roomOf(true)) };

/** Joins through a relay. `seen` has the texts, and "warned" for each `recovered: false`. */
async function join(port: number, topic: string) {
  const relay = await Relay.start(`127.0.0.1:${port}`);
  const client = connect(`ws://${relay.address}/socket`);
  onTestFinished(() => client.disconnect());

  const room = client.channel(topic);
  const seen: string[] = [];
  room.on("said", ({ text }: { text: string }) => seen.push(text));
  room.on("history", ({ recovered }: { recovered: boolean }) => recovered || seen.push("warned"));
  await room.join({ since: "" });

  const untilSeen = (text: string) => until(() => seen.includes(text), `the client has seen "${text}"`);
  return { relay, room, seen, untilSeen, say: (text: string) => room.push("say", { text }) };
}

/** Two nodes whose only link passes through a relay. */
async function startPair(socketsOfA: EndpointOptions["sockets"] = sockets) {
  const timing = { heartbeatPeriodMs: 100, heartbeatTimeoutMs: 400, backoffMaxMs: 200 };
  const store = fileStore({ folder: newFolder() });
  const first = mesh({ secret: testSecret, timing });
  const a = await start({ name: "a", sockets: socketsOfA, pubsub: first, store });
  if (first.address === undefined) throw new Error("the mesh does not listen");

  const link = await Relay.start(formatHostPort(first.address));
  const second = mesh({ secret: testSecret, timing, peers: [link.address] });
  const b = await start({ name: "b", sockets, pubsub: second, store });

  const untilPeers = (count: number) =>
    until(() => [a, b].every(({ endpoint }) => endpoint.nodes().length === count), `${count} peers`);
  await untilPeers(1);
  return { a, b, link, untilPeers };
}

describe("without history", () => {
  it("a client misses what is broadcast while it is disconnected, and is not told", async () => {
    const { port, endpoint } = await start({ sockets });
    const ann = await join(port, "plain:1");

    ann.relay.silence();
    endpoint.broadcast("plain:1", "said", { text: "missed" });
    await until(() => endpoint.stats().messages_out_total > 1, "the broadcast is written");
    ann.relay.cut();
    await until(() => ann.room.status !== "joined", "the client has lost its connection");
    ann.relay.heal();
    await ann.say("back");

    await ann.untilSeen("back");
    expect(ann.seen).toEqual(["back"]);
  });

  it("an event without intercept overtakes an intercepted one that waits for a slow handler", async () => {
    const slowHandler = deferred();
    const room = channel<{ said: { text: string }; checked: { text: string } }>()
      .join(() => {})
      .on("say", async (ch) => {
        ch.broadcast("checked", { text: "first" });
        ch.broadcast("said", { text: "second" });
        await slowHandler.promise;
      })
      .intercept("checked", (ch, message) => ch.push("said", message));
    const { port } = await start({ sockets: { "/socket": socket().channel("plain:*", room) } });
    const ann = await join(port, "plain:1");

    void ann.say("");
    await ann.untilSeen("second");
    slowHandler.resolve();

    await ann.untilSeen("first");
    expect(ann.seen).toEqual(["second", "first"]);
  });

  it("a broadcast is lost while the link between two nodes is broken, although its push gets ok", async () => {
    speedUpTime(4);
    const { a, b, link, untilPeers } = await startPair();
    const [ann, ben] = [await join(a.port, "plain:1"), await join(b.port, "plain:1")];

    link.silence();
    await ann.say("missed");
    await untilPeers(0);
    link.heal();

    await until(async () => {
      await ann.say("linked");
      return ben.seen.length > 0;
    }, "a broadcast passes the link");
    expect(ann.seen).toContain("missed");
    expect(ben.seen).not.toContain("missed");
  });
});

describe("with history", () => {
  it("the handler of a repeated push runs again with the same id, and no event is broadcast twice", async () => {
    const { port, endpoint } = await start({ sockets });
    const ann = await join(port, "kept:1");
    await ann.say("first");
    handledPushes.length = 0;

    // The connection ends between the handler and the reply.
    const events: string[] = [];
    endpoint.subscribe("kept:1", ({ event }) => {
      if (events.length === 0) ann.relay.cut();
      events.push(event);
    });
    await ann.say("repeated");
    expect(events).toEqual(["typing", "said"]);
    await ann.say("last");

    await ann.untilSeen("last");
    expect(handledPushes).toEqual([expect.any(String), handledPushes[0], expect.any(String)]);
    expect(ann.seen).toEqual(["first", "repeated", "last"]);
  });

  it("phoenix.js receives missed messages twice if its join times out, and the server answers it later", async () => {
    const slowJoin = deferred();
    const room = channel<{ said: { text: string } }>()
      .history("said")
      .join(() => slowJoin.promise);
    const { port, endpoint } = await start({ sockets: { "/socket": socket().channel("kept:*", room) } });
    const { position } = await endpoint.history("kept:1", "");
    endpoint.broadcast("kept:1", "said", { text: "missed" });

    const [newest] = phoenixVariants;
    if (newest === undefined) throw new Error("there is no phoenix.js");
    const client = newest.connect(port);
    onTestFinished(() => disconnect(client));
    await until(() => client.isConnected(), "the client is connected");

    // The server answers the first join when phoenix.js sends the second.
    let joins = 0;
    const resumed = client.channel("kept:1", () => {
      if (++joins === 2) slowJoin.resolve();
      return { since: position };
    });
    const said = collect(resumed, "said");
    resumed.join(500);

    await until(() => said.length >= 2, "the message has arrived twice", 10_000);
    expect(said.slice(0, 2)).toEqual([{ text: "missed" }, { text: "missed" }]);
  });

  it("both sides of a split get all messages, in one order", async () => {
    const { a, b, link } = await startPair();
    const [ann, ben] = [await join(a.port, "kept:1"), await join(b.port, "kept:1")];
    await ann.say("before");
    await ben.untilSeen("before");

    link.silence();
    await Promise.all([ann.say("on a"), ben.say("on b")]);
    await until(() => ann.seen.length + ben.seen.length === 6, "all messages arrive");
    expect(ann.seen).toEqual(ben.seen);
    expect(ann.seen).not.toContain("warned");
  });

  it("the events of a node whose channel has no history yet are delivered, but not kept", async () => {
    const { a, b } = await startPair({ "/socket": socket().channel("kept:*", roomOf(false)) });
    const [ann, ben] = [await join(a.port, "kept:1"), await join(b.port, "kept:1")];

    await ben.say("on the new node");
    await ann.say("on the old node");
    await Promise.all([ann.untilSeen("on the new node"), ben.untilSeen("on the old node")]);

    const { messages } = await b.endpoint.history("kept:1");
    expect(messages.map(({ payload }) => payload)).toEqual([{ text: "on the new node" }]);
  });
});
