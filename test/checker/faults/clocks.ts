/** Faults of the wall clock of one node. The clock of the machine, and so that of the stores and clients, stays right. */

import { lasting } from "../../support/lasting.js";
import type { Fault, Scene } from "../scene.js";
import { pickRoom, splitOff } from "./rooms.js";

/** Mostly ahead, because that fires timers. */
function pickOffsetMs({ random }: Scene): number {
  const direction = random.chance(0.7) ? 1 : -1;
  return direction * random.between(2, 10) * 60_000;
}

/** The owner of a room restarts with a wrong clock, and later with the right one. */
export const wrongClock: Fault = {
  name: "wrong-clock",
  needs: "store",
  usesNetwork: true,
  workloads: ["rooms", "lives", "members"],

  async inject(scene) {
    const { plan, cluster, journal } = scene;
    const { owner } = pickRoom(scene);
    const clockOffsetMs = pickOffsetMs(scene);

    await cluster.drain(owner);
    journal.note(`give the clock of ${owner.name} an offset of ${clockOffsetMs} ms`);
    const wrong = await cluster.start(owner.name, { clockOffsetMs });
    await cluster.untilReady();
    await lasting(3_000);

    // A store without a server has no clock, so a node needs the others to know the time.
    const hasStoreClock = plan.setups.some(({ role, isServerless }) => role === "store" && !isServerless);
    if (hasStoreClock) await splitOff(scene, [wrong]);

    await cluster.drain(wrong);
    await cluster.start(wrong.name);
  },
};

/** The clock of a room's owner jumps, jumps again while the node is split off, and jumps back. */
export const jumpClock: Fault = {
  name: "jump-clock",
  needs: "store",
  needsServer: true,
  usesNetwork: true,
  workloads: ["rooms", "lives", "members"],

  async inject(scene) {
    const { owner } = pickRoom(scene);

    owner.setClockOffset(pickOffsetMs(scene));
    await lasting(1_500);

    const healed = splitOff(scene, [owner]);
    await lasting(scene.random.between(0, 5_000));
    owner.setClockOffset(pickOffsetMs(scene));
    await healed;

    owner.setClockOffset(0);
  },
};
