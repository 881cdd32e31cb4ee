/** A busy room changes its owner while the store is far away. */

import { lasting } from "../../support/lasting.js";
import type { Fault, Scene } from "../scene.js";
import { killAll } from "./nodes.js";
import { pickRoom } from "./rooms.js";

const roundTripMs = 100;

/** The room collects recent actions, which its next owner must read. The cluster also recovers from the fault before. */
const warmUpMs = 3_000;

/** The new owner takes some seconds to begin. After that, an update of a task that never gets its turn fails after 8 s. */
const observedMs = 12_000;

const requirements = {
  needs: "store",
  needsServer: true,
  usesStoreNetwork: true,
  workloads: ["rooms"],
} as const;

/** Makes the room busy, and then the store slow. Returns a function that ends both. */
async function slowDown({ storeNetwork, journal }: Scene, topic: string): Promise<() => void> {
  journal.busyTopic = topic;
  await lasting(warmUpMs);

  journal.note(`a round trip to the store takes ${roundTripMs} ms, and ${topic} is busy`);
  storeNetwork.latencyMs = roundTripMs / 2;

  return () => {
    storeNetwork.latencyMs = 0;
    journal.busyTopic = undefined;
    journal.note("the store is fast again");
  };
}

/** Records a period in which nothing fails, from now until some time after all nodes are ready. */
async function observe({ cluster, journal }: Scene, topic: string): Promise<void> {
  const fromMs = Date.now();
  await cluster.untilReady();
  await lasting(observedMs);

  journal.slowPeriods.push({ topic, fromMs, untilMs: Date.now() });
}

/** The owner returns from a restart. The tasks that have started meanwhile go on, on a node that no longer owns the room. */
export const slowStore: Fault = {
  name: "slow-store",
  ...requirements,

  async inject(scene) {
    const { cluster } = scene;
    const { topic, owner } = pickRoom(scene);

    await cluster.drain(owner);
    const speedUp = await slowDown(scene, topic);
    await cluster.start(owner.name);
    await observe(scene, topic);
    speedUp();
  },
};

/** All nodes restart, so that the next owner has no copy of the room. */
export const slowTakeover: Fault = {
  name: "slow-takeover",
  ...requirements,

  async inject(scene) {
    const { topic } = pickRoom(scene);

    const speedUp = await slowDown(scene, topic);
    await killAll.inject(scene);
    await observe(scene, topic);
    speedUp();
  },
};
