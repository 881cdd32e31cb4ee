/** Judges revocations by the answers that the holders of the tokens got from each node. */

import type { Period, Separation } from "../journal.js";
import type { Violation } from "../scene.js";
import { stallMsMin } from "../stall-watch.js";

/** No timer delays the broadcast of a revocation, so this is only the delay that is normal on a busy machine. */
export const broadcastMs = stallMsMin;

/** A node waits this long before it closes the connections of revoked tokens. */
const sweepMs = 100;

/** After a separation: the longest pause before a node reconnects, the period of the digests, and the gap between two pulls. */
export const repairMs = 2_000 + 5_000 + 500 + broadcastMs;

/** One call that revokes one token. */
export interface Revocation {
  readonly tokenId: string;
  /** The id of the node that took the call. */
  readonly nodeId: string;
  /** When the caller was told that the revocation is stored. Undefined: it was never told. */
  confirmedAtMs: number | undefined;
}

/** The process of a node. */
export interface ProbedNode {
  readonly id: string;
  readonly startedAtMs: number;
}

/** One connection with a token. */
export interface Probe {
  readonly tokenId: string;
  readonly node: ProbedNode;
  readonly sentAtMs: number;
  /** When the client sent the last heartbeat that the node answered. Undefined: the token was not admitted. */
  servedAtMs: number | undefined;
  /** The status or close code with which the node rejected the token. */
  refusal: number | undefined;
}

export interface TokenEvidence {
  readonly revocations: readonly Revocation[];
  readonly probes: readonly Probe[];
  /** In the order in which they ended. */
  readonly separations: readonly Separation[];
  readonly killAll: Period;
}

export function judgeTokens(evidence: TokenEvidence): Violation[] {
  const revocations = new Map(evidence.revocations.map((one) => [one.tokenId, one]));

  const violations = evidence.probes.flatMap((probe) => {
    const revocation = revocations.get(probe.tokenId);
    return revocation === undefined ? judgeValid(probe) : judgeRevoked(probe, revocation, evidence);
  });
  return [...violations, ...judgeCoverage(evidence)];
}

function judgeValid({ tokenId, node, sentAtMs, refusal }: Probe): Violation[] {
  if (refusal === undefined) return [];

  const text = `${tokenId} was never revoked, but got ${refusal} from ${node.id}`;
  return [{ kind: "refused", text, atMs: sentAtMs }];
}

function judgeRevoked(probe: Probe, revocation: Revocation, { separations }: TokenEvidence): Violation[] {
  const { tokenId, node, sentAtMs, servedAtMs } = probe;
  const { confirmedAtMs } = revocation;
  if (confirmedAtMs === undefined || servedAtMs === undefined) return [];

  const report = (kind: string, atMs: number): Violation[] => {
    const text = `${node.id} served ${tokenId} ${atMs - confirmedAtMs} ms after ${revocation.nodeId} had confirmed its revocation`;
    return [{ kind, text, atMs }];
  };

  const knownAtMs = mustKnowAtMs(node, revocation.nodeId, confirmedAtMs, separations);
  if (sentAtMs > knownAtMs) return report("admitted", sentAtMs);

  // The timer of the sweep can be as late as the broadcast.
  if (servedAtMs > knownAtMs + sweepMs + broadcastMs) return report("stayed open", servedAtMs);
  return [];
}

/** The time from which a node must refuse a token that the node `revokerId` has revoked. */
function mustKnowAtMs(
  node: ProbedNode,
  revokerId: string,
  confirmedAtMs: number,
  separations: readonly Separation[],
): number {
  const beganLater = node.startedAtMs > confirmedAtMs;
  if (node.id === revokerId || beganLater) return confirmedAtMs;

  let knownAtMs = confirmedAtMs + broadcastMs;
  for (const { nodeIds, fromMs, untilMs } of separations) {
    const isBetweenThem = nodeIds.includes(node.id) || nodeIds.includes(revokerId);
    if (isBetweenThem && fromMs <= knownAtMs) knownAtMs = Math.max(knownAtMs, untilMs + repairMs);
  }
  return knownAtMs;
}

/** A run proves nothing unless a revocation had to survive the end of all nodes. */
function judgeCoverage({ revocations, probes, killAll }: TokenEvidence): Violation[] {
  const vacuous = (text: string): Violation[] => [{ kind: "vacuous", text, atMs: killAll.untilMs }];

  const survivors = revocations
    .filter(({ confirmedAtMs }) => confirmedAtMs !== undefined && confirmedAtMs < killAll.fromMs)
    .map(({ tokenId }) => tokenId);
  if (survivors.length === 0) return vacuous("no revocation was confirmed before all nodes were killed");

  const later = probes.filter(({ node }) => node.startedAtMs > killAll.fromMs);
  const answered = later.filter(({ servedAtMs, refusal }) => (servedAtMs ?? refusal) !== undefined);
  if (!answered.some(({ tokenId }) => survivors.includes(tokenId)))
    return vacuous("no token that was revoked before all nodes were killed got an answer afterwards");

  if (later.every(({ servedAtMs }) => servedAtMs === undefined))
    return vacuous("no token was admitted after all nodes were killed");
  return [];
}
