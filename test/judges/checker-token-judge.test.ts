import { describe, expect, it } from "vitest";
import type { Separation } from "../checker/journal.js";
import {
  judgeTokens,
  type Probe,
  type ProbedNode,
  type TokenEvidence,
} from "../checker/workloads/token-judge.js";

const revoker: ProbedNode = { id: "revoker", startedAtMs: 0 };
const running: ProbedNode = { id: "running", startedAtMs: 0 };
const later: ProbedNode = { id: "later", startedAtMs: 10_001 };
const restarted: ProbedNode = { id: "restarted", startedAtMs: 50_100 };

function served(node: ProbedNode, sentAtMs: number, servedAtMs = sentAtMs, tokenId = "revoked"): Probe {
  return { tokenId, node, sentAtMs, servedAtMs, refusal: undefined };
}

function turnedAway(tokenId: string, refusal: number | undefined): Probe {
  return { tokenId, node: restarted, sentAtMs: 51_000, servedAtMs: undefined, refusal };
}

function apart(nodeId: string, fromMs = 9_000, untilMs = 15_000): Separation {
  return { nodeIds: [nodeId], fromMs, untilMs };
}

const validAfterRestart = served(restarted, 51_000, 51_000, "valid");

const goodRun: TokenEvidence = {
  revocations: [
    { tokenId: "revoked", nodeId: "revoker", confirmedAtMs: 10_000 },
    { tokenId: "unconfirmed", nodeId: "revoker", confirmedAtMs: undefined },
  ],
  probes: [turnedAway("revoked", 401), validAfterRestart],
  separations: [],
  killAll: { fromMs: 50_000, untilMs: 52_000 },
};

function violationsOf(change: Partial<TokenEvidence>): string[] {
  return judgeTokens({ ...goodRun, ...change }).map(({ kind }) => kind);
}

describe("the checker's judge of tokens", () => {
  it.each<[what: string, probe: Probe, separations?: Separation[]]>([
    ["a token is admitted before the confirmation", served(revoker, 9_999)],
    ["the broadcast is under way", served(running, 10_300)],
    ["the sweep is still to come", served(running, 9_000, 10_700)],
    ["the node was separated", served(running, 22_800), [apart("running")]],
    ["the revoker was separated", served(running, 22_800), [apart("revoker")]],
    [
      "a second separation follows",
      served(running, 30_000),
      [apart("running"), apart("running", 20_000, 25_000)],
    ],
    ["an unconfirmed revocation is lost", served(restarted, 51_000, 51_000, "unconfirmed")],
    ["an unconfirmed revocation holds", turnedAway("unconfirmed", 401)],
    ["a valid token gets no answer", turnedAway("valid", undefined)],
  ])("finds nothing if %s", (_what, probe, separations = []) => {
    expect(violationsOf({ probes: [...goodRun.probes, probe], separations })).toEqual([]);
  });

  it.each<[kind: string, what: string, probe: Probe, separations?: Separation[]]>([
    ["admitted", "after all nodes were killed", served(restarted, 50_200)],
    ["admitted", "by a node that began later", served(later, 10_002)],
    ["admitted", "by a separated node that began later", served(later, 10_002), [apart("later")]],
    ["admitted", "by the revoker", served(revoker, 10_001), [apart("revoker")]],
    ["admitted", "after the broadcast", served(running, 10_301)],
    ["admitted", "while a third node is separated", served(running, 10_301), [apart("third")]],
    ["admitted", "in a later separation", served(running, 12_000), [apart("running", 11_000)]],
    ["admitted", "long after a separation", served(running, 22_801), [apart("running")]],
    ["stayed open", "after the sweep", served(running, 9_000, 10_701)],
    ["stayed open", "long after a separation", served(running, 9_000, 23_201), [apart("running")]],
    ["refused", "with 401", turnedAway("valid", 401)],
    ["refused", "with 4403", turnedAway("valid", 4403)],
  ])("finds: %s %s", (kind, _what, probe, separations = []) => {
    expect(violationsOf({ probes: [...goodRun.probes, probe], separations })).toEqual([kind]);
  });

  it.each<[what: string, change: Partial<TokenEvidence>]>([
    ["nothing was confirmed before all nodes were killed", { killAll: { fromMs: 9_000, untilMs: 52_000 } }],
    ["no revoked token was tried afterwards", { probes: [validAfterRestart] }],
    ["no revoked token got an answer", { probes: [turnedAway("revoked", undefined), validAfterRestart] }],
    ["no token was admitted afterwards", { probes: [turnedAway("revoked", 401)] }],
  ])("finds the run vacuous if %s", (_what, change) => {
    expect(violationsOf(change)).toEqual(["vacuous"]);
  });
});
