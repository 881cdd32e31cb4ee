import { textHash } from "../shared/text-hash.js";

/** A node that has the code for a room. */
export interface Candidate {
  readonly node: string;
  /** The version of the state that its code writes. */
  readonly stateVersion: number;
  /** False while the node drains, or after it has failed to answer. */
  readonly isAvailable: boolean;
}

/**
 * Orders the nodes that could write a room. The first one is its owner. Nodes may disagree about the owner: this costs conflicts in the
 * store, and nothing else.
 *
 * The oldest code comes first, so that a state is migrated only when no node is left that could not read it afterwards. Among equals, a
 * rendezvous hash spreads the rooms, and moves few of them when a node comes or goes.
 */
export function rankNodes(room: string, candidates: readonly Candidate[]): string[] {
  if (candidates.length === 1) return candidates.map(({ node }) => node);

  const scored = candidates.map(({ node, stateVersion, isAvailable }) => ({
    node,
    stateVersion,
    isAvailable,
    score: textHash(`${node} ${room}`),
  }));

  scored.sort(
    (a, b) =>
      Number(b.isAvailable) - Number(a.isAvailable) || a.stateVersion - b.stateVersion || a.score - b.score,
  );
  return scored.map(({ node }) => node);
}
