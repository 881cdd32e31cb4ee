import { describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client-node.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { connectClients } from "../../support/fleet/fleet-clients.js";
import { openSocket } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { startPolling } from "../../support/transports/poll-client.js";
import { until } from "../../support/wait.js";

const haproxy = requireServer("haproxy");
const socketPath = "/socket/websocket?vsn=2.0.0";

/** Long enough for the three failed health checks after which a node would be down. */
const checksMs = 3_500;

describe.each(["haproxy", ...releaseVariants("embedded")])(
  "full nodes behind the %s load balancer",
  (balancer) => {
    const isMissing = balancer === "haproxy" && haproxy.missing;

    test.skipIf(isMissing)("keep their clients, while new ones reach a free node", async () => {
      const fleet = await startFleet(["--balancer", balancer], "full-app.mjs");
      onTestFinished(() => fleet.end());
      await fleet.up.line("ready ");
      const { port } = fleet;
      const counts = async () => (await fleet.nodes()).map(({ connections }) => connections);
      const pids = (await fleet.nodes()).map(({ pid }) => pid);

      // Some of these are refused, and retry.
      const first = await connectClients(port, 6);
      onTestFinished(() => first.leave());
      expect(await counts()).toEqual([1, 1, 4]);
      await lasting(checksMs);

      // These have only one attempt.
      const leaving = await openSocket(port, socketPath);
      await openSocket(port, socketPath);
      const pollers = [await startPolling(port), await startPolling(port), await startPolling(port)];
      expect(await counts()).toEqual([1, 1, 9]);

      const late = connect(`ws://127.0.0.1:${port}/socket`);
      onTestFinished(() => late.disconnect());
      await lasting(checksMs);
      await expect(openSocket(port, socketPath)).rejects.toThrow("503");
      for (const poller of pollers) {
        await poller.post([null, "1", "phoenix", "heartbeat", {}]);
        expect(await poller.messages()).toHaveLength(1);
      }

      leaving.close();
      await until(() => late.status === "open", "the waiting client has the free place", 20_000);
      expect(first.members.map(({ joins }) => joins.length)).toEqual([1, 1, 1, 1, 1, 1]);
      expect(await fleet.nodes()).toMatchObject(pids.map((pid) => ({ pid, ready: true })));
    });
  },
);
