import type { Fault, Role } from "../scene.js";

/** A shorter absence of the store can fall between two requests of a node. */
const outageMsMin = 2_000;

/** The restart of a server that the nodes depend on. Its set-up knows what the restart may destroy. */
export function restartOf(role: Role): Fault {
  return {
    name: `restart-${role}`,
    needs: role,
    needsServer: true,

    async inject({ services, journal, random }) {
      const service = services.get(role);
      if (service?.restart === undefined) throw new Error(`the ${role} cannot restart`);

      const downMs = random.between(0, 4_000);
      if (role === "store" && downMs >= outageMsMin) journal.outageEndsMs.push(Date.now() + downMs);
      await service.restart(downMs);
    },
  };
}
