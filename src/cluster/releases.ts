/** Nodes of two successive releases work in one cluster. A node logs any peer that is further away. */

import type { Logger } from "../shared/logger.js";

/** Counts the releases: every 0.7.x is 7. It keeps counting after 1.0. Unlike the version in package.json, it also exists in a bundle. */
export const RELEASE = 7;

/** `release` is undefined for 0.6 and older, which don't send it. */
export function logIfSkipped(logger: Logger, peer: string, release: number | undefined): void {
  if (release === undefined || Math.abs(release - RELEASE) <= 1) return;

  logger.error("peer is more than one release away, so messages and changes of rooms can be lost", {
    peer,
    peerRelease: release,
    release: RELEASE,
    fix: "upgrade one release at a time, or stop the old nodes before you start the new ones",
  });
}

/** For a peer of 0.3.0 or older. The mesh refuses such a node, but a broker lets it in. */
export function logOutdatedPeer(logger: Logger, peer: string): void {
  logger.error("peer runs Simurgh 0.3 or older, so messages and changes of rooms can be lost", {
    peer,
    fix: "upgrade all nodes to 0.4 first, one release at a time, or stop the old nodes before you start the new ones",
  });
}
