/** Measures in turns, so that a ratio compares the same conditions of the machine. */

import { Crowd } from "./crowd.js";
import type { Server } from "./server.js";
import type { Workload } from "./workloads.js";

const TURN_MS = 1_000;

interface Entrant {
  readonly server: Server;
  readonly workload: Workload;
}

/** For each entrant, the CPU time of an action in each round, in seconds. Throws if a store lacks an accepted action, or has one more. */
export async function takeTurns(entrants: readonly Entrant[]): Promise<number[][]> {
  const crowds = entrants.map(({ server, workload }) => new Crowd(server, workload));
  const costsS = new Map<Crowd, number[]>(crowds.map((crowd) => [crowd, []]));
  const rounds = Math.max(...entrants.map(({ workload }) => workload.rounds));

  try {
    for (const crowd of crowds) {
      await crowd.join();
      await crowd.act(crowd.workload.warmUpMs);
    }

    for (let round = 0; round < rounds; round++) {
      for (const [crowd, costs] of costsS) costs.push(await measureTurn(crowd));
    }
  } finally {
    for (const crowd of crowds) crowd.close();
  }

  const servers = new Set(entrants.map(({ server }) => server));
  await Promise.all([...servers].map((server) => server.restart()));
  for (const crowd of crowds) await crowd.requireCounted();

  return [...costsS.values()];
}

async function measureTurn(crowd: Crowd): Promise<number> {
  const beforeS = await crowd.server.cpuS();
  const acceptedBefore = crowd.accepted;

  await crowd.act(TURN_MS);

  return ((await crowd.server.cpuS()) - beforeS) / (crowd.accepted - acceptedBefore);
}
