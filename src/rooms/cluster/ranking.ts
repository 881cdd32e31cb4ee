import { textHash } from "../../shared/text-hash.js";

/** A node that meets the requirements of a room. */
export interface Candidate {
  readonly node: string;
  /** The version of the state that its code writes. */
  readonly stateVersion: number;
  /** Whether it drains or stops. */
  readonly isLeaving: boolean;
  /** Whether it has failed to answer, or is still starting. */
  readonly isSuspect: boolean;
  /** Whether it runs a task of the room, or is the successor for one. */
  hasTask(): boolean;
}

/**
 * Orders the nodes that could write a room. The first one is its owner. Nodes may disagree about the owner: this costs conflicts in the
 * store, and nothing else.
 *
 * A migration cannot be undone, so newer code is left out while a node with older code stays, however silent that is. Among equals, a
 * rendezvous hash spreads the rooms, and moves few of them when a node comes or goes.
 */
export function rankNodes(room: string, candidates: readonly Candidate[]): string[] {
  // A migration would abort the task of a node with older code. A node with newer code must be able to commit for its own task.
  const staying = candidates.filter((one) => !one.isLeaving || one.hasTask());
  const oldestVersion = Math.min(...staying.map(({ stateVersion }) => stateVersion));
  const allowed = candidates.filter((one) => one.stateVersion <= oldestVersion || one.hasTask());

  const scored = allowed.map(({ node, stateVersion, isLeaving, isSuspect }) => ({
    node,
    stateVersion,
    isAvailable: !isLeaving && !isSuspect,
    score: textHash(`${node} ${room}`),
  }));

  scored.sort(
    (a, b) =>
      Number(b.isAvailable) - Number(a.isAvailable) || a.stateVersion - b.stateVersion || a.score - b.score,
  );
  return scored.map(({ node }) => node);
}
