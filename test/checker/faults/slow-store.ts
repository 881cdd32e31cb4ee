/** A busy room changes its owner while the store is far away. */

import { lasting } from "../../support/lasting.js";
import type { Fault, Scene } from "../scene.js";
import { killAll } from "./nodes.js";
import { pickRoom } from "./rooms.js";

const roundTripMs = 100;

/** The room collects recent actions, which its next owner must read. The cluster also recovers from the fault before. */
const warmUpMs = 3_000;

/** Long enough for a task to reach its last update, and for that update to fail if it gets no turn for 8 s. */
const observedMs = 12_000;

const requirements = {
  needs: "store",
  needsServer: true,
  usesStoreNetwork: true,
  workloads: ["rooms"],
} as const;

async function warmUp({ journal }: Scene, topic: string): Promise<void> {
  journal.note(`${topic} is busy`);
  journal.busyTopic = topic;
  await lasting(warmUpMs);
}

function slowDown({ storeNetwork, journal }: Scene): void {
  journal.note(`a round trip to the store takes ${roundTripMs} ms`);
  storeNetwork.latencyMs = roundTripMs / 2;
}

/** Lets the fault last, ends it, and tells the judge that nothing has failed since `fromMs`. */
async function observe({ storeNetwork, journal }: Scene, topic: string, fromMs: number): Promise<void> {
  await lasting(observedMs);

  journal.slowPeriods.push({ topic, fromMs, untilMs: Date.now() });
  journal.note("the store is fast again");
  journal.busyTopic = undefined;
  storeNetwork.latencyMs = 0;
}

/** The owner returns from a restart. The tasks that have started meanwhile go on, on a node that no longer owns the room. */
export const slowStore: Fault = {
  name: "slow-store",
  ...requirements,

  async inject(scene) {
    const { cluster } = scene;
    const { topic, owner } = pickRoom(scene);

    await cluster.drain(owner);
    await warmUp(scene, topic);

    const fromMs = Date.now();
    await cluster.start(owner.name);
    await cluster.untilReady();

    // Only now, so that the owner has the room before those tasks are done.
    slowDown(scene);
    await observe(scene, topic, fromMs);
  },
};

/** All nodes restart, so that the next owner has no copy of the room. */
export const slowTakeover: Fault = {
  name: "slow-takeover",
  ...requirements,

  async inject(scene) {
    const { topic } = pickRoom(scene);

    await warmUp(scene, topic);
    slowDown(scene);
    await killAll.inject(scene);
    await observe(scene, topic, Date.now());
  },
};
