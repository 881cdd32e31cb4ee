import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { rounds } from "../../support/rounds.js";
import { seeds } from "../../support/seed.js";
import { simulateClient } from "../client/simulate.js";

/** `CLIENT_SEEDS=20000` searches longer. */
const seedCount = Number(process.env.CLIENT_SEEDS ?? rounds(200));

describe("the client, with a server that delays, refuses, fails and dies", () => {
  // The client reports the outages.
  beforeEach(() => {
    for (const level of ["warn", "error"] as const) vi.spyOn(console, level).mockImplementation(() => {});
  });
  afterEach(() => void vi.restoreAllMocks());

  it("joins every topic in time or says why not, settles each push once, and delivers each kept event once and in order", async () => {
    const total = { pushes: 0, answered: 0, received: 0 };
    for (const seed of seeds(seedCount)) {
      const { violations, ...counts } = await simulateClient(seed);
      expect(violations, `seed ${seed}`).toEqual([]);
      total.pushes += counts.pushes;
      total.answered += counts.answered;
      total.received += counts.received;
    }
    expect(total.answered).toBeGreaterThan(total.pushes / 2);
    expect(total.received).toBeGreaterThan(total.pushes);
  });
});
