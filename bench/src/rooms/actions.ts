/** Accepted actions per CPU second: this version beside a release, and beside Durable Objects. */

import { show } from "../figures.js";
import { LAST_RELEASE, releaseEntry } from "../last-release.js";
import { figure, median, medianRatio, table } from "../stats.js";
import { OTHER_VERSION } from "../versions.js";
import { type Server, withServers } from "./actions/server.js";
import { simurghServer } from "./actions/simurgh-server.js";
import { type BenchStore, type StoreName, withStore } from "./actions/stores.js";
import { takeTurns } from "./actions/turns.js";
import { findWorkerd, workerdServer } from "./actions/workerd-server.js";
import { BOARD, UNDER_WAY, type Workload } from "./actions/workloads.js";

/** The gate must be quick, and its limits leave room for code that is not warm yet. */
const GUARDED_WARM_UP_MS = 4_000;

/** Prints a row for each workload. */
export async function benchActions(workloads: readonly Workload[], storeName: StoreName): Promise<void> {
  const workerd = findWorkerd();
  if (workerd === undefined) console.log("Without workerd: set WORKERD to the folder of its npm package.\n");

  const releaseRows: string[][] = [];
  const workerdRows: string[][] = [];

  await withStore(storeName, async (store) => {
    for (const workload of workloads) {
      const servers = bothVersions(store, OTHER_VERSION?.entry ?? releaseEntry());
      if (workerd !== undefined) servers.push(workerdServer(workerd));

      const [own = [], released = [], durable] = await measureRates(workload, servers);
      const ownCells = [workload.title, figure(median(own))];
      releaseRows.push([
        ...ownCells,
        ...comparisonCells(own, released),
        aimCell(workload, medianRatio(own, released)),
      ]);
      workerdRows.push([...ownCells, ...comparisonCells(own, durable)]);
    }
  });

  const titles = [`actions per CPU second, store: ${storeName}`, "simurgh"];
  show(table([...titles, "workerd", "ratio to workerd"], workerdRows));

  // The manual does not compare versions of Simurgh, so this table is only printed.
  const other = OTHER_VERSION?.name ?? LAST_RELEASE;
  console.log(table([...titles, other, `ratio to ${other}`, "aim"], releaseRows));
}

function aimCell({ aim }: Workload, ratio: number): string {
  if (aim === undefined) return "";

  return ratio >= aim ? `x${aim}` : `x${aim}, missed`;
}

function comparisonCells(own: number[], other: number[] | undefined): string[] {
  if (other === undefined) return ["-", "-"];

  return [figure(median(other)), `x${figure(medianRatio(own, other))}`];
}

/** The two workloads that are most sensitive to the cost of an action, with the file store. A ratio above 1 is better than the release. */
export function measureGuarded(): Promise<{ workload: Workload; ratio: number }[]> {
  return withStore("files", async (store) => {
    const results = [];

    for (const workload of [BOARD, UNDER_WAY]) {
      const shortened = { ...workload, warmUpMs: GUARDED_WARM_UP_MS };
      const [own = [], released = []] = await measureRates(shortened, bothVersions(store, releaseEntry()));
      results.push({ workload, ratio: medianRatio(own, released) });
    }
    return results;
  });
}

export async function benchGuarded(): Promise<void> {
  const rows = (await measureGuarded()).map(({ workload, ratio }) => [workload.title, `x${figure(ratio)}`]);
  show(table(["actions per CPU second, store: files", `ratio to ${LAST_RELEASE}`], rows));
}

function bothVersions(store: BenchStore, otherEntry: string): Server[] {
  return [simurghServer("simurgh", store, 1), simurghServer(otherEntry, store, 1)];
}

/** For each server, the actions per CPU second of each round. */
function measureRates(workload: Workload, servers: readonly Server[]): Promise<number[][]> {
  return withServers(servers, async () => {
    const costsS = await takeTurns(servers.map((server) => ({ server, workload })));
    return costsS.map((rounds) => rounds.map((costS) => 1 / costS));
  });
}
