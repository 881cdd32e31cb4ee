import { lasting } from "../../support/lasting.js";
import type { Fault, Role } from "../scene.js";

const downMsMax = 4_000;

/** The restart of a server that the nodes depend on. Its set-up knows what the restart may destroy. */
export function restartOf(role: Role): Fault {
  return {
    name: `restart-${role}`,
    needs: role,
    needsServer: true,

    async inject({ services, random }) {
      const service = services.get(role);
      if (service?.restart === undefined) throw new Error(`the ${role} cannot restart`);

      await service.restart(random.between(0, downMsMax));
    },
  };
}

export const failover: Fault = {
  name: "failover",
  engines: ["postgres"],

  async inject({ services, random }) {
    const service = services.get("broker");
    if (service?.failOver === undefined) throw new Error("the broker has no standby");

    await service.failOver(random.between(0, downMsMax));
  },
};

/**
 * The store is down for longer than a node waits for it. Clients on WebSockets never get those failures, and retry only when the pushes
 * behind the failed ones have had the time to commit.
 */
export const storeOutage: Fault = {
  name: "store-outage",
  needs: "store",
  workloads: ["rooms", "chat"],

  async inject({ services, balancer, journal, random }) {
    const store = services.get("store");
    if (store?.restart === undefined) throw new Error("the store cannot restart");

    const restarted = store.restart(random.between(9_000, 12_000));
    await Promise.race([restarted, lasting(7_000)]);

    journal.note("drop the replies to clients, who cannot connect any more");
    balancer.dropReplies();
    balancer.isReachable = false;
    await restarted;
    await lasting(3_000);

    journal.note("cut all clients, who can connect again");
    balancer.cutClients();
    balancer.isReachable = true;
  },
};
