import { onTestFinished } from "vitest";
import type { DiscoveryHost, DiscoveryStrategy } from "../../../src/cluster/discovery/strategy.js";
import { formatHostPort } from "../../../src/cluster/node-address.js";
import { MemoryLogger } from "../channels/node.js";
import { systemParts } from "../engines/pubsub-engines.js";
import { until } from "../wait.js";

/** Starts a strategy and records its reports. It is stopped after the test. */
export async function startStrategy(strategy: DiscoveryStrategy, host: Partial<DiscoveryHost> = {}) {
  const logger = new MemoryLogger();
  /** The reported addresses. */
  const updates: string[][] = [];
  const failures: string[] = [];
  let reports = 0;
  onTestFinished(() => strategy.stop());
  await strategy.start({
    ...systemParts,
    logger,
    nodeName: "me@test",
    address: { host: "127.0.0.1", port: 7 },
    secrets: [],
    update: (nodes) => {
      updates.push([...new Set(nodes.map(({ address }) => formatHostPort(address)))].toSorted());
      reports += 1;
    },
    failed: (reason) => {
      failures.push(reason);
      reports += 1;
    },
    ...host,
  });
  return {
    strategy,
    logger,
    updates,
    failures,
    stat: (name: string) => strategy.stats()[name] ?? Number.NaN,
    untilFinds: (...wanted: string[]) =>
      until(
        () => JSON.stringify(updates.at(-1)) === JSON.stringify(wanted.toSorted()),
        `the strategy finds ${wanted.join()}`,
      ),
    /** Waits for further reports. */
    untilReports: (times: number) => {
      const before = reports;
      return until(() => reports >= before + times, `the strategy reports ${times} times`);
    },
  };
}
