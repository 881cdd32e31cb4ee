import { sum } from "../../stats.js";
import { Nodes } from "../nodes.js";
import type { Server } from "./server.js";
import type { BenchStore } from "./stores.js";

/** Nodes on the mesh, with a new place in the store. `entry` is the module of their version. */
export function simurghServer(entry: string, store: BenchStore, nodeCount: number): Server {
  const place = store.newPlace();
  const nodes = new Nodes("./rooms/actions/node.js", [entry, store.name, store.url, place]);

  return {
    async start() {
      while (nodes.all.length < nodeCount) await nodes.add();
    },

    ports: () => nodes.all.map(({ port }) => port),

    cpuS: async () => (await store.cpuS()) + sum(await nodes.ask<number>("cpu")),

    async restart() {
      if (store.name === "memory") return;

      await Promise.all([...nodes.all].map((node) => nodes.kill(node)));
      await nodes.add();
    },

    async count(topics) {
      const [node] = nodes.all;
      if (node === undefined) throw new Error("no node runs");

      return node.process.ask<number>({ ask: "sum", key: "count", topics: topics.join() });
    },

    async stop() {
      await nodes.stop();
      await store.removePlace(place);
    },
  };
}
