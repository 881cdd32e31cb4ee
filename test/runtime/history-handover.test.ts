import { describe, expect, it, onTestFinished } from "vitest";
import type { HistoryStore } from "../../src/contracts/history-store.js";
import { channel, memoryStore, socket } from "../../src/index.js";
import { EndpointCore } from "../../src/runtime/endpoint.js";
import { FakeClock } from "../support/fake-clock.js";
import { FakeCluster } from "../support/fake-cluster.js";
import { MemoryLogger, turn } from "../support/node.js";

const chat = channel<{ new_msg: object }>()
  .history("new_msg")
  .join(() => {});

const unusedHistory: HistoryStore = {
  bytes: 0,
  open() {},
  close() {},
  async append() {},
  async resume() {},
  replay: () => expect.fail("no client joins"),
  async stop() {},
};

const store = { ...memoryStore(), history: async () => unusedHistory };

/** Returns a function that starts a node, and resolves when it is ready. */
function newCluster() {
  const cluster = new FakeCluster(new FakeClock());
  const { clock } = cluster;

  return async (name: string, history: "in the store" | "in the engine") => {
    const logger = new MemoryLogger();
    const core = new EndpointCore({
      name,
      host: undefined,
      sockets: { "/socket": socket().channel("room:*", chat) },
      adapter: { ...cluster.createAdapter(), history: () => unusedHistory },
      ...(history === "in the store" && { store }),
      fleet: { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } },
      signerFor: undefined,
      clock,
      random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
      logger,
    });
    onTestFinished(() => core.stop());

    const starting = core.start();
    await turn();
    let waitedMs = 0;
    for (; !core.ready && waitedMs < 2_000; waitedMs += 10) await clock.advance(10, turn);
    await starting;

    const knowsOfOldNodes = logger.at("info").some((line) => line.startsWith("history handover began"));
    return { waitedMs, knowsOfOldNodes };
  };
}

describe("a starting node whose history is in a store", () => {
  it("waits for old nodes only if no running node has a store", async () => {
    const start = newCluster();

    expect((await start("first", "in the store")).waitedMs).toBeGreaterThanOrEqual(250);
    for (const name of ["second", "third"]) {
      expect(await start(name, "in the store")).toEqual({ waitedMs: 20, knowsOfOldNodes: false });
    }
  });

  it("knows of an old node before it is ready, also beside a node that has the store", async () => {
    const start = newCluster();
    await start("old", "in the engine");

    for (const name of ["first", "second"]) {
      expect(await start(name, "in the store")).toMatchObject({ knowsOfOldNodes: true });
    }
  });
});
