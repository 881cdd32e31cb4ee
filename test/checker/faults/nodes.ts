/** Faults of nodes. While one fails, another may be slow, for as long as the guarantees allow. */

import { lasting } from "../../support/lasting.js";
import { until } from "../../support/wait.js";
import { LEAVE_AFTER_MS } from "../node/club-events.js";
import type { NodeProcess } from "../node-process.js";
import type { Fault, Scene } from "../scene.js";

/** A supervisor restarts a node under its name, and Kubernetes replaces it by one with a new name. */
function successorOf(node: NodeProcess, { cluster, random }: Scene): string {
  return random.chance(0.5) ? node.name : cluster.newName();
}

/** Makes a node as slow as a long garbage collection or a busy neighbour does. */
function slowDown(node: NodeProcess, { random }: Scene): Promise<void> {
  return node.suspend(random.between(300, 1_200));
}

export const kill: Fault = {
  name: "kill",

  async inject(scene) {
    const { cluster, random } = scene;
    const node = cluster.pick();

    await cluster.kill(node);
    await lasting(random.between(0, 3_000));
    await cluster.start(successorOf(node, scene));
  },
};

async function restartAll(scene: Scene, downMs: number): Promise<void> {
  const { cluster, journal } = scene;
  const { nodes } = cluster;

  await Promise.all(nodes.map((node) => cluster.kill(node)));
  await lasting(downMs);
  journal.outageEndsMs.push(Date.now());
  await cluster.startTogether(nodes.map((node) => successorOf(node, scene)));
}

export const killAll: Fault = {
  name: "kill-all",
  inject: (scene) => restartAll(scene, 0),
};

/** All nodes are down for longer than a room waits for a member. */
export const outage: Fault = {
  name: "outage",
  workloads: ["members"],
  inject: (scene) => restartAll(scene, LEAVE_AFTER_MS + scene.random.between(1_000, 8_000)),
};

/** Some pauses end before the other nodes notice them, and some after. */
export const pause: Fault = {
  name: "pause",

  inject({ cluster, random }) {
    return cluster.pick().suspend(random.between(500, 7_000));
  },
};

/** A node returns after the others have given it up, and links with one of them later than with the rest. */
export const slowReturn: Fault = {
  name: "slow-return",

  async inject(scene) {
    const { cluster, random } = scene;
    const returning = cluster.pick();
    const slow = cluster.pick(returning);

    await returning.suspend(random.between(5_000, 6_500));
    await slowDown(slow, scene);
  },
};

/** A node starts, and links with one of the others later than with the rest. */
export const slowStart: Fault = {
  name: "slow-start",

  async inject(scene) {
    const { cluster } = scene;
    const killed = cluster.pick();
    const slow = cluster.pick(killed);

    await cluster.kill(killed);
    const starting = await cluster.start(successorOf(killed, scene));
    await until(() => starting.isLoaded, `${starting.name} has loaded its code`);
    await slowDown(slow, scene);
  },
};
