import { chartStyle } from "../fleet/plot.js";
import type { Result } from "./measured-fleet.js";

/** The results of one workload with one load balancer. */
export interface Series {
  readonly balancer: string;
  readonly workload: string;
  /** The best goodput of all loads. */
  readonly best: number;
  /** `multiple`: the load divided by the capacity. */
  readonly results: readonly (Result & { readonly multiple: number })[];
}

const size = { width: 760, height: 320 };
const box = { left: 56, right: 744, top: 72, bottom: 240 };
const barGap = 3;
const groupGap = 24;

/** Draws the goodput under each load as a share of the best one. */
export function plotGoodput(all: readonly Series[]): string {
  const y = (share: number) => (box.bottom - share * (box.bottom - box.top)).toFixed(1);
  const grid = [0, 0.25, 0.5, 0.75, 1].map((share) => {
    const label = `<text x="${box.left - 8}" y="${y(share)}" dy="4" text-anchor="end">${share * 100} %</text>`;
    return `<path class="grid" d="M${box.left} ${y(share)}H${box.right}"/>${label}`;
  });
  const groupWidth = (box.right - box.left) / all.length;
  const groups = all.map(({ balancer, workload, results, best }, at) => {
    const left = box.left + at * groupWidth + groupGap / 2;
    const barWidth = (groupWidth - groupGap) / results.length;
    const bars = results.map(({ multiple, goodput }, n) => {
      const [x, top] = [left + n * barWidth, y(goodput / best)];
      const [middle, height] = [x + barWidth / 2, box.bottom - Number(top)];
      const bar = `<rect class="${n % 2 === 0 ? "even" : "odd"}" x="${(x + barGap / 2).toFixed(1)}" y="${top}" width="${(barWidth - barGap).toFixed(1)}" height="${height.toFixed(1)}"/>`;
      return `${bar}<text x="${middle.toFixed(1)}" y="${box.bottom + 16}" text-anchor="middle">×${multiple}</text>`;
    });
    const middle = (left + (groupWidth - groupGap) / 2).toFixed(1);
    const names = [workload, balancer].map(
      (name, n) => `<text x="${middle}" y="${box.bottom + 38 + n * 16}" text-anchor="middle">${name}</text>`,
    );
    return [...bars, ...names].join("\n");
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size.width} ${size.height}" role="img" aria-label="Goodput under half to four times the load that a fleet can carry">
<style>${chartStyle}
</style>
<text class="title" x="${box.left}" y="20">Goodput at half to four times the capacity of the fleet, as a share of the maximum</text>
${grid.join("\n")}
${groups.join("\n")}
</svg>
`;
}
