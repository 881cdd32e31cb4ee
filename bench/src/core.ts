import { type Contestant, contestantsOf, OWN, QUESTIONS, type Question } from "./contestants.js";
import { show } from "./figures.js";
import { measureNew, measureReplies, measureSpeed, type Pair, SIZES, withPairs } from "./pair.js";
import { figure, median, table } from "./stats.js";

const SLICES = 6;

/**
 * Measures deliveries, connects, replies and idle memory of the whole server, compared with other servers.
 */
export async function benchCore(words: readonly string[]): Promise<void> {
  const pairs = await withPairs(contestantsOf(words).filter(isAvailable), async (all) => {
    await measureSpeed(all, SLICES);
    await measureReplies(all, SLICES);
    return all;
  });
  await measureNew(pairs);
  const figures = pairs.map((pair) => row(pair, (question) => median(pair.figures(question))));
  show(`Node ${process.versions.node}. ${SIZES} Medians of ${SLICES} slices:`);
  show(table(["per CPU second of the server", ...QUESTIONS], figures));
  const own = pairs.find(({ contestant }) => contestant.name === OWN);
  if (own === undefined) return;
  const others = pairs.filter((pair) => pair !== own);
  const ratios = others.map((pair) => row(pair, (question) => own.ratioTo(pair, question)));
  show("Simurgh compared with each, medians of the ratios of neighbouring slices:");
  show(table(["", ...QUESTIONS], ratios));
}

function isAvailable({ name, missing }: Contestant): boolean {
  const what = missing?.();
  if (what !== undefined) console.log(`skipped ${name}: it needs ${what}`);
  return what === undefined;
}

function row(pair: Pair, cell: (question: Question) => number): string[] {
  return [pair.contestant.name, ...QUESTIONS.map((question) => figure(cell(question)))];
}
