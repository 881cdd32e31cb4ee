import { describe, expect, it } from "vitest";
import { DueTimes } from "../../src/adapters/shared/due-times.js";
import { DueSearch } from "../../src/rooms/jobs/due-search.js";
import { FakeClock } from "../support/fake-clock.js";

/** A search whose requests take `fullSearchMs` if they begin at time 0. It has had its first rounds. */
async function startSearch(fullSearchMs: number, stuck: Readonly<Record<string, number>> = {}) {
  const clock = new FakeClock();
  clock.pass(3_600_000);

  const times = new DueTimes();
  const setDue = (room: string, agoMs: number) => times.set(room, clock.now() - agoMs);
  for (const [room, agoMs] of Object.entries(stuck)) setDue(room, agoMs);

  const rangesMs: number[] = [];
  async function due(fromMs: number, untilMs: number, limit: number) {
    rangesMs.push(untilMs - fromMs);
    clock.pass(fromMs === 0 ? fullSearchMs : 0);
    return times.between(fromMs, untilMs).slice(0, limit);
  }
  const search = new DueSearch({ due }, clock);

  async function round(mustSearchAll = false): Promise<string[]> {
    clock.pass(500);
    rangesMs.length = 0;

    search.begin(mustSearchAll);
    const listed = await search.page(0, clock.now() + 1_000, 1_000);
    search.complete(listed);
    return listed.map(({ room }) => room);
  }

  await round();
  await round();
  return { clock, round, setDue, rangesMs };
}

describe("while a search from time 0 is cheap", () => {
  it("the next round finds a room that gets a due time long ago", async () => {
    const { round, setDue } = await startSearch(0);

    setDue("imported", 600_000);
    expect(await round()).toEqual(["imported"]);
  });
});

describe("while a search from time 0 is slow", () => {
  it("rooms that stay due are listed in each round, which skips the times since", async () => {
    const { round, setDue, rangesMs } = await startSearch(100, { stuck: 600_000 });

    for (let rounds = 0; rounds < 20; rounds++) {
      expect(await round()).toEqual(["stuck"]);
      expect(Math.max(...rangesMs)).toBeLessThan(7_000);
    }

    setDue("slow commit", 4_000);
    for (let rounds = 0; rounds < 20; rounds++) expect(await round()).toEqual(["stuck", "slow commit"]);
  });

  it("an overdue room whose next work is overdue, too, is missing for one round at most", async () => {
    const { round, setDue } = await startSearch(100, { late: 600_000 });

    setDue("late", 300_000);
    await round();
    expect(await round()).toEqual(["late"]);
  });

  it.each([20, 100, 1_000])("by %i ms, such searches take a 500th of the time", async (fullSearchMs) => {
    const { clock, round, rangesMs } = await startSearch(fullSearchMs);
    const untilMs = clock.monotonic() + 2_000_000;

    let fullSearches = 0;
    while (clock.monotonic() < untilMs) {
      await round();
      if (Math.max(...rangesMs) > 3_600_000) fullSearches++;
    }
    expect((fullSearches * fullSearchMs) / 2_000_000).toBeCloseTo(1 / 500, 3);
  });

  it("a room that gets a due time long ago is found by the next of them", async () => {
    const { clock, round, setDue } = await startSearch(100);

    setDue("imported", 600_000);
    clock.pass(50_000);
    expect(await round()).toEqual(["imported"]);
  });

  it("such a room is found at once on demand", async () => {
    const { round, setDue } = await startSearch(100);

    setDue("restored", 600_000);
    expect(await round(true)).toEqual(["restored"]);
  });
});
