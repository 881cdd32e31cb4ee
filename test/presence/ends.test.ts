import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { presence } from "../../src/presence/presence.js";
import { error, type Reply } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import type { FakeClient } from "../support/channels/node.js";
import {
  type AnyChannel,
  PresenceCluster,
  type PresenceNodeUnderTest,
} from "../support/presence/presence-nodes.js";

/** Ways to end a channel that joined `p:1` with join_ref 1. */
const ends: readonly (readonly [
  string,
  (client: FakeClient, channel: AnyChannel, node: PresenceNodeUnderTest) => unknown,
])[] = [
  ["leaves", (client) => client.send(["1", "9", "p:1", "phx_leave", {}])],
  ["crashes", (client) => client.send(["1", "9", "p:1", "crash", {}])],
  ["stops itself", (client) => client.send(["1", "9", "p:1", "end", {}])],
  ["is stopped by the application", (_client, channel) => channel.stop("kicked")],
  ["loses its connection", (client) => client.hangUp()],
  ["has its connection closed", (client) => client.session.close(1001, "disconnect")],
  ["receives an invalid message", (client) => client.send("no message")],
  ["is replaced by another join", (client) => client.send(["2", "2", "p:1", "phx_join", { quiet: true }])],
  ["is replaced by a join that crashes", (client) => client.send(["2", "2", "p:1", "phx_join", "no object"])],
  ["is drained", (_client, _channel, node) => node.core.drain()],
];

describe("a presence", () => {
  it.each(ends)("ends on all nodes if its channel %s", async (_how, end) => {
    const people = presence();
    const cluster = new PresenceCluster(people);
    const [n1] = [await cluster.start("n1@test"), await cluster.start("n2@test")];
    const client = await n1.connect();
    await client.join("p:1", "1", { who: "ann" });
    const [channel] = cluster.seen.channels;
    if (channel === undefined) throw new Error("a channel has joined");
    expect(people.track(channel, "elsewhere", "ann", {}).ok).toBe(true);
    await cluster.pass(25);
    expect(cluster.keys("p:1")).toEqual(["ann", "ann"]);
    await end(client, channel, n1);
    await client.received();
    await cluster.pass(25);
    expect([cluster.keys("p:1"), cluster.keys("elsewhere")]).toEqual([
      ["", ""],
      ["", ""],
    ]);
    expect(people.track(channel, "ann", {})).toEqual({ ok: false, reason: "channel_ended" });
    expect(people.update(channel, "ann", {})).toEqual({ ok: false, reason: "channel_ended" });
    expect(n1.core.presences.values().next().value?.stats().channels).toBe(0);
  });

  it("ends on other nodes immediately if its node stops", async () => {
    const cluster = new PresenceCluster(presence());
    const [n1] = [await cluster.start("n1@test"), await cluster.start("n2@test")];
    await (await n1.connect()).join("p:1", "1", { who: "ann" });
    await cluster.pass(25);
    await n1.core.stop();
    expect(cluster.keys("p:1", cluster.nodes.slice(1))).toEqual([""]);
  });

  it("is removed after lostPeriodMs if the engine loses its node, and returns with the node", async () => {
    const cluster = new PresenceCluster(presence());
    const [n1] = [await cluster.start("n1@test"), await cluster.start("n2@test")];
    await (await n1.connect()).join("p:1", "1", { who: "ann" });
    await cluster.pass(25);
    cluster.lan.cutOff(["n2@test"]);
    await cluster.pass(4_000);
    expect(cluster.keys("p:1")).toEqual(["ann", "ann"]);
    await cluster.pass(3_000);
    expect(cluster.keys("p:1")).toEqual(["ann", ""]);
    cluster.lan.heal();
    await cluster.pass(1_000);
    expect(cluster.keys("p:1")).toEqual(["ann", "ann"]);
  });
});

describe("a presence that was tracked during a join", () => {
  const users = socket();

  it.each<[string, () => Reply | Promise<object>]>([
    ["is refused", () => error({ reason: "full" })],
    [
      "throws",
      () => {
        throw new Error("boom");
      },
    ],
    ["is refused asynchronously", async () => error({ reason: "full" })],
    ["rejects", () => Promise.reject(new Error("boom"))],
  ])("ends if the join %s", async (_how, answer) => {
    const people = presence();
    const room = channel<AnyEvents>().join((ch) => {
      expect(people.track(ch, "ann", {}).ok).toBe(true);
      return answer();
    });
    const cluster = new PresenceCluster(people, users.channel("*", room));
    const node = await cluster.start("n1@test");
    const [reply] = (await (await node.connect()).join("p:1")) as [unknown[]];
    expect(reply[4]).toMatchObject({ status: "error" });
    expect(cluster.keys("p:1")).toEqual([""]);
  });

  it("ends if the connection is lost during the join", async () => {
    const people = presence();
    const joins: (() => void)[] = [];
    const room = channel<AnyEvents>().join((ch) => {
      people.track(ch, "ann", {});
      return new Promise<object>((resolve) => void joins.push(() => resolve({})));
    });
    const cluster = new PresenceCluster(people, users.channel("*", room));
    const client = await (await cluster.start("n1@test")).connect();
    await client.join("p:1");
    expect(cluster.keys("p:1")).toEqual(["ann"]);
    client.hangUp();
    joins[0]?.();
    await client.received();
    expect(cluster.keys("p:1")).toEqual([""]);
  });
});

describe("a channel that has subscribed to the presences of a topic", () => {
  it("gets no diff about its own end if the connection is lost during the join", async () => {
    const people = presence();
    const joins: (() => void)[] = [];
    const seen: string[] = [];
    const room = channel<AnyEvents>()
      .join((ch) => {
        people.track(ch, "lobby", "ann", {});
        ch.subscribe("lobby");
        return new Promise<object>((resolve) => void joins.push(() => resolve({})));
      })
      .info(() => void seen.push("info"))
      .terminate(() => void seen.push("terminate"));
    const cluster = new PresenceCluster(people, socket().channel("*", room));
    const client = await (await cluster.start("n1@test")).connect();
    await client.join("p:1");
    client.hangUp();
    await client.received();
    joins[0]?.();
    await client.received();
    expect(seen).toEqual(["terminate"]);
  });
});

describe("a handler that runs after the end of its channel", () => {
  it("cannot track a presence, nor can terminate", async () => {
    const people = presence();
    const results: unknown[] = [];
    const going: (() => void)[] = [];
    const users = socket();
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("wait", async (ch) => {
        await new Promise<void>((resolve) => void going.push(resolve));
        results.push(people.track(ch, "ghost", {}));
      })
      .terminate((ch) => void results.push(people.track(ch, "ghost", {})));
    const cluster = new PresenceCluster(people, users.channel("*", room));
    const client = await (await cluster.start("n1@test")).connect();
    await client.join("p:1");
    client.send(["1", "2", "p:1", "wait", {}]);
    await client.received();
    client.hangUp();
    going[0]?.();
    await client.received();
    const refused = { ok: false, reason: "channel_ended" };
    expect(results).toEqual([refused, refused]);
    expect(cluster.keys("p:1")).toEqual([""]);
  });
});
