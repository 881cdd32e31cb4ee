import type {
  DiscoveredNode,
  DiscoveryHost,
  DiscoveryStrategy,
} from "../../../src/cluster/discovery/strategy.js";
import { parseNodeAddress } from "../../../src/cluster/node-address.js";
import type { DiscoveryUnderTest } from "../contract/discovery-env.js";
import { systemParts } from "../engines/pubsub-engines.js";

/** A violation of the contract. */
export type DiscoveryFault =
  | "reports a failure as an empty list"
  | "reports after stop"
  | "waits for the first result"
  | "reports port 0"
  | "looks up once"
  | "throws on the second stop"
  | "starts once"
  | "reports malformed data as an empty list"
  | "has an invalid kind";

/** The result of the next lookups. */
export type Found = readonly string[] | Error | "malformed";

/** Parses `name@host:port`. */
export function discoveredNode(text: string): DiscoveredNode {
  const parsed = parseNodeAddress(text);
  if (parsed === undefined) throw new Error(`invalid address ${text}`);
  const { host, port, name } = parsed;
  return { address: { host, port }, name };
}

const periodMs = 10;

/** A strategy whose results are set by the test. */
export class FakeDiscovery implements DiscoveryStrategy {
  readonly kind: string;
  readonly #fault: DiscoveryFault | undefined;
  found: Found = [];
  host: DiscoveryHost | undefined;
  #starts = 0;
  #cancel = () => {};

  constructor(fault?: DiscoveryFault) {
    this.#fault = fault;
    this.kind = fault === "has an invalid kind" ? "Fake-1" : "fake";
  }

  async start(host: DiscoveryHost): Promise<void> {
    this.#starts += 1;
    if (this.#fault === "starts once" && this.#starts > 1) return;
    if (this.#fault === "waits for the first result" && this.found instanceof Error)
      await new Promise(() => {});
    this.host = host;
    this.#lookUp(host);
    if (this.#fault !== "looks up once") this.#cancel = host.clock.every(periodMs, () => this.#lookUp(host));
  }

  async stop(): Promise<void> {
    if (this.#fault === "throws on the second stop" && this.#starts > 0 && this.host === undefined) {
      throw new Error("already stopped");
    }
    if (this.#fault !== "reports after stop") this.#cancel();
    this.host = undefined;
  }

  stats() {
    return { starts: this.#starts };
  }

  #lookUp(host: DiscoveryHost): void {
    if (this.found === "malformed") {
      if (this.#fault === "reports malformed data as an empty list") host.update([]);
      else host.failed("malformed");
    } else if (this.found instanceof Error) {
      if (this.#fault === "reports a failure as an empty list") host.update([]);
      else host.failed(this.found.message);
    } else {
      const nodes = this.found.map((text) => discoveredNode(text));
      if (this.#fault !== "reports port 0") host.update(nodes);
      else host.update(nodes.map(({ address }) => ({ address: { ...address, port: 0 } })));
    }
  }
}

/** A {@link FakeDiscovery} for the contract. */
export function fakeDiscoveryUnderTest(fault?: DiscoveryFault): DiscoveryUnderTest {
  return {
    ...systemParts,
    kind: "fake",
    missing: {},
    createFixture: async () => {
      const strategy = new FakeDiscovery(fault);
      const set = (found: Found) => async () => {
        strategy.found = found;
      };
      return {
        strategy,
        addresses: ["10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000"],
        setNodes: (addresses) => set(addresses)(),
        fail: set(new Error("lookup failed")),
        sendMalformed: set("malformed"),
        dispose: async () => {
          strategy.host = undefined;
          await Promise.resolve();
        },
      };
    },
  };
}
