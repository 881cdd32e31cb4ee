/** A store remembers its cluster as a list of ids, each a hash of one of the cluster's secrets. See decision 24. */

export interface ClaimIds {
  /** Of the secret that the node runs with. Undefined: it claims nothing, as when it has no secret that outlasts it. */
  readonly own: string | undefined;
  /** Of all secrets that the node has, such as the one before a change. */
  readonly known: readonly string[];
  /** Under `simurgh dev`, a secret proves little, because it may come from a copy of production's variables. */
  readonly isDev?: boolean;
}

/** Anyone may use a store that has no claim. */
export function isMember(claim: readonly string[], { known }: ClaimIds): boolean {
  return claim.length === 0 || claim.some((id) => known.includes(id));
}

/**
 * The claim that a member leaves when it starts, the newest secret last. It drops earlier secrets that it no longer accepts, which ends a
 * change. It keeps later ones, because an old node may restart during a deploy.
 */
export function claimAtStart(claim: readonly string[], { own, known }: ClaimIds): readonly string[] {
  if (own === undefined) return claim;

  const withOwn = [...new Set([...claim, own])];
  return withOwn.filter((id, index) => known.includes(id) || index > withOwn.indexOf(own));
}

/** What a node that isn't a member is told. `what` is the store or the outbox, and `separate` how to get one's own. */
export function notMemberMessage(what: string, separate: string, releaseCommand: string): string {
  return [
    `${what} belongs to a cluster with another secret, so this node leaves it alone.`,
    `For another environment, use another database, or ${separate}.`,
    "A node or worker of that cluster needs its SIMURGH_SECRET, or its secretKeyBase if it has none.",
    "If you have changed the secret, put the old one in SIMURGH_ACCEPTED_SECRETS.",
    `If that is lost, or this database is a copy, hand it over with: ${releaseCommand}`,
  ].join(" ");
}
