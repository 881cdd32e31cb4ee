/** Faults after which two nodes take themselves for the owner of a room. */

import { rankNodes } from "../../../src/rooms/cluster/ranking.js";
import { lasting } from "../../support/lasting.js";
import type { Ends } from "../network.js";
import type { NodeProcess } from "../node-process.js";
import type { Fault, Scene } from "../scene.js";
import { ledgerTopics } from "../workloads/rooms.js";

/** A random room of the workload `rooms`. In other workloads, its owner is just some node. */
export function pickRoom({ plan, cluster, random }: Scene): { topic: string; owner: NodeProcess } {
  const topic = random.pick(ledgerTopics(plan.seed)) ?? "";
  const candidates = cluster.nodes.map(({ name }) => ({
    node: name,
    stateVersion: 1,
    isLeaving: false,
    isSuspect: false,
    hasTask: () => false,
  }));
  const [ownerName] = rankNodes(topic, candidates);

  return { topic, owner: cluster.pick(...cluster.nodes.filter(({ name }) => name !== ownerName)) };
}

/** The owner of a room is suspended for longer than the leases of its tasks last. */
export const freezeOwner: Fault = {
  name: "freeze-owner",
  needs: "store",

  inject(scene) {
    return pickRoom(scene).owner.suspend(scene.random.between(7_000, 9_000));
  },
};

/** A node returns only after another one has repeated its saves, and has saved newer text. */
export const freezeSaver: Fault = {
  name: "freeze-saver",
  workloads: ["documents"],

  inject: ({ cluster, random }) => cluster.pick().suspend(random.between(13_000, 15_000)),
};

/** The smaller half of the nodes loses the others, or the broker. All nodes still reach the store. */
export const split: Fault = {
  name: "split",
  needs: "store",
  usesNetwork: true,
  nodes: 5,

  inject(scene) {
    const { cluster } = scene;
    const apart = [cluster.pick()];
    while (apart.length < Math.floor(cluster.nodes.length / 2)) apart.push(cluster.pick(...apart));

    return splitOff(scene, apart);
  },
};

/** Separates nodes from the others, or from the broker, until both sides have given each other up. */
export async function splitOff(
  { network, journal, random }: Scene,
  apart: readonly NodeProcess[],
): Promise<void> {
  const names = apart.map(({ name }) => name);
  const crossesSplit = ({ from, to }: Ends) => names.includes(from) !== names.includes(to);
  const durationMs = random.between(6_000, 9_000);
  const beganAtMs = Date.now();

  journal.note(`split ${names.join(" and ")} off for ${durationMs} ms`);
  const heal = network.block(crossesSplit);
  await lasting(durationMs);
  heal();
  journal.separated(apart, beganAtMs);
  journal.note("the split ends");
}
