/** Time limits of the mesh with its default timing and without faults. */
export const meshTimeouts = {
  startWithinMs: 2_100,
  stopWithinMs: 2_100,
  /** From `publish` to the delivery. */
  deliverWithinMs: 2_000,
  /** From the end of a node to `node_down` on all others. */
  noticeWithinMs: 4_000,
  /** After this time without a fault between two nodes, earlier faults have no effect on their link. It may still be missing, or new. */
  faultEffectMs: 6_000,
  /** From the end of all faults until all nodes reach each other. */
  recoverWithinMs: 25_000,
} as const;
