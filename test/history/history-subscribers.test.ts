import { afterEach, expect, it } from "vitest";
import { z } from "zod";
import { channel, memoryStore, socket } from "../../src/index.js";
import { type Listening, useEndpoints } from "../support/channels/endpoints.js";
import { connectChannels } from "../support/clients/channel-client.js";
import { meshEngine } from "../support/engines/pubsub-engines.js";
import { until } from "../support/wait.js";

interface Numbered {
  readonly n: number;
}

const room = channel<{ new_msg: Numbered; news: Numbered }>()
  .history("new_msg")
  .join((ch) => ch.subscribe("room:1"))
  .info((ch, message) => {
    // The channel subscribes to one topic only.
    ch.push("news", (message as { payload: Numbered }).payload);
  });
const sockets = { "/socket": socket().channel("room:*", room) };
const start = useEndpoints();
const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

it("events with history reach the subscribers of each node, even without clients in the topic", async () => {
  const cluster = await meshEngine.createCluster();
  disposals.push(() => cluster.dispose());
  const adapters: ReturnType<typeof cluster.createAdapter>[] = [];
  const nodes: Listening[] = [];
  const store = memoryStore();
  for (const name of ["n1@test", "n2@test", "n3@test"]) {
    const pubsub = cluster.createAdapter();
    nodes.push(await start({ sockets, pubsub, name, store }));
    await cluster.connect(pubsub, adapters);
    adapters.push(pubsub);
  }
  await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 2), "the nodes are linked");

  const followers = nodes.map(({ endpoint }) => {
    const received: unknown[] = [];
    const end = endpoint.subscribe("room:1", ({ payload }) => received.push(payload));
    return { received, end };
  });
  const [first] = nodes;
  await until(() => {
    first?.endpoint.broadcast("room:1", "new_msg", { n: 1 });
    return followers.every(({ received }) => received.length > 0);
  }, "each node has received an event");
  for (const { end } of followers) end();
});

it("events with history reach channels that subscribe to the topic", async () => {
  const { endpoint, port } = await start({ sockets });
  const client = await connectChannels(port);
  await client.join("room:2");
  endpoint.broadcast("room:1", "new_msg", { n: 1 });
  expect(await client.next()).toEqual(["1", null, "room:2", "news", { n: 1 }]);
});

it("events are kept if the channel of any socket keeps them", async () => {
  const plain = channel<{ new_msg: Numbered }>()
    .join(() => {})
    .on("say", z.object({ n: z.number() }), (ch, message) => ch.broadcast("new_msg", message));
  const both = { "/socket": socket().channel("room:*", plain), "/other": sockets["/socket"] };
  const { endpoint, port } = await start({ sockets: both });
  endpoint.broadcast("room:1", "new_msg", { n: 1 });
  const client = await connectChannels(port);
  await client.join("room:1");
  await client.send("1", "2", "room:1", "say", { n: 2 });
  expect(await client.next()).toEqual([null, null, "room:1", "new_msg", { n: 2 }]);
  const { messages } = await endpoint.history("room:1");
  expect(messages.map(({ payload }) => payload)).toEqual([{ n: 1 }, { n: 2 }]);
});

it("kept events reach clients of a socket that keeps none, on each node", async () => {
  const plain = channel<{ new_msg: Numbered }>().join(() => {});
  const both = { "/socket": socket().channel("room:*", plain), "/other": sockets["/socket"] };
  const cluster = await meshEngine.createCluster();
  disposals.push(() => cluster.dispose());
  const adapters = [1, 2, 3, 4].map(() => cluster.createAdapter());
  const nodes: Listening[] = [];
  const store = memoryStore();
  for (const [at, pubsub] of adapters.entries()) {
    nodes.push(await start({ sockets: both, pubsub, store, name: `n${at}@test` }));
    await cluster.connect(pubsub, adapters.slice(0, at));
  }
  await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 3), "the nodes are linked");
  const clients = await Promise.all(nodes.map(({ port }) => connectChannels(port)));
  for (const client of clients) await client.join("room:1");
  nodes[0]?.endpoint.broadcast("room:1", "new_msg", { n: 1 });
  for (const client of clients)
    expect(await client.next()).toEqual([null, null, "room:1", "new_msg", { n: 1 }]);
});
