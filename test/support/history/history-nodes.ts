import { afterEach, expect } from "vitest";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { channel, fileStore, socket } from "../../../src/index.js";
import { type Listening, useEndpoints } from "../channels/endpoints.js";
import { until } from "../wait.js";
import { newFolder } from "./file-history.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "./resuming-client.js";

/** Two nodes with history, and a client on each. */
export interface HistoryPair {
  readonly nodes: readonly Listening[];
  readonly clients: readonly ResumingClient[];
}

/** The same with clients that push continuously. */
export interface BusyHistoryPair extends HistoryPair {
  /** Waits until further pushes of all clients are answered. */
  untilAnswered(): Promise<void>;
  /** Stops pushing, checks that no message was lost or repeated, and returns the reports of missed messages. */
  check(): Promise<unknown[]>;
}

/** Starts pairs of nodes on one PubSub engine, which keeps the history if it can. Call it within `describe`. `ends`: run after each test, the last first. */
export function useHistoryNodes() {
  const startEndpoint = useEndpoints();
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  const startNodes = async (names: readonly string[], createPubSub: () => PubSubAdapter) => {
    const nodes: Listening[] = [];
    const store = fileStore({ folder: newFolder() });
    for (const name of names) {
      const room = channel<{ new_msg: object }>()
        .history("new_msg")
        .join(() => ({ node: name }))
        .on("new_msg", (ch, payload) => ch.broadcast("new_msg", Object(payload)));
      const sockets = { "/socket": socket().channel("room:*", room) };
      nodes.push(await startEndpoint({ name, pubsub: createPubSub(), store, sockets }));
    }
    return nodes;
  };

  const start = async (createPubSub: () => PubSubAdapter): Promise<HistoryPair> => {
    const nodes = await startNodes(["a", "b"], createPubSub);
    const clients = nodes.map(({ port }, at) => new ResumingClient(`c${at}`, port));
    ends.push(() => clients.map((client) => client.end()));
    await until(() => clients.every(({ isJoined }) => isJoined), "all clients have joined");
    return { nodes, clients };
  };

  const startBusy = async (createPubSub: () => PubSubAdapter): Promise<BusyHistoryPair> => {
    const { nodes, clients } = await start(createPubSub);
    const timer = setInterval(() => clients.map((client) => client.waiting < 50 && client.push()), 2);
    ends.push(() => clearInterval(timer));
    const untilAnswered = async () => {
      const counts = clients.map(({ answered }) => answered.size);
      const isAnswered = ({ answered }: ResumingClient, at: number) => answered.size > (counts[at] ?? 0) + 20;
      await until(() => clients.every(isAnswered), "the pushes of all clients are answered");
    };
    const check = async () => {
      clearInterval(timer);
      await untilCaughtUp(clients);
      expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
      expect(clients.flatMap(({ refusals }) => refusals)).toEqual([]);
      return clients.flatMap(({ received }) => received.filter((one) => one === "told"));
    };
    await untilAnswered();
    return { nodes, clients, untilAnswered, check };
  };

  return { startNodes, start, startBusy, ends };
}
