import type { ChannelLease } from "./channel-lease.js";
import type { UntypedClient } from "./untyped.js";

/** The leases of one client. */
export interface Leases {
  readonly active: Set<ChannelLease>;
  /** Those whose components are about to subscribe. */
  readonly coming: Set<ChannelLease>;
  /** The coming ones that no child has asked for their params yet. */
  readonly unasked: Set<ChannelLease>;
}

const byClient = new WeakMap<UntypedClient, Leases>();

export function leasesOf(client: UntypedClient): Leases {
  const leases = byClient.get(client) ?? { active: new Set(), coming: new Set(), unasked: new Set() };
  byClient.set(client, leases);
  return leases;
}
