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
