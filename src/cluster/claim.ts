/** A store remembers its cluster as a list of ids, each a hash of one of the cluster's secrets. See decision 24. */

export interface ClaimIds {
  /** Of the secret that the node runs with. Undefined: it has none that outlasts it, so it claims nothing. */
  readonly own: string | undefined;
  /** Of all secrets that the node has, such as the one before a change. */
  readonly known: readonly string[];
}

/** Anyone may use a store that has no claim. */
export function isMember(claim: readonly string[], { known }: ClaimIds): boolean {
  return claim.length === 0 || claim.some((id) => known.includes(id));
}

/** The claim that a member leaves when it starts. It drops the secrets that it no longer accepts, which ends a change of the secret. */
export function claimAtStart(claim: readonly string[], { own, known }: ClaimIds): readonly string[] {
  return own === undefined ? claim : [...new Set([...claim.filter((id) => known.includes(id)), own])];
}

/** What a node that isn't a member is told. `what` is the store or the outbox, and `separate` how to get one's own. */
export function notMemberMessage(what: string, separate: string, releaseCommand: string): string {
  return [
    `${what} belongs to a cluster with another secret, so this node leaves it alone.`,
    `For another environment, use another database, or ${separate}.`,
    "If you have changed SIMURGH_SECRET, put the old one in SIMURGH_ACCEPTED_SECRETS.",
    `If that is lost, or this database is a copy, hand it over with: ${releaseCommand}`,
  ].join(" ");
}
