/** A store remembers its cluster as a list of ids, each a hash of one of the cluster's secrets. See decision 24. */

export interface ClaimIds {
  /** Of the secret that the node runs with. Undefined: it claims nothing, as when it has no secret that outlasts it. */
  readonly own: string | undefined;
  /** Of all secrets that the node has, such as the one before a change. */
  readonly known: readonly string[];
  /** Under `simurgh dev`, a secret proves little, because it may come from a copy of production's variables. */
  readonly isDev?: boolean;
}

/** Added once a node in production has joined a claim. No node knows this id, so it admits nobody. */
export const HAS_PRODUCTION = "f".repeat(16);

/** A claim without that mark. */
export function membersOf(claim: readonly string[]): readonly string[] {
  return claim.filter((id) => id !== HAS_PRODUCTION);
}

/** Anyone may use a store that has no claim. */
export function knowsClaim(claim: readonly string[], { known }: ClaimIds): boolean {
  return claim.length === 0 || claim.some((id) => known.includes(id));
}

export function isMember(claim: readonly string[], ids: ClaimIds): boolean {
  return knowsClaim(claim, ids) && !(ids.isDev && claim.includes(HAS_PRODUCTION));
}

/**
 * The claim that a member leaves when it starts, the newest secret last. It drops earlier secrets that it no longer accepts, which ends a
 * change. It keeps later ones, because an old node may restart during a deploy.
 */
export function claimAtStart(
  claim: readonly string[],
  { own, known }: ClaimIds,
  isProduction: boolean,
): readonly string[] {
  if (own === undefined) return claim;

  const withOwn = [...new Set([...membersOf(claim), own])];
  const members = withOwn.filter((id, index) => known.includes(id) || index > withOwn.indexOf(own));
  return isProduction || claim.includes(HAS_PRODUCTION) ? [...members, HAS_PRODUCTION] : members;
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
