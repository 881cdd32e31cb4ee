import { readFileSync, writeFileSync } from "node:fs";

const ROOT = new URL("../../", import.meta.url);
const PAGES = ["docs/performance.md", "bench/RESULTS.md"];
const END = "<!-- end -->";

const results: string[] = [];

/** Prints a result. `writeFigures` puts it into the documentation. */
export function show(text: string): void {
  results.push(text);
  console.log(`${text}\n`);
}

/** Replaces the figures of a benchmark by the results of this run, in the page that has its marker. */
export function writeFigures(name: string): void {
  const start = `<!-- ${name} -->`;
  const path = PAGES.find((page) => readFileSync(new URL(page, ROOT), "utf8").includes(start));
  if (path === undefined) throw new Error(`neither ${PAGES.join(" nor ")} has a line ${start}`);

  const file = new URL(path, ROOT);
  const page = readFileSync(file, "utf8");
  const from = page.indexOf(start) + start.length;
  const to = page.indexOf(END, from);
  if (to < 0) throw new Error(`${path} has no line ${END} after ${start}`);

  writeFileSync(file, `${page.slice(0, from)}\n\n${results.join("\n\n")}\n\n${page.slice(to)}`);
}
