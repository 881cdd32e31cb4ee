import { Resolver } from "node:dns/promises";
import { isIP, isIPv4 } from "node:net";
import { refuseExtra } from "../../options/option-checks.js";
import { checkOptionsOf, readOptions } from "../../options/read-options.js";
import type { Logger } from "../../shared/logger.js";
import { machineRate, ThrottledLogger } from "../../shared/throttled-logger.js";
import { invalidDiscovery, portNumber } from "./check.js";
import { DnsRecords, type Faults, ownAddresses, type Target } from "./dns-records.js";
import type { DiscoveredNode, DiscoveryStrategy } from "./strategy.js";

/** Timing of {@link dns}, in milliseconds. */
const defaultTiming = {
  /** Time between two lookups, changed by a random amount of up to 25 %. Default: 5,000. */
  periodMs: 5_000,
  /** How long a query waits for its answer. Then the server is asked again, or the next one is asked. Default: 2,000. */
  queryTimeoutMs: 2_000,
};

/** The option `timing` of `dns`. */
export type DnsTiming = Readonly<typeof defaultTiming>;

/** Options of `dns`. */
export interface DnsOptions {
  /** The full domain name, such as `nodes.example.org` or `_mesh._tcp.example.org`. Search lists are not used. */
  readonly name: string;
  /** The mesh port of all nodes, to look up A and AAAA records. Default: SRV records, which contain the port. */
  readonly port?: number;
  /** DNS servers, as `10.0.0.53`, `10.0.0.53:5353` or `[::1]:5353`. Default: those of the system. */
  readonly servers?: readonly string[];
  readonly timing?: Partial<DnsTiming>;
}

/**
 * How long a lookup waits for its last answer before it reports the addresses that it has. By default, that allows for one lost packet,
 * and leaves a starting node the time to connect before its `aloneAfterMs` ends.
 */
const patienceMs = 3_000;

/** How often a server is asked before a query fails. */
const tries = 2;

/** After this number of lookups, a warning is logged if the last one has found no other node. */
const lookupsAlone = 6;

/**
 * Why the lookups of `name` do not lead to other nodes, if so. A single address that this machine does not have is usually that of
 * a load balancer, which connects to any node.
 */
function whyAlone(kind: string, name: string, found: ReadonlySet<string>): string | undefined {
  const own = ownAddresses();
  if ([...found].every((address) => own.has(address)))
    return `if other nodes are running, ${name} needs a record for each of them`;

  if (found.size > 1) return undefined;
  return kind === "kubernetes"
    ? "the service has one address for all pods: set clusterIP: None"
    : `if this is one address for all nodes, use a name that resolves to each node, such as tasks.${name} in Docker Swarm`;
}

function warnIfAlone(logger: Logger, kind: string, name: string, nodes: readonly DiscoveredNode[]): void {
  const found = new Set(nodes.map(({ address }) => address.host));
  const fix = whyAlone(kind, name, found);
  if (fix !== undefined) logger.warn("dns has found no other node", { name, found: [...found].join(), fix });
}

/** A node that listens on IPv4 cannot be reached in a network that has only IPv6, such as that of Fly.io. */
function warnIfOnlyIPv6(
  logger: Logger,
  name: string,
  ownHost: string,
  nodes: readonly DiscoveredNode[],
): void {
  if (!isIPv4(ownHost) || nodes.length === 0 || nodes.some(({ address }) => isIPv4(address.host))) return;

  const fix = 'listen on IPv6: --host ::, or listen: { host: "::" } for the mesh';
  logger.warn("dns has found only IPv6 addresses, but this node listens on IPv4", {
    name,
    host: ownHost,
    fix,
  });
}

/** What to do if a name does not exist, by the kind of strategy. */
const missingFixes: Readonly<Record<string, string>> = {
  dns: "use the full name: search domains and /etc/hosts have no effect",
  kubernetes: "check the service's name and port name, and set publishNotReadyAddresses: true",
};

function checkedName(name: string): string {
  const bare = name.replace(/\.$/, "");
  const isName = bare.split(".").every((label) => /^[a-zA-Z0-9_]([a-zA-Z0-9_-]{0,62})$/.test(label));
  if (isName && bare.length <= 253 && isIP(bare) === 0) return bare;
  throw invalidDiscovery(`"${name}" is not a domain name`);
}

function checkServers(servers: readonly string[] | undefined): void {
  try {
    if (servers?.length === 0) throw new Error("the list is empty");
    if (servers !== undefined) new Resolver().setServers(servers);
  } catch (cause) {
    throw invalidDiscovery(`servers: each must be an IP address with an optional port (${String(cause)})`);
  }
}

/**
 * Finds nodes by the A and AAAA records of a domain name, or by its SRV records. A name without records, or one that
 * does not exist, is an empty result. Throws `discovery_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { dns } from "simurgh/discovery";
 *
 * const pubsub = mesh({
 *   secret: process.env.SIMURGH_SECRET,
 *   listen: { host: "10.0.0.1", port: 4500 },
 *   discover: [dns({ name: "chat.internal", port: 4500 })],
 * });
 *
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function dns(options: DnsOptions): DiscoveryStrategy;
export function dns(options: DnsOptions, extra?: unknown): DiscoveryStrategy {
  refuseExtra("dns", extra, invalidDiscovery);
  checkOptionsOf("dns()", options, { name: true, port: true, servers: true, timing: true }, invalidDiscovery);

  const { name, port } = options;
  const target = { name: checkedName(name), ...(port !== undefined && { port: portNumber("port", port) }) };
  return dnsStrategy("dns", () => target, options);
}

/** A strategy that looks up `target`, which is called at each start. */
export function dnsStrategy(
  kind: string,
  target: () => Target,
  { servers, timing: given }: Pick<DnsOptions, "servers" | "timing">,
): DiscoveryStrategy {
  checkServers(servers);
  const { periodMs, queryTimeoutMs } = readOptions({ group: "timing", defaults: defaultTiming }, given, {
    error: invalidDiscovery,
  });
  const counters = { lookups: 0, queries_failed: 0, names_missing: 0 };
  let stop = () => {};

  return {
    kind,
    start: async ({ address: own, clock, random, logger, update, failed }) => {
      const log = new ThrottledLogger(logger, clock, machineRate);
      const wanted = target();
      const records = new DnsRecords(wanted, isIPv4(own.host));
      let lookups = 0;
      const stopped = new AbortController();

      const report = ({ failures, missing }: Faults, hasAddresses: boolean): void => {
        counters.queries_failed += failures.length;
        counters.names_missing += missing.length;
        for (const name of missing)
          log.warn("dns name does not exist", { name, fix: missingFixes[kind] }, `missing ${name}`);

        if (failures.length > 0 && !hasAddresses) {
          failed(failures.join("; "));
          return;
        }
        for (const reason of failures) log.warn("dns query failed", { reason });

        const nodes = records.nodes();
        lookups += 1;
        if (lookups === 1 || lookups === lookupsAlone) warnIfOnlyIPv6(logger, wanted.name, own.host, nodes);
        if (lookups === lookupsAlone && missing.length === 0) warnIfAlone(logger, kind, wanted.name, nodes);
        update(nodes);
      };

      const run = async () => {
        // A new resolver reads the current servers of the system.
        const resolver = new Resolver({ timeout: queryTimeoutMs, tries });
        if (servers !== undefined) resolver.setServers(servers);

        const lookup = { hasAddresses: false, isOverdue: false };
        const progress = (change: Partial<typeof lookup>): void => {
          Object.assign(lookup, change);
          if (lookup.hasAddresses && lookup.isOverdue && !stopped.signal.aborted) update(records.nodes());
        };
        const cancelPatience = clock.after(patienceMs, () => progress({ isOverdue: true }));
        stop = () => {
          stopped.abort();
          cancelPatience();
          resolver.cancel();
        };

        counters.lookups += 1;
        const faults = await records.lookUp(resolver, stopped.signal, () => progress({ hasAddresses: true }));
        cancelPatience();
        if (stopped.signal.aborted) return;

        // The delay is random, so that nodes that started together do not ask together.
        stop = clock.after(periodMs * (0.75 + random.fraction() / 2), () => void run());
        report(faults, lookup.hasAddresses);
      };

      void run();
    },
    stop: async () => stop(),
    stats: () => counters,
  };
}
