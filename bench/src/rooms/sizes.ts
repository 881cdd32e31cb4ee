/** How the CPU time of an action grows with the size of the state, and with the number of nodes. */

import { show } from "../figures.js";
import { figure, median, medianRatio, table } from "../stats.js";
import { withServers } from "./actions/server.js";
import { simurghServer } from "./actions/simurgh-server.js";
import { type BenchStore, type StoreName, withStore } from "./actions/stores.js";
import { takeTurns } from "./actions/turns.js";
import { BOARD, BOARD_BY_ID, MANY_ROOMS, type Workload } from "./actions/workloads.js";

/** The others are compared with the first. */
const BOARDS: readonly Workload[] = [
  { ...BOARD, title: "a list of 20", items: 20 },
  { ...BOARD, title: "a list of 2,000" },
  { ...BOARD_BY_ID, title: "an object of 2,000 by id" },
];

const BOARDS_BY_ID: readonly Workload[] = [
  { ...BOARD_BY_ID, kind: "points", title: "2,000 small cards by id" },
  { ...BOARD_BY_ID, kind: "points", title: "20,000 small cards by id", items: 20_000 },
];

/** The CPU time of an action in each round, in seconds. */
interface Costs {
  readonly title: string;
  readonly onOne: readonly number[];
  readonly onThree: readonly number[];
}

export async function benchSizes(storeName: StoreName): Promise<void> {
  requireShared(storeName);

  const rows = await withStore(storeName, async (store) => {
    const boards = await measureCosts(BOARDS, store);
    const manyRooms = await measureCosts([MANY_ROOMS], store);

    return [...boards.map((costs) => rowOf(costs, boards[0])), ...manyRooms.map((costs) => rowOf(costs))];
  });
  showCosts(storeName, "a list of 20", rows);
}

/** Whether an action on one card costs more in a larger object. */
export async function benchKeys(storeName: StoreName): Promise<void> {
  requireShared(storeName);

  const rows = await withStore(storeName, async (store) => {
    const found: string[][] = [];

    for (const clientsPerRoom of [1, 10]) {
      const clients = clientsPerRoom === 1 ? "one client" : `${clientsPerRoom} clients`;
      const workloads = BOARDS_BY_ID.map((board) => ({
        ...board,
        clientsPerRoom,
        title: `${board.title}, ${clients}`,
      }));
      const boards = await measureCosts(workloads, store);
      found.push(...boards.map((costs) => rowOf(costs, boards[0])));
    }
    return found;
  });
  showCosts(storeName, "2,000", rows);
}

function requireShared(storeName: StoreName): void {
  if (storeName === "memory")
    throw new Error("three nodes cannot share the memory store: choose another one");
}

function showCosts(storeName: StoreName, smallest: string, rows: string[][]): void {
  const titles = [
    "one node",
    `ratio to ${smallest}`,
    "three nodes",
    `ratio to ${smallest}`,
    "three nodes to one",
  ];
  show(table([`CPU µs an action, store: ${storeName}`, ...titles], rows));
}

/** The cost of an action on a board by id, divided by that on a list. One node, with the file store. */
export function measureByIdToList(): Promise<number> {
  return withStore("files", (store) => {
    const server = simurghServer("simurgh", store, 1);

    return withServers([server], async () => {
      const [byId = [], list = []] = await takeTurns(
        [BOARD_BY_ID, BOARD].map((workload) => ({ server, workload })),
      );
      return medianRatio(byId, list);
    });
  });
}

function measureCosts(workloads: readonly Workload[], store: BenchStore): Promise<Costs[]> {
  const servers = [simurghServer("simurgh", store, 1), simurghServer("simurgh", store, 3)];
  const entrants = workloads.flatMap((workload) => servers.map((server) => ({ server, workload })));

  return withServers(servers, async () => {
    const costsS = await takeTurns(entrants);

    return workloads.map(({ title }, index) => {
      const [onOne = [], onThree = []] = costsS.slice(index * servers.length);
      return { title, onOne, onThree };
    });
  });
}

function rowOf({ title, onOne, onThree }: Costs, smallest?: Costs): string[] {
  const microseconds = (costsS: readonly number[]) => figure(median(costsS) * 1e6);
  const ratio = (costsS: readonly number[], baseS: readonly number[] | undefined) =>
    baseS === undefined ? "" : `x${figure(medianRatio(costsS, baseS))}`;

  return [
    title,
    microseconds(onOne),
    ratio(onOne, smallest?.onOne),
    microseconds(onThree),
    ratio(onThree, smallest?.onThree),
    ratio(onThree, onOne),
  ];
}
