import { type Channel, Presence as OfficialPresence } from "phoenix";
import { afterEach, expect, it } from "vitest";
import { channel } from "../../../src/channels/channel-definition.js";
import { definitionOf, presence } from "../../../src/presence/presence.js";
import type { Presence, PresenceSetup } from "../../../src/presence/presence-types.js";
import type { TrackerOptions } from "../../../src/presence/tracker.js";
import { socket } from "../../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../channels/any-events.js";
import { type Listening, useEndpoints } from "../channels/endpoints.js";
import { answerOf, useOfficialClients } from "../chat/chat-client.js";
import type { PubSubEngineUnderTest } from "../contract/pubsub-env.js";
import { until } from "../wait.js";

/** The metas of these tests. */
type Meta = { readonly at: number };

/** So long that only a shutdown message can remove presences during a test. */
const never = 600_000;

/** A client of one node, with the `Presence` of phoenix.js. */
export interface PresenceClient {
  readonly channel: Channel;
  readonly presence: OfficialPresence;
  /** The received changes: `+key(metas before the join)` and `-key(metas after the leave)`. */
  readonly changes: string[];
  keys(): string[];
  hangUp(): void;
}

/** Linked nodes with one presence, and functions that add clients and nodes. */
export interface PresenceWorld {
  readonly people: Presence<Meta>;
  readonly nodes: readonly Listening[];
  /** The endpoints, for `people.at`. */
  readonly endpoints: readonly object[];
  /** Joins `room:<name>` on a node, and tracks `key` if it is given. */
  enter(node: number, key?: string, room?: string): Promise<PresenceClient>;
  /** Starts another node. */
  grow(): Promise<Listening>;
}

function routesFor(people: Presence<Meta>) {
  const users = socket();
  const room = channel<AnyEvents>()
    .join((ch, params) => {
      ch.afterJoin(() => {
        const { key } = params as { key?: string };
        if (key !== undefined) people.track(ch, key, { at: 1 });
        people.pushState(ch);
      });
    })
    .on("update", (ch, payload) => {
      const { key, at } = payload as { key: string; at: number };
      people.update(ch, key, { at });
      return {};
    })
    .on("track", (ch, payload) => {
      const { keys, text } = payload as { keys: string[]; text: string };
      return keys.map((key) => people.track(ch, key, { at: 1, text } as Meta).ok);
    });
  return users.channel("room:*", room);
}

/** Waits until each endpoint lists exactly these keys in `room:lobby`. */
function untilPresent(people: Presence<Meta>, endpoints: readonly object[], keys: readonly string[]) {
  const present = () =>
    endpoints.map((endpoint) => Object.keys(people.at(endpoint).list("room:lobby")).join());
  return until(() => present().every((found) => found === keys.join()), `each node lists the keys [${keys}]`);
}

/** Starts clusters for {@link presenceCases} and for tests of one engine. Call it within `describe`. */
export function usePresenceWorlds(engine: Pick<PubSubEngineUnderTest, "createCluster">) {
  const start = useEndpoints();
  const connect = useOfficialClients();
  const disposals: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const dispose of disposals.splice(0)) await dispose();
  });

  return async (
    count: number,
    options: PresenceSetup<Meta, object> = {},
    tracker: Partial<TrackerOptions> = {},
  ): Promise<PresenceWorld> => {
    const people = presence<Meta>(options);
    Object.assign(definitionOf(people).settings.tracker, tracker);
    const cluster = await engine.createCluster();
    disposals.push(() => cluster.dispose());
    const adapters: ReturnType<typeof cluster.createAdapter>[] = [];
    const nodes: Listening[] = [];
    const grow = async () => {
      const pubsub = cluster.createAdapter();
      const name = `n${nodes.length + 1}@test`;
      const node = await start({
        sockets: { "/socket": routesFor(people) },
        pubsub,
        name,
        presence: people,
      });
      await cluster.connect(pubsub, adapters);
      adapters.push(pubsub);
      nodes.push(node);
      return node;
    };
    while (nodes.length < count) await grow();
    const enter = async (node: number, key?: string, room = "lobby"): Promise<PresenceClient> => {
      const socket = await connect(nodes[node % nodes.length]?.port ?? 0);
      const channel = socket.channel(`room:${room}`, key === undefined ? {} : { key });
      const presence = new OfficialPresence(channel);
      const changes: string[] = [];
      const metasOf = (entry: { metas: unknown[] } | undefined) => entry?.metas.length ?? 0;
      presence.onJoin((name, before) => changes.push(`+${name}(${metasOf(before)})`));
      presence.onLeave((name, left) => changes.push(`-${name}(${metasOf(left)})`));
      expect((await answerOf(channel.join())).status).toBe("ok");
      const keys = () => presence.list((name) => name).sort();
      return { channel, presence, changes, keys, hangUp: () => socket.disconnect() };
    };
    return { people, nodes, endpoints: nodes.map(({ endpoint }) => endpoint), enter, grow };
  };
}

const untilAll = (clients: readonly PresenceClient[], keys: readonly string[]) =>
  until(
    () => {
      for (const client of clients) expect(client.keys()).toEqual(keys);
      return true;
    },
    `all clients see ${keys}`,
    20_000,
  );

/** Tests of presence on `count` nodes with any engine. Call it within `describe`. */
export function presenceCases(engine: Pick<PubSubEngineUnderTest, "createCluster">, count = 3): void {
  const world = usePresenceWorlds(engine);

  it("sends joins, updates and leaves to the official clients of all nodes", async () => {
    const { enter } = await world(count);
    const clients = [await enter(0, "ann"), await enter(1, "bob"), await enter(2, "ann")];
    const [ann, bob, twin] = clients as [PresenceClient, PresenceClient, PresenceClient];
    await untilAll(clients, ["ann", "bob"]);
    const metas = (client: PresenceClient, key: string) =>
      client.presence.list((name, { metas }) => (name === key ? metas : [])).flat();
    await until(
      () => clients.every((client) => metas(client, "ann").length === 2),
      "all clients list both sessions of ann",
    );
    for (const { changes } of clients) changes.length = 0;
    const before = metas(bob, "bob")[0];
    expect((await answerOf(bob.channel.push("update", { key: "bob", at: 2 }))).status).toBe("ok");
    await until(
      () => clients.every((client) => metas(client, "bob")[0]?.at === 2),
      "all clients receive the update",
    );
    for (const client of clients) {
      expect(metas(client, "bob")).toEqual([
        { at: 2, phx_ref: expect.stringMatching(/^[\w-]{16}$/), phx_ref_prev: before?.phx_ref },
      ]);
      // The new meta joins before the old one leaves, so the key is always present.
      expect(client.changes).toEqual(["+bob(1)", "-bob(1)"]);
    }
    twin.channel.leave();
    bob.hangUp();
    await untilAll([ann], ["ann"]);
    await until(() => metas(ann, "ann").length === 1, "ann has one session");
  });

  it("returns the same lists, pages and counts on all nodes, including a node that starts later", async () => {
    const { people, nodes, enter, grow } = await world(
      count,
      { presencesPerChannelMax: 1_000 },
      { messageBytesMax: 16_384 },
    );
    const text = "x".repeat(100);
    const sizes = await Promise.all(
      nodes.map(async (_node, index) => {
        const keys = Array.from({ length: 200 }, (_, i) => `${index}-${i}`);
        const { channel } = await enter(index, undefined, "big");
        expect(await answerOf(channel.push("track", { keys, text }))).toMatchObject({ status: "ok" });
        return keys.length;
      }),
    );
    if (count > 1) await grow();
    const keys = sizes.reduce((sum, size) => sum + size, 0);
    for (const { endpoint } of nodes) {
      await until(
        () => people.at(endpoint).count("room:big").keys === keys,
        "the node counts all keys",
        20_000,
      );
    }
    const pagesOf = (endpoint: object) => {
      const found: string[] = [];
      for (let after: string | undefined = ""; after !== undefined; ) {
        const page = people.at(endpoint).page("room:big", { after, limit: 70 });
        found.push(...Object.keys(page.presences));
        expect(page.count).toEqual({ keys, metas: keys });
        after = page.next;
      }
      return found;
    };
    const lists = nodes.map(({ endpoint }) => Object.keys(people.at(endpoint).list("room:big")).sort());
    for (const [index, { endpoint }] of nodes.entries()) {
      expect(lists[index]).toEqual(lists[0]);
      expect(pagesOf(endpoint)).toEqual(lists[0]);
    }
  });

  if (count > 1) stopCase(() => world(count, {}, { lostPeriodMs: never }));
}

function stopCase(world: () => Promise<PresenceWorld>): void {
  it("removes the presences of a stopped node at once, and lists them again after a join on another node", async () => {
    const { people, nodes, endpoints, enter } = await world();
    const watcher = await enter(0);
    const mover = await enter(1, "ann");
    await untilAll([watcher], ["ann"]);
    mover.hangUp();
    await enter(1, "bob");
    await nodes[1]?.endpoint.stop();
    const rest = endpoints.filter((_endpoint, index) => index !== 1);
    await untilPresent(people, rest, []);
    await enter(2, "bob");
    await untilPresent(people, rest, ["bob"]);
  });
}
