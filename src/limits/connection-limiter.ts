import { BlockList } from "node:net";
import type { NodeLimits } from "../options/node-limits.js";
import { invalid, requireList } from "../options/option-checks.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { addRange, addressKey, clientAddress } from "./client-address.js";
import type { LimitReports } from "./limit-reports.js";

const TOO_MANY: HttpAnswer = { status: 429, headers: { "retry-after": "30" } };

/** Parses the option `trustedProxies`. Throws `endpoint_config_invalid`. */
export function compileProxies(ranges: readonly string[] | undefined): BlockList | undefined {
  if (ranges === undefined) return undefined;

  const proxies = new BlockList();
  for (const text of requireList("trustedProxies", ranges)) {
    if (typeof text !== "string" || !addRange(proxies, text))
      throw invalid(`trustedProxies: ${JSON.stringify(text)} is not an IP address or range`);
  }
  return proxies;
}

/** What a handshake tells about the address of its client. */
export interface ClientRequest {
  readonly peer: { readonly address: string };
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** What a connection counts for. */
export interface ConnectionPermit {
  readonly user: string | undefined;
  readonly address: string | undefined;
}

/** Shared, to save memory. */
const NOT_COUNTED: ConnectionPermit = { user: undefined, address: undefined };

/**
 * Limits the connections of each user and of each address on this node. Without `proxies` addresses are not counted, because all
 * clients may share the address of a load balancer.
 */
export function limitConnections(limits: NodeLimits, reports: LimitReports, proxies: BlockList | undefined) {
  const { socketsPerUserMax, socketsPerAddressMax } = limits;
  const users = new Map<string, number>();
  const addresses = new Map<string, number>();

  /** Returns the key of the client's address, or undefined if addresses are not counted. */
  const addressOf = (handshake: ClientRequest): string | undefined => {
    if (proxies === undefined) return undefined;

    const header = handshake.headers["x-forwarded-for"];
    const forwardedFor = typeof header === "object" ? header[0] : header;
    const address = clientAddress(handshake.peer.address, forwardedFor, proxies);
    return address && addressKey(address);
  };

  return {
    addressOf,
    refuseAddress(handshake: ClientRequest): HttpAnswer | undefined {
      const address = addressOf(handshake);
      if (isBelow(addresses, address, socketsPerAddressMax)) return undefined;
      reports.exceeded("socketsPerAddressMax", { address });
      return TOO_MANY;
    },
    refuseUser(user: string | undefined): HttpAnswer | undefined {
      if (isBelow(users, user, socketsPerUserMax)) return undefined;
      reports.exceeded("socketsPerUserMax", { user });
      return TOO_MANY;
    },
    /** Counts a new connection. Returns undefined if a limit was reached since the handshake was accepted. */
    acquire(user: string | undefined, address: string | undefined): ConnectionPermit | undefined {
      if (!isBelow(users, user, socketsPerUserMax)) return undefined;
      if (!isBelow(addresses, address, socketsPerAddressMax)) return undefined;
      if (user === undefined && address === undefined) return NOT_COUNTED;

      add(users, user, 1);
      add(addresses, address, 1);
      return { user, address };
    },
    release({ user, address }: ConnectionPermit): void {
      add(users, user, -1);
      add(addresses, address, -1);
    },
  };
}

function isBelow(counts: ReadonlyMap<string, number>, key: string | undefined, max: number): boolean {
  return key === undefined || (counts.get(key) ?? 0) < max;
}

function add(counts: Map<string, number>, key: string | undefined, change: 1 | -1): void {
  if (key === undefined) return;

  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
