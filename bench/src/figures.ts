import { readFileSync, writeFileSync } from "node:fs";

const RESULTS = new URL("../RESULTS.md", import.meta.url);
const END = "<!-- end -->";

const results: string[] = [];

/** Prints a result. `writeFigures` puts it into the documentation. */
export function show(text: string): void {
  results.push(text);
  console.log(`${text}\n`);
}

/** Replaces the figures of a benchmark by the results of this run. */
export function writeFigures(name: string): void {
  const start = `<!-- ${name} -->`;
  const page = readFileSync(RESULTS, "utf8");
  if (!page.includes(start)) throw new Error(`bench/RESULTS.md has no line ${start}`);

  const from = page.indexOf(start) + start.length;
  const to = page.indexOf(END, from);
  if (to < 0) throw new Error(`bench/RESULTS.md has no line ${END} after ${start}`);

  writeFileSync(RESULTS, `${page.slice(0, from)}\n\n${results.join("\n\n")}\n\n${page.slice(to)}`);
}
