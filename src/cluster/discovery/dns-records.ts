import type { SrvRecord } from "node:dns";
import type { Resolver } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import type { DiscoveredNode } from "./strategy.js";

/** Queries of one family that run at once. The answers to several hundred queries are lost. */
const queriesAtOnce = 16;

/** Without a port, the name has SRV records. */
export interface Target {
  readonly name: string;
  readonly port?: number;
}

type Host = Pick<SrvRecord, "name" | "port">;

/** The addresses of this machine. None if it does not tell, as with `RestrictAddressFamilies` of systemd. */
export function ownAddresses(): ReadonlySet<string> {
  try {
    const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return new Set(interfaces.map(({ address }) => address));
  } catch {
    return new Set();
  }
}

/** What went wrong in a lookup. */
export interface Faults {
  /** For example "queryA ESERVFAIL nodes.example.org". */
  readonly failures: string[];
  /** Names that do not exist. */
  readonly missing: string[];
}

/** The latest answer to each query for a target. A query that fails, or isn't answered yet, leaves its last answer in place. */
export class DnsRecords {
  readonly #target: Target;
  readonly #listensOnIPv4: boolean;
  #hosts: readonly Host[] = [];
  /** By the name of a host. Undefined: the name does not exist. */
  readonly #addresses = {
    resolve4: new Map<string, readonly string[] | undefined>(),
    resolve6: new Map<string, readonly string[] | undefined>(),
  };

  /** `listensOnIPv4`: this node does, so the others do too. Their IPv6 addresses are left out, because they do not answer there. */
  constructor(target: Target, listensOnIPv4: boolean) {
    this.#target = target;
    this.#listensOnIPv4 = listensOnIPv4;
    if (target.port !== undefined) this.#hosts = [{ name: target.name, port: target.port }];
  }

  nodes(): DiscoveredNode[] {
    const own = ownAddresses();
    const isOwn = (address: string): boolean => own.has(address);

    return this.#hosts.flatMap(({ name, port }) => {
      const ipv4 = this.#addresses.resolve4.get(name) ?? [];
      const ipv6 = this.#addresses.resolve6.get(name) ?? [];

      // The target of a service is one node. Under a name for all nodes, only its own records show this node whether each has both kinds.
      const isEachInIPv4 =
        name === this.#target.name ? ipv4.some(isOwn) && ipv6.some(isOwn) : ipv4.length > 0;
      const addresses = this.#listensOnIPv4 && isEachInIPv4 ? ipv4 : [...ipv4, ...ipv6];
      return addresses.map((host) => ({ address: { host, port } }));
    });
  }

  /** Repeats all queries until `stopped` is aborted, and calls `onAddresses` after each answer that has addresses. Never rejects. */
  async lookUp(resolver: Resolver, stopped: AbortSignal, onAddresses: () => void): Promise<Faults> {
    const faults: Faults = { failures: [], missing: [] };
    const noteFailure = (error: unknown): void => {
      faults.failures.push(error instanceof Error ? error.message : String(error));
    };

    if (this.#target.port === undefined) {
      try {
        const records = await recordsOf(resolver.resolveSrv(this.#target.name));
        if (records === undefined) faults.missing.push(this.#target.name);
        this.#setHosts(records ?? []);
      } catch (error) {
        noteFailure(error);
        return faults;
      }
    }

    const names = new Set(this.#hosts.map(({ name }) => name));

    // Each family has its own queue, because some servers never answer the queries of one.
    const families = (["resolve4", "resolve6"] as const).map((family) =>
      forEachLimited(names, async (name) => {
        if (stopped.aborted) return;

        await recordsOf(resolver[family](name)).then((addresses) => {
          this.#addresses[family].set(name, addresses);
          if (addresses?.length) onAddresses();
        }, noteFailure);
      }),
    );
    await Promise.all(families);

    faults.missing.push(...[...names].filter((name) => this.#isMissing(name)));
    return faults;
  }

  #setHosts(records: readonly SrvRecord[]): void {
    // The target `.` means that the service does not exist.
    this.#hosts = records.filter(({ name, port }) => !/^\.?$/.test(name) && port > 0);

    const names = new Set(this.#hosts.map(({ name }) => name));
    for (const answers of Object.values(this.#addresses))
      for (const name of answers.keys()) if (!names.has(name)) answers.delete(name);
  }

  #isMissing(name: string): boolean {
    return Object.values(this.#addresses).every((answers) => answers.has(name) && !answers.get(name));
  }
}

/** Resolves with undefined if the name does not exist. Rejects if the query fails. */
async function recordsOf<Record>(answer: Promise<Record[]>): Promise<Record[] | undefined> {
  try {
    return await answer;
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "ENOTFOUND") return undefined;
    if (code === "ENODATA") return [];
    throw error;
  }
}

/** The workers share one iterator, so a slow query holds up only its own worker. */
async function forEachLimited(
  names: ReadonlySet<string>,
  query: (name: string) => Promise<void>,
): Promise<void> {
  const queue = names.values();
  const work = async (): Promise<void> => {
    for (const name of queue) await query(name);
  };

  await Promise.all(Array.from({ length: queriesAtOnce }, work));
}
