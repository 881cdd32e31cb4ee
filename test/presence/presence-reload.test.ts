import { describe, expect, it } from "vitest";
import { meshEngine } from "../support/engines/pubsub-engines.js";
import { usePresenceWorlds } from "../support/presence/presence-cases.js";
import { until } from "../support/wait.js";

describe("leaveDelayMs, as phoenix.js sees it on three nodes", () => {
  const world = usePresenceWorlds(meshEngine);

  /** Ada is on the first node, and a watcher is on each node. */
  async function withAda(leaveDelayMs: number) {
    const { enter, nodes } = await world(3, { leaveDelayMs });
    const watchers = await Promise.all([0, 1, 2].map((node) => enter(node)));
    const ada = await enter(0, "ada");

    await until(() => watchers.every(({ changes }) => changes.length === 1), "all watchers see Ada");
    return { enter, nodes, watchers, ada };
  }

  it("a user who reloads onto another node is never absent", async () => {
    const { enter, nodes, watchers, ada } = await withAda(60_000);

    ada.hangUp();
    await until(() => nodes[0]?.endpoint.stats().channels === 1, "Ada's channel has ended");
    // The changes of a node arrive in order, so Ada's removal has arrived wherever Bob is.
    await enter(0, "bob");
    await until(() => watchers.every((watcher) => watcher.keys().includes("bob")), "all watchers see Bob");
    await enter(1, "ada");

    await until(
      () => watchers.every(({ changes }) => changes.length === 4),
      "all watchers see Ada's new meta",
    );
    for (const { changes } of watchers) expect(changes).toEqual(["+ada(0)", "+bob(0)", "+ada(1)", "-ada(1)"]);
  });

  it("a user who stays away leaves", async () => {
    const { watchers, ada } = await withAda(100);

    ada.hangUp();
    await until(
      () => watchers.every((watcher) => watcher.keys().length === 0),
      "Ada has left for all watchers",
    );
    for (const { changes } of watchers) expect(changes).toEqual(["+ada(0)", "-ada(0)"]);
  });
});
