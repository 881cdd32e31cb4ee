import { describe, expect, it } from "vitest";
import { startFleet } from "../../support/fleet/fleet.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const HOUR_MS = 3_600_000;

/** The health port of a node answers for 30 s after its event loop has stopped. Without another node, the fleet waits 30 s more. */
describe.skipIf(requireServer("haproxy").missing).concurrent("a node that hangs", () => {
  it.for([{ balancer: "haproxy", nodes: 2 }, ...releaseVariants({ balancer: "embedded", nodes: 1 })])(
    "is replaced with $balancer and $nodes nodes",
    { timeout: 100_000 },
    async ({ balancer, nodes }, { onTestFinished }) => {
      const fleet = await startFleet(["--balancer", balancer, "--nodes", String(nodes)]);
      onTestFinished(() => fleet.end());
      await fleet.up.line("ready http");

      const client = await joinRoom(fleet.port);
      client.block(HOUR_MS);

      const died = `${client.node} died: killed, because it did not answer health checks`;
      await until(() => fleet.up.stdout.includes(died), "the fleet kills the node", 80_000);
      await until(async () => (await fleet.nodes()).every(({ ready }) => ready), "all nodes are ready");

      expect(client.isClosed).toBe(true);
      expect(fleet.up.stdout.match(/ died: /g)).toHaveLength(1);
    },
  );
});
