import type { DiscoveredNode, DiscoveryStrategy } from "../../../src/cluster/discovery/strategy.js";
import { formatHostPort } from "../../../src/cluster/node-address.js";
import type { Clock } from "../../../src/shared/clock.js";
import type { Logger } from "../../../src/shared/logger.js";
import type { Random } from "../../../src/shared/random.js";
import { check, pause, waitUntil } from "./contract-case.js";

/** changes: the nodes can change. failures: a lookup can fail. malformed: the data of a lookup can be malformed. */
export type DiscoveryCapability = "changes" | "failures" | "malformed";

/** A discovery strategy to test. */
export interface DiscoveryUnderTest {
  readonly kind: string;
  /** Capabilities that the strategy does not have, with the reason. */
  readonly missing: Partial<Record<DiscoveryCapability, string>>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  createFixture(): Promise<DiscoveryFixture>;
}

/** A strategy and control over what it finds. It should look up nodes at least every 50 ms. */
export interface DiscoveryFixture {
  readonly strategy: DiscoveryStrategy;
  /** At least three addresses (`host:port`) that the strategy can find. */
  readonly addresses: readonly string[];
  /** Later lookups succeed and find these nodes. */
  setNodes(addresses: readonly string[]): Promise<void>;
  /** Later lookups fail. */
  fail(): Promise<void>;
  /** Later lookups return malformed data. */
  sendMalformed(): Promise<void>;
  dispose(): Promise<void>;
}

/** The environment of one case. */
export interface DiscoveryEnv extends DiscoveryFixture {
  /** Everything that the strategy reported: the addresses it found, sorted, or the reason of a failure. */
  readonly reports: readonly (readonly string[] | string)[];
  start(): Promise<void>;
  until(condition: () => boolean, what: string): Promise<void>;
  /** Waits until the last report contains exactly these addresses. */
  untilFound(addresses: readonly string[]): Promise<void>;
  /** Throws if the strategy has reported an empty list. */
  checkNeverEmpty(): void;
  /** Waits long enough for several lookups. */
  waitForLookups(): Promise<void>;
}

const timeoutMs = 10_000;
const lookupsMs = 300;
const own = { host: "127.0.0.1", port: 7 };

/** Creates the environment of one case. */
export async function createDiscoveryEnv(under: DiscoveryUnderTest): Promise<DiscoveryEnv> {
  const { clock, random, logger } = under;
  const fixture = await under.createFixture();
  const reports: (readonly string[] | string)[] = [];
  let invalid: string | undefined;
  const update = (nodes: readonly DiscoveredNode[]) => {
    const keys = new Set(nodes.map(({ address }) => formatHostPort(address)));
    keys.delete(formatHostPort(own));
    reports.push([...keys].toSorted());
    invalid ??= nodes
      .filter(({ address: { host, port } }) => host === "" || !(port >= 1 && port <= 65_535))
      .map(({ address }) => formatHostPort(address))[0];
  };
  const until = (condition: () => boolean, what: string) =>
    waitUntil(
      clock,
      timeoutMs,
      () => {
        check(invalid === undefined, `the strategy reported the invalid address ${invalid}`);
        return condition();
      },
      () => `${what}; the last report is ${JSON.stringify(reports.at(-1))}`,
    );
  return {
    ...fixture,
    reports,
    start: () =>
      fixture.strategy.start({
        nodeName: "me@contract",
        address: own,
        secrets: ["the secret of the contract"],
        clock,
        random,
        logger,
        update,
        failed: (reason) => void reports.push(reason),
      }),
    until,
    untilFound: (addresses) => {
      const expected = JSON.stringify(addresses.toSorted());
      return until(() => JSON.stringify(reports.at(-1)) === expected, `the strategy finds ${expected}`);
    },
    checkNeverEmpty: () =>
      check(!reports.some((report) => report.length === 0), "the strategy reported an empty list"),
    waitForLookups: () => pause(clock, lookupsMs),
    dispose: async () => {
      await fixture.strategy.stop();
      await fixture.dispose();
    },
  };
}
