import { describe, expect, it, onTestFinished } from "vitest";
import { local } from "../../src/adapters/memory/local-engine.js";
import type { HistoryStore } from "../../src/history/store.js";
import { type CreateHistoryStores, historyStoreCases } from "../../src/testing/index.js";
import { startCluster } from "../support/engines/mesh-node.js";
import { storesOf } from "../support/history/history-stores.js";

describe("the history store of a single node", () => {
  it.each(historyStoreCases(storesOf(local), 1))("$name", ({ run }) => run());
});

describe("the history store of the mesh", () => {
  const createStores: CreateHistoryStores = async (listeners, limits) => {
    const nodes = await startCluster(["a", "b", "c"]);
    return listeners.map((listener, at) => nodes[at]?.mesh.history(listener, limits) ?? expect.fail());
  };

  it.each(historyStoreCases(createStores))("$name", ({ run }) => run());

  it("does not wait for nodes without a history store", async () => {
    const [a, b] = await startCluster(["a", "b", "c"]);
    const stores = [a, b].map((node) => node?.mesh.history({ deliver: () => {}, missed: () => {} }));
    for (const store of stores) onTestFinished(() => store?.stop());
    await stores[0]?.append("room:1", { id: "m1", data: new Uint8Array(1) });
    expect(stores[0]?.replay("room:1", "-1").messages).toMatchObject([{ id: "m1" }]);
  });

  it("keeps a confirmed message when the node that received it stops", async () => {
    const nodes = await startCluster(["a", "b", "c"]);
    const listener = { deliver: () => {}, missed: () => {} };
    const [a, , c] = nodes.map(({ mesh }): HistoryStore => {
      const store = mesh.history(listener);
      onTestFinished(() => store.stop());
      return store;
    });
    if (a === undefined || c === undefined) throw new Error("no nodes");
    a.open("room:1");
    await a.resume("room:1");
    const { position } = a.replay("room:1");
    await a.append("room:1", { id: "m1", data: new Uint8Array(1) });
    await nodes[0]?.mesh.stop();
    await c.resume("room:1", position);
    expect(c.replay("room:1", position)).toMatchObject({ recovered: true, messages: [{ id: "m1" }] });
  });
});
