import { describe, expect, it } from "vitest";
import { formatHostPort } from "../../src/cluster/node-address.js";
import { type MeshAdapter, mesh } from "../../src/index.js";
import type { Listening } from "../support/channels/endpoints.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { useHistoryNodes } from "../support/history/history-nodes.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "../support/history/resuming-client.js";
import { until } from "../support/wait.js";

describe("a topic with history on several nodes", () => {
  const { startNodes, ends } = useHistoryNodes();
  const clients: ResumingClient[] = [];

  const start = async (names: readonly string[]) => {
    const meshes: MeshAdapter[] = [];
    const nodes = await startNodes(names, () => {
      const peers = meshes.flatMap(({ address }) => (address === undefined ? [] : formatHostPort(address)));
      const pubsub = mesh({ secret: testSecret, peers });
      meshes.push(pubsub);
      return pubsub;
    });
    ends.push(() => clients.splice(0).map((client) => client.end()));
    const linked = () => nodes.every(({ endpoint }) => endpoint.nodes().length === names.length - 1);
    await until(linked, "all nodes are linked");
    return nodes;
  };
  const join = async (name: string, node: Listening | undefined, position?: string) => {
    const client = new ResumingClient(name, node?.port ?? 0, "websocket", position);
    clients.push(client);
    await until(() => client.isJoined, `${name} has joined`);
    return client;
  };
  const push = (count: number) => {
    for (let n = 0; n < count; n++) for (const client of clients) client.push();
  };
  const check = async () => {
    await untilCaughtUp(clients);
    expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
    expect(clients.flatMap(({ received }) => received.filter((one) => one === "told"))).toEqual([]);
  };

  it("delivers the messages of all clients in one order", async () => {
    const [a, b, c] = await start(["a", "b", "c"]);
    const [first, ...others] = [await join("ann", a), await join("ben", b), await join("cat", c)];
    push(20);
    await check();
    expect(first.received).toHaveLength(60);
    for (const { received } of others) expect(received).toEqual(first.received);
  });

  it("sends each message once to a client that changes nodes", async () => {
    const [a, b, c] = await start(["a", "b", "c"]);
    const moving = await join("ann", a);
    const staying = await join("ben", b);
    for (const node of [b, c, a, c, b]) {
      push(10);
      await moving.reconnect(node?.port);
    }
    await check();
    expect(moving.joins).toEqual(["a", "b", "c", "a", "c", "b"]);
    expect(moving.received).toEqual(staying.received);
  });

  it("sends missed messages to a client on a node without other clients in the topic", async () => {
    const [a, b, c] = await start(["a", "b", "c"]);
    const { position } = await join("ann", a);
    await join("ben", b);
    push(10);
    await check();
    const late = await join("cat", c, position);
    push(5);
    await check();
    expect(late.received).toEqual(clients[0]?.received);
    const latest = await join("dan", c, "-3");
    await until(() => latest.received.length === 3, "the latest messages");
    expect(latest.received).toEqual(late.received.slice(-3));
  });

  it("loses no messages when a node stops", async () => {
    const [a, b, c] = await start(["a", "b", "c"]);
    const nodes = { a, b, c };
    await join("ann", a);
    await join("ben", b);
    for (const stopping of ["a", "b"] as const) {
      push(20);
      const stopped = nodes[stopping]?.endpoint.stop();
      push(20);
      for (const client of clients) client.port = c?.port ?? 0;
      await stopped;
      push(20);
      await until(() => clients.every(({ waiting }) => waiting === 0), "each push has a reply");
    }
    await check();
  });
});
