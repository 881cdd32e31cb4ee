import { describe, expect, test } from "vitest";
import { useFleets } from "../../support/fleet/elastic-cases.js";
import type { Fleet } from "../../support/fleet/fleet.js";
import { ask } from "../../support/http.js";
import { runSimurgh } from "../../support/program.js";
import { until } from "../../support/wait.js";

/** Waits until the fleet has `size` nodes, and the metric of each wants as many. */
async function untilAgreed({ up, nodes }: Fleet, size: number): Promise<void> {
  const [, url = ""] = (await up.line("metrics http://")).split(" ");

  const agree = async () => {
    const { body } = await ask(Number(new URL(url).port), "/metrics");
    const wanted = [...body.matchAll(/^simurgh_fleet_nodes_wanted\S* (\d+)$/gm)].map(([, count]) =>
      Number(count),
    );
    return (
      (await nodes()).length === size && wanted.length === size && wanted.every((count) => count === size)
    );
  };
  await until(agree, `the fleet has ${size} nodes, and wants as many`, 30_000);
}

describe("up --autoscale and simurgh_fleet_nodes_wanted", () => {
  const { start, connectClients, policyFile } = useFleets();
  const args = ["--balancer", "embedded", "--autoscale", "1..4"];

  test("follow fleet.signals, also those of a deploy, if the policy file has none", async () => {
    const policy = await policyFile({ scaleInDelayMs: 3_000 });
    const fleet = await start([...args, "--policy", policy], { TEST_CAPACITY: "10" });
    await connectClients(fleet.port, 15);
    await untilAgreed(fleet, 2);

    const deploy = await runSimurgh(["deploy", "--port", String(fleet.port)], { TEST_CAPACITY: "100" });
    expect(deploy.code).toBe(0);
    await untilAgreed(fleet, 1);
  });

  test("follow the signals of a policy file instead", async () => {
    const policy = await policyFile({ signals: { connections: { capacity: 10, target: 1 } } });
    const fleet = await start([...args, "--policy", policy], { TEST_CAPACITY: "100" });
    await connectClients(fleet.port, 15);

    await untilAgreed(fleet, 2);
  });
});
