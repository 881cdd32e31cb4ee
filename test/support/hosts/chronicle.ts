import { show } from "../report.js";
import type { HostNode, LogEvent } from "./host-node.js";

/** The log lines that are printed. */
const printed = /^(mesh|discovery|gossip) /;

interface Row {
  readonly atMs: number;
  readonly source: string;
  readonly what: string;
}

const table = (rows: readonly (readonly string[])[]): string[] => {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) =>
    row
      .map((cell, i) => (i === 0 ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0)))
      .join("  ")
      .trimEnd(),
  );
};

/** A timeline of the logs of all nodes, and a summary of the measurements of the tests. */
export class Chronicle {
  readonly #title: string;
  readonly #nodes: () => readonly HostNode[];
  readonly #figures: (readonly [what: string, figure: string])[] = [];
  readonly #lines: string[] = [];
  #actions: Row[] = [];
  #section = "";
  #beganMs = 0;

  constructor(title: string, nodes: () => readonly HostNode[]) {
    this.#title = title;
    this.#nodes = nodes;
  }

  /** Begins a new section of the timeline. Its times are relative to now. */
  chapter(title: string): void {
    this.end();
    this.#section = title;
    this.#beganMs = Date.now();
  }

  /** Adds an action of the test to the timeline, and returns its time. */
  act(what: string): number {
    const atMs = Date.now();
    this.#actions.push({ atMs, source: "test", what });
    return atMs;
  }

  /** Adds a measurement to the summary. */
  figure(what: string, figure: string): void {
    this.#figures.push([what, figure]);
  }

  /** Prints the timeline and the summary. `npm run test:all` without arguments prints only the summary. */
  publish(): void {
    this.end();
    const summary = table(this.#figures.map(([what, figure]) => ["", what, figure]));
    const text = [this.#title, ...summary].join("\n");
    const isWholeSuite = process.env.SIMURGH_REPORT !== undefined;
    show(isWholeSuite ? text : `${this.#lines.join("\n")}\n${text}`);
  }

  /** Ends the section, so that the timeline does not contain the cleanup. */
  end(): void {
    if (this.#section === "") return;
    const rows = this.#nodes().flatMap((node) =>
      node.events.filter((one) => this.#isPrinted(one)).map((one) => rowOf(node, one)),
    );
    const all = [...this.#actions, ...rows].toSorted((a, b) => a.atMs - b.atMs);
    const cells = all.map(({ atMs, source, what }) => [
      `+${((atMs - this.#beganMs) / 1000).toFixed(3)} s`,
      source,
      what,
    ]);
    this.#lines.push(`\n${this.#title}: ${this.#section}`, ...table(cells));
    this.#actions = [];
    this.#section = "";
  }

  #isPrinted({ atMs, text }: LogEvent): boolean {
    return atMs >= this.#beganMs && printed.test(text);
  }
}

const rowOf = (node: HostNode, { atMs, level, text }: LogEvent): Row => ({
  atMs,
  source: node.label,
  what: level === "INFO" ? text : `${level} ${text}`,
});
