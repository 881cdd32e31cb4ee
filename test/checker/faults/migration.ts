/** Deploys that change the version of the state. */

import { lasting } from "../../support/lasting.js";
import type { NodeTraits } from "../node/messages.js";
import type { Fault, Scene } from "../scene.js";
import { deploy } from "./deploy.js";
import { splitOff } from "./rooms.js";

/** Long enough for clients to reach the canary. */
const settleMs = 1_500;

/** A store without a server has no connections, and is not affected. */
async function stallStore({ storeNetwork, journal, random }: Scene): Promise<void> {
  const durationMs = random.between(1_500, 3_000);
  journal.note(`hold the connections to the store for ${durationMs} ms`);

  const release = storeNetwork.hold(() => true);
  await lasting(durationMs);
  release();
}

/** A node with the new version runs beside the old nodes. Twice they seem dead to it. Then it is rolled back. */
export const canary: Fault = {
  name: "canary",
  workloads: ["migration"],
  usesNetwork: true,
  usesStoreNetwork: true,

  async inject(scene) {
    const { cluster } = scene;
    const node = await cluster.start(cluster.newName(), { stateVersion: 2 });
    await cluster.untilReady();

    await lasting(settleMs);
    await stallStore(scene);
    await lasting(settleMs);
    await splitOff(scene, [node]);

    await cluster.drain(node);
  },
};

function deployOf(name: string, stateVersion: NodeTraits["stateVersion"]): Fault {
  return {
    name,
    workloads: ["migration"],

    inject(scene) {
      scene.cluster.stateVersion = stateVersion;
      return deploy.inject(scene);
    },
  };
}

export const upgrade = deployOf("upgrade", 2);
export const rollback = deployOf("rollback", 1);
