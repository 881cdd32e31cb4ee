/** Each runtime treats proxies differently, for example in `console.log`. */

import { expect, onTestFinished, test } from "vitest";
import { fixture, startProgram } from "../../support/program.js";
import { isThorough } from "../../support/rounds.js";
import { requireBun } from "../../support/servers.js";

const bun = requireBun();
const LIMIT_MS = 120_000;

async function check(runtime: string, seed: number, commits: number, ...faults: string[]) {
  const args = [fixture("large-objects/check.mjs"), String(seed), String(commits), ...faults];
  const program = startProgram(runtime, args);
  onTestFinished(() => void program.child.kill("SIGKILL"));
  const { code } = await program.ended;

  const lines = program.stdout.trim().split("\n");
  expect(code, program.stderr).toBe(lines.length > 1 ? 2 : 0);
  return { differences: lines.slice(0, -1), counts: JSON.parse(lines.at(-1) ?? "") };
}

async function expectNoDifference(runtime: string, seed: number): Promise<void> {
  const { differences, counts } = await check(runtime, seed, isThorough ? 60 : 20);

  expect(differences).toEqual([]);
  expect(counts.drafts).toBeGreaterThan(0.8 * counts.actions);
}

test(
  "a large object behaves as plain JavaScript on Node",
  () => expectNoDifference(process.execPath, 1),
  LIMIT_MS,
);

test.skipIf(bun.missing)(
  "a large object behaves as plain JavaScript on Bun",
  () => expectNoDifference(bun.path, 2),
  LIMIT_MS,
);

test(
  "the check notices that a merge drops cards that have a Symbol.toStringTag",
  async () => {
    const { differences } = await check(process.execPath, 1, 0, "--tagged-cards");

    expect(differences).toContainEqual(expect.stringMatching(/^replies of plain:first .*defu/));
  },
  LIMIT_MS,
);
