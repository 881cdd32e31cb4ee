/** Work whose cost should hardly depend on what is beside it, compared with the last release. */

import { COMPILER_ROWS } from "./costs/compiler-rows.js";
import { NODE_ROWS } from "./costs/node-rows.js";
import type { Row, Trial } from "./costs/row.js";
import { show } from "./figures.js";
import { buildRelease, LAST_RELEASE, ROOT } from "./last-release.js";
import { figure, median, medianRatio, table } from "./stats.js";

const ROWS = [...NODE_ROWS, ...COMPILER_ROWS];

/** One version's costs, with an entry for each round. */
interface Costs {
  readonly base: number[];
  readonly grown: number[];
}

/** Arguments: names of rows, to run only these. */
export async function benchCosts(words: readonly string[]): Promise<void> {
  const names = new Set(ROWS.map(({ name }) => name));
  const unknown = words.find((word) => !names.has(word));
  if (unknown !== undefined)
    throw new Error(`unknown argument ${unknown}; available: ${[...names].join(", ")}`);

  const folders = [ROOT, buildRelease()];
  const lines: string[][] = [];

  for (const row of ROWS) {
    if (words.length > 0 && !words.includes(row.name)) continue;

    const costs = await measure(row, folders);
    lines.push([row.title, ...costs.flatMap((one) => cellsOf(one, row.unit)), `x${row.aim}`]);
  }

  show(
    table(
      ["", "ratio", "costs"],
      lines.map((line) => line.slice(0, 3)),
    ),
  );
  // The manual does not compare versions of Simurgh, so this table is only printed.
  console.log(table(["", "ratio", "costs", `${LAST_RELEASE}: ratio`, "costs", "aim"], lines));
}

/** The versions and their two cases take turns, so that a busy machine slows all of them alike. */
async function measure(row: Row, folders: readonly string[]): Promise<Costs[]> {
  const sides: { readonly trial: Trial; readonly costs: Costs }[] = [];

  try {
    for (const folder of folders)
      sides.push({ trial: await row.prepare(folder), costs: { base: [], grown: [] } });

    for (let round = -row.warmUpRounds; round < row.rounds; round++) {
      for (const { trial, costs } of sides) {
        const { base, grown } = await trial.round();
        if (round < 0) continue;

        costs.base.push(base);
        costs.grown.push(grown);
      }
    }
    return sides.map(({ costs }) => costs);
  } finally {
    for (const { trial } of sides) await trial.stop();
  }
}

function cellsOf({ base, grown }: Costs, unit: string): string[] {
  return [
    `x${figure(medianRatio(grown, base))}`,
    `${figure(median(base))} → ${figure(median(grown))} ${unit}`,
  ];
}
