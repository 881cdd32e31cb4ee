import { describe, expect, it } from "vitest";
import { HistoryWorld } from "../history/history-world.js";
import { nothing, type Spoil } from "../history/spoil.js";

/** Runs seeds until one has a violation. */
async function firstViolation(spoil: Spoil, count: number): Promise<string | undefined> {
  for (let seed = 1; seed <= count; seed++) {
    const { violation } = await new HistoryWorld({ seed, spoil }).run();
    if (violation !== undefined) return violation;
  }
  return undefined;
}

let pushes = 0;

const faults: readonly (readonly [name: string, spoil: Partial<Spoil>])[] = [
  ["changes the id of a repeated push", { id: (id) => `${id}/${++pushes}` }],
  ["answers a push before the database has it", { waitsForStore: false }],
  ["answers a client that is ahead without asking the database", { waitsForResume: false }],
  ["relies on the notices of other nodes", { polls: false }],
  ["does not report missed messages to clients", { tellsMissed: false }],
  ["goes on after a loss as if nothing had happened", { marksLosses: false }],
];

describe("the simulator detects a history that", () => {
  it.each(faults)("%s", async (_, spoil) => {
    expect(await firstViolation({ ...nothing, ...spoil }, 300)).toBeDefined();
  });
});
