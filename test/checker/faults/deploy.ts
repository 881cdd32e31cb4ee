import type { Fault, Scene } from "../scene.js";

/** Runs the migrations, and replaces the nodes one by one with nodes of the release under test. */
export const deploy: Fault = {
  name: "deploy",

  async inject(scene) {
    const { plan, services, journal } = scene;
    for (const [role, service] of services) {
      if (service.migrate === undefined) continue;
      journal.note(`migrate the ${role}`);
      await service.migrate(plan.release);
    }

    await replaceNodes(scene, plan.release);
  },
};

/** Replaces the nodes with those of the release that the run began with. The migrations stay. */
export const deployBack: Fault = {
  name: "deploy-back",
  inject: (scene) => replaceNodes(scene, scene.plan.deployFrom ?? scene.plan.release),
};

async function replaceNodes({ cluster, random }: Scene, release: string): Promise<void> {
  cluster.release = release;
  const startsNewNodesFirst = random.chance(0.5);

  for (const old of cluster.nodes) {
    if (startsNewNodesFirst) {
      await cluster.start(cluster.newName());
      await cluster.untilReady();
      await cluster.drain(old);
    } else {
      await cluster.drain(old);
      await cluster.start(old.name);
      await cluster.untilReady();
    }
  }
}
