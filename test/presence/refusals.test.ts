import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { definitionOf, presence } from "../../src/presence/presence.js";
import type { Presence } from "../../src/presence/presence-types.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { startNodeOn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { type AnyChannel, PresenceCluster } from "../support/presence/presence-nodes.js";

/** Starts a node with one channel in `p:1`, without presences. */
async function oneChannel(people: Presence<object>) {
  const cluster = new PresenceCluster(people);
  const node = await cluster.start("n1@test");
  await cluster.start("n2@test");
  const client = await node.connect();
  await client.join("p:1", "1", { quiet: true });
  const [channel] = cluster.seen.channels;
  if (channel === undefined) throw new Error("a channel has joined");
  return { cluster, node, client, channel };
}

const cyclic: { self?: unknown } = {};
cyclic.self = cyclic;

/** Invalid metas. The types forbid most of them, but plain JavaScript allows them. */
const badMetas: readonly (readonly [string, unknown, string])[] = [
  ["undefined", undefined, "meta_invalid"],
  ["null", null, "meta_invalid"],
  ["a string", "away", "meta_invalid"],
  ["an array", [1], "meta_invalid"],
  ["a bigint", { n: 1n }, "meta_invalid"],
  ["a cycle", cyclic, "meta_invalid"],
  ["more bytes than the limit", { text: "x".repeat(4_096) }, "meta_too_large"],
];

describe("a meta", () => {
  it.each(badMetas)("is refused by track and update if it is or contains %s", async (_what, bad, reason) => {
    const people = presence<object>();
    const { cluster, client, channel } = await oneChannel(people);
    const refused = { ok: false, reason };
    const meta = bad as object;
    expect(people.track(channel, "ann", meta)).toEqual(refused);
    expect(people.count(channel)).toEqual({ keys: 0, metas: 0 });
    expect(people.track(channel, "ann", { at: 1 }).ok).toBe(true);
    await cluster.pass(25);
    const before = JSON.stringify(people.list(channel));
    await client.received();
    expect(people.update(channel, "ann", meta)).toEqual(refused);
    expect(people.update(channel, "ann", () => meta)).toEqual(refused);
    await cluster.pass(25);
    expect(JSON.stringify(people.list(channel))).toBe(before);
    expect(await client.received()).toEqual([]);
    expect(cluster.keys("p:1")).toEqual(["ann", "ann"]);
  });
});

it("logs that two presences are in one topic, because clients mix them up", async () => {
  const [people, typing] = [presence<object>(), presence<object>({ name: "typing" })];
  const room = channel().join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, "ann", {});
      for (const one of [people, typing]) one.pushState(ch);
    });
  });
  const routes = socket().channel("room:*", room);
  const node = await startNodeOn(new FakeAdapter(), routes, { presence: [people, typing] });
  await (await node.connect()).join("room:1");
  const warnings = node.logger.lines.filter(({ level }) => level === "warn");
  expect(warnings).toMatchObject([{ message: "two presences in one topic", fields: { presence: "typing" } }]);
});

describe("a presence call is refused without any effect", () => {
  const fillUp = (people: Presence<object>, channel: AnyChannel, topics: number) =>
    Array.from({ length: 10 }, (_, i) => people.track(channel, `t:${i % topics}`, `k${i}`, {}));

  it("above presencesPerChannelMax, counted over all topics", async () => {
    const people = presence<object>({ presencesPerChannelMax: 10 });
    const { cluster, channel } = await oneChannel(people);
    expect(fillUp(people, channel, 5).every(({ ok }) => ok)).toBe(true);
    expect(people.track(channel, "t:7", "one more", {})).toEqual({ ok: false, reason: "too_many_presences" });
    expect(people.track(channel, "t:0", "k0", {})).toEqual({ ok: false, reason: "already_tracked" });
    expect(people.update(channel, "t:0", "k0", { at: 2 }).ok).toBe(true);
    people.untrack(channel, "t:1", "k1");
    expect(people.track(channel, "t:7", "one more", {}).ok).toBe(true);
    await cluster.pass(25);
    expect(cluster.keys("t:7")).toEqual(["one more", "one more"]);
    expect(cluster.keys("t:0")).toEqual(["k0,k5", "k0,k5"]);
  });

  it("if the key or the topic is invalid", async () => {
    const people = presence<object>();
    const { channel, cluster } = await oneChannel(people);
    const reasonOf = (topic: string, key: unknown) => people.track(channel, topic, key as string, {});
    expect(reasonOf("p:1", "ü".repeat(257))).toEqual({ ok: false, reason: "key_too_long" });
    expect(reasonOf("p:1", 7)).toEqual({ ok: false, reason: "key_invalid" });
    expect(reasonOf("p:1", undefined)).toEqual({ ok: false, reason: "key_invalid" });
    expect(reasonOf("t".repeat(4_097), "k")).toEqual({ ok: false, reason: "topic_too_long" });
    expect(cluster.nodes.flatMap(({ logger }) => logger.at("warn"))).toContain("presence refused");
    expect(people.count(channel)).toEqual({ keys: 0, metas: 0 });
  });

  it("if an update has no presence, and such an untrack is ignored", async () => {
    const people = presence<object>();
    const { channel } = await oneChannel(people);
    expect(people.update(channel, "ann", {})).toEqual({ ok: false, reason: "nopresence" });
    people.untrack(channel, "ann");
    people.track(channel, "ann", {});
    expect(people.update(channel, "bob", {})).toEqual({ ok: false, reason: "nopresence" });
    people.untrack(channel, "bob");
    expect(people.count(channel)).toEqual({ keys: 1, metas: 1 });
  });

  it("if the callback of an update throws", async () => {
    const people = presence<object>();
    const { channel } = await oneChannel(people);
    people.track(channel, "ann", { at: 1 });
    const before = JSON.stringify(people.list(channel));
    const boom = () => {
      throw new Error("boom");
    };
    expect(() => people.update(channel, "ann", boom)).toThrow("boom");
    expect(JSON.stringify(people.list(channel))).toBe(before);
  });

  it("if the callback of an update removes the presence", async () => {
    const people = presence<object>();
    const { channel } = await oneChannel(people);
    people.track(channel, "ann", { at: 1 });
    const result = people.update(channel, "ann", (meta) => {
      people.untrack(channel, "ann");
      return meta;
    });
    expect(result).toEqual({ ok: false, reason: "nopresence" });
    expect(people.count(channel)).toEqual({ keys: 0, metas: 0 });
  });
});

describe("a list of presences", () => {
  it("is a copy, and changes to it do not affect the presences", async () => {
    const people = presence<{ device: { name: string } }>();
    const { channel } = await oneChannel(people as Presence<object>);
    people.track(channel, "ann", { device: { name: "phone" } });
    const meta = people.list(channel).ann?.metas[0];
    Object.assign(meta ?? {}, { device: "gone" });
    expect(() => Object.assign(people.list(channel).ann?.metas[0]?.device ?? {}, { name: "x" })).toThrow(
      TypeError,
    );
    expect(people.list(channel).ann?.metas[0]?.device).toEqual({ name: "phone" });
  });

  it("supports any string as a key", async () => {
    const people = presence<object>();
    const { channel, cluster } = await oneChannel(people);
    const keys = ["", "__proto__", "constructor", "7", "\ud800", "a b", "Ἰλιάς"];
    for (const key of keys) expect(people.track(channel, key, { key }).ok).toBe(true);
    await cluster.pass(25);
    for (const { core } of cluster.nodes) {
      expect(Object.keys(people.at(core).list("p:1")).sort()).toEqual(keys.toSorted());
      for (const key of keys) {
        expect(people.at(core).getByKey("p:1", key)).toMatchObject({ metas: [{ key }] });
      }
    }
  });
});

describe("the definition of a presence", () => {
  it.each([
    ["a name with spaces", { name: "a b" }, "name"],
    ["an empty name", { name: "" }, "name"],
    ["a limit that is not an integer", { metaBytesMax: 1.5 }, "metaBytesMax"],
    ["a limit of zero", { presencesPerChannelMax: 0 }, "presencesPerChannelMax"],
    ["contradictory times", { downPeriodMs: 1_000 }, "downPeriodMs"],
    ["a window of zero", { topics: { "*": { windowMs: 0 } } }, "windowMs"],
    ["a negative keysMax", { topics: { "*": { keysMax: -1 } } }, "keysMax"],
    ["an invalid topic pattern", { topics: { "a*b": {} } }, "topics"],
  ])("throws for %s", (_what, options, named) => {
    expect(() => presence(options as object)).toThrow(named);
  });
});

it("a presence with higher limits can send its metas", () => {
  const { tracker, metaBytesMax } = definitionOf(presence({ metaBytesMax: 1_000_000 })).settings;
  expect(tracker.messageBytesMax).toBeGreaterThan(metaBytesMax);
});

describe("a presence call without a node", () => {
  it("throws for a channel of an endpoint without this presence, and for other objects", async () => {
    const { channel } = await oneChannel(presence<object>());
    const other = presence<object>({ name: "other" });
    expect(() => other.track(channel, "ann", {})).toThrow("is missing from the endpoint's `presence` option");
    expect(() => other.track({} as AnyChannel, "ann", {})).toThrow(TypeError);
    expect(() => other.list("p:1")).toThrow("no endpoint");
  });

  it("throws for a topic if several endpoints are running", async () => {
    const people = presence<object>();
    const { cluster } = await oneChannel(people);
    expect(() => people.list("p:1")).toThrow("several endpoints");
    expect(people.at(cluster.nodes[1]?.core ?? {}).count("p:1")).toEqual({ keys: 0, metas: 0 });
    await cluster.nodes[1]?.core.stop();
    expect(people.count("p:1"), "only one endpoint is running").toEqual({ keys: 0, metas: 0 });
  });
});
