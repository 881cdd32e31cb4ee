import { HistoryWorld } from "./history-world.js";

/** Runs seeds for `npm run sim -- --only history`, and prints the results. Returns the number of those that failed. */
export async function runHistorySeeds(from: number, count: number, isTraced: boolean): Promise<number> {
  const totals = { failed: 0, pushes: 0, nodes: 0, missed: 0 };

  for (let seed = from; seed < from + count; seed++) {
    const result = await new HistoryWorld({ seed, ...(isTraced ? { print: console.log } : {}) }).run();
    totals.pushes += result.pushes;
    totals.nodes += result.nodes;
    totals.missed += result.missed;
    if (result.violation === undefined) continue;

    totals.failed += 1;
    console.error(`seed ${seed} of history FAILED: ${result.violation}`);
    console.error(`  reproduce: npm run sim -- --seed ${seed} --only history --trace`);
  }

  const { failed, pushes, nodes, missed } = totals;
  console.log(`${count} seeds of history, ${failed} failed`);
  console.log(`${pushes} pushes, ${nodes} nodes, ${missed} times recovered: false with a reason`);
  return failed;
}
