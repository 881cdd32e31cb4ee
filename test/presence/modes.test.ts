import { describe, expect, it } from "vitest";
import { presence } from "../../src/presence/presence.js";
import type { PresenceTopicOptions } from "../../src/presence/presence-types.js";
import type { FakeClient } from "../support/channels/node.js";
import { type AnyChannel, PresenceCluster } from "../support/presence/presence-nodes.js";

type Payload = { joins: object; leaves: object } & { keys: number; metas: number };

/** Returns one line for each presence message that a client received. */
async function presenceLines(client: FakeClient): Promise<string[]> {
  const messages = (await client.received()) as [unknown, unknown, string, string, Payload][];
  return messages.flatMap(([, , , event, payload]) => {
    const keys = (of: object) => Object.keys(of).join();
    if (event === "presence_diff") return `+${keys(payload.joins)} -${keys(payload.leaves)}`;
    if (event === "presence_count") return `${payload.keys} keys, ${payload.metas} metas`;
    return event === "presence_state" ? `state ${keys(payload)}` : [];
  });
}

/** Starts two nodes with a channel that tracks on each, and a client of the first node. */
async function twoNodes(mode: PresenceTopicOptions) {
  const people = presence<object>({ topics: { "p:*": mode } });
  const cluster = new PresenceCluster(people);
  const nodes = [await cluster.start("n1@test"), await cluster.start("n2@test")] as const;
  for (const node of nodes) await (await node.connect()).join("tracks", "1", { quiet: true });
  const [one, two] = cluster.seen.channels as [AnyChannel, AnyChannel];
  const listener = await nodes[0].connect();
  await listener.join("p:1", "1", { quiet: true });
  const on = (channel: AnyChannel) => ({
    track: (...keys: string[]) => keys.map((key) => people.track(channel, "p:1", key, {})),
    update: (key: string, meta: object) => people.update(channel, "p:1", key, meta),
    untrack: (...keys: string[]) => keys.map((key) => people.untrack(channel, "p:1", key)),
  });
  const newClient = async () => {
    const client = await nodes[0].connect();
    client.send(["1", "1", "p:1", "phx_join", {}]);
    return client;
  };
  return { people, cluster, nodes, listener, newClient, one: on(one), two: on(two) };
}

describe("a topic without options", () => {
  it("sends every diff immediately up to 100 presences, and above that once per window, with the count", async () => {
    const { cluster, listener, newClient, one, two } = await twoNodes({});
    const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
    one.track(...keys);
    expect(await presenceLines(listener)).toEqual(keys.map((key) => `+${key} -`));
    expect(await presenceLines(await newClient())).toEqual([`state ${keys}`]);
    two.track("late");
    await cluster.pass(1_100);
    expect(await presenceLines(listener)).toEqual(["+late -", "101 keys, 101 metas"]);
    expect(await presenceLines(await newClient())).toEqual([`state ${keys},late`, "101 keys, 101 metas"]);
    one.untrack("k0");
    expect(await presenceLines(listener)).toEqual([]);
    await cluster.pass(1_000);
    expect(await presenceLines(listener)).toEqual(["+ -k0", "100 keys, 100 metas"]);
    one.untrack(...keys.slice(50));
    await cluster.pass(1_000);
    expect(await presenceLines(listener)).toEqual([`+ -${keys.slice(50)}`, "50 keys, 50 metas"]);
    one.update("k1", { again: true });
    expect(await presenceLines(listener)).toEqual(["+k1 -k1"]);
  });
});

describe("a topic with a keysMax of 0", () => {
  it("sends the count to new clients, and once per window if it has changed", async () => {
    const { cluster, listener, newClient, one, two } = await twoNodes({ keysMax: 0, windowMs: 100 });
    one.track("a", "b");
    two.track("a");
    await cluster.pass(25);
    expect(await presenceLines(listener)).toEqual([]);
    await cluster.pass(75);
    expect(await presenceLines(listener)).toEqual(["2 keys, 3 metas"]);
    one.update("a", { again: true });
    one.track("c");
    one.untrack("c");
    await cluster.pass(200);
    expect(await presenceLines(listener)).toEqual([]);
    const client = await newClient();
    expect(await presenceLines(client)).toEqual(["state ", "2 keys, 3 metas"]);
    two.untrack("a");
    await cluster.pass(200);
    expect(await presenceLines(client)).toEqual(["2 keys, 2 metas"]);
  });
});
