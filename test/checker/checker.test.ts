import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { afterAll, describe, expect, test, vi } from "vitest";
import { type Program, startProgram } from "../support/program.js";
import { lastRelease } from "../support/releases/releases.js";
import { releaseVariants } from "../support/rounds.js";
import { requireServer } from "../support/servers.js";

const programs = [
  requireServer("nats-server"),
  requireServer("redis-server"),
  requireServer("pg_ctlcluster"),
];

// A run mostly waits for its faults to end.
vi.setConfig({ maxConcurrency: 3 });

const checkers: Program[] = [];
afterAll(() => {
  for (const { child } of checkers) child.kill();
});

/** Runs `npm run check` without the installation before it. */
async function check(line: string) {
  const checker = startProgram(process.execPath, [
    "--import",
    "tsx",
    "test/checker/main.ts",
    ...line.split(" "),
  ]);
  checkers.push(checker);

  const { code } = await checker.ended;
  return { code, output: checker.stdout + checker.stderr };
}

/** A run that fails keeps its logs, and says where. */
function removeLogs(output: string): void {
  const [, logs] = /logs: (.*\.simurgh\/checker\/run-.*seed-1)$/m.exec(output) ?? [];
  if (logs === undefined) throw new Error(`the checker names no logs:\n${output}`);

  rmSync(dirname(logs), { recursive: true });
}

describe.skipIf(programs.some(({ missing }) => missing)).concurrent("the checker", () => {
  test("finds no broken promise on the mesh and NATS when a node is killed and clients are cut off", async () => {
    const line = "--seeds 1,3 --workload chat --nodes 3 --faults slow-start,cut-clients";
    const { code, output } = await check(line);

    expect(output).toContain("2 of 2 seeds held");
    expect(output).toContain("with mesh and store nats;");
    expect(output).toContain("with nats and store postgres;");
    expect(code).toBe(0);
  });

  test.each(["--engine mesh --store files", ...releaseVariants("--engine redis")])(
    "finds no loss and no warning with %s when all nodes are killed",
    async (place) => {
      const { output } = await check(`--seeds 1 ${place} --workload chat --nodes 2 --faults kill-all`);

      expect(output).toContain("1 of 1 seeds held");
    },
  );

  test("finds no broken promise of rooms when a node and the store are killed, and a clock jumps", async () => {
    const line =
      "--seeds 1 --engine mesh --workload rooms --store redis --nodes 3 --faults kill,restart-store,jump-clock";
    const { output } = await check(line);

    expect(output).toContain("1 of 1 seeds held");
  });

  test.each([
    ["rooms", "postgres", "current"],
    ...releaseVariants(["rooms", "files", lastRelease], ["chat", "redis", "current"]),
  ] as const)(
    "finds pushes in order after a long outage: %s on %s, client %s",
    async (workload, store, client) => {
      const line = `--seeds 1 --engine mesh --workload ${workload} --store ${store} --client ${client} --faults store-outage`;
      const { output } = await check(line);

      expect(output).toContain("1 of 1 seeds held");
    },
  );

  test.each([
    ["rooms", "postgres"],
    ...releaseVariants(["chat", "mesh"], ["members", "redis"], ["documents", "postgres"], ["tokens", "nats"]),
  ] as const)(
    "finds no loss in a deploy from the last release and back: %s on %s",
    async (workload, engine) => {
      const { output } = await check(
        `--seeds 1 --engine ${engine} --workload ${workload} --from ${lastRelease}`,
      );

      expect(output).toContain("1 of 1 seeds held");
    },
  );

  test("finds that rooms which end and begin again do not mix", async () => {
    const line = "--seeds 1 --engine mesh --workload lives --store redis --nodes 2 --faults cut-clients";
    const { output } = await check(line);

    expect(output).toContain("1 of 1 seeds held");
  });

  test("finds that members enter and leave in turn and in time when a node is killed", async () => {
    const line = "--seeds 1 --engine mesh --workload members --store redis --nodes 2 --faults kill";
    const { output } = await check(line);

    expect(output).toContain("1 of 1 seeds held");
  });

  test("finds no loss and no warning on PostgreSQL alone when it restarts cleanly", async () => {
    const line = "--seeds 1 --engine postgres --workload outbox --nodes 2 --faults restart-broker";
    const { output } = await check(line);

    expect(output).toContain("1 of 1 seeds held");
  });

  test("finds no broken promise of rooms on PostgreSQL alone when it fails over", async () => {
    const line = "--seeds 1 --engine postgres --workload rooms --nodes 2 --faults failover";
    const { output } = await check(line);

    expect(output).toContain("with postgres and store postgres; failover;");
    expect(output).toContain("1 of 1 seeds held");
  });

  const documents = "--seeds 1 --engine postgres --workload documents --nodes 3";

  test("finds no lost or doubled text in documents when a node freezes during its saves", async () => {
    const { output } = await check(`${documents} --faults freeze-saver`);

    expect(output).toContain("1 of 1 seeds held");
  });

  test("fails with documents if a provider loses its last edit", async () => {
    const { code, output } = await check(`${documents} --faults none --no-last-edit`);

    expect(output).toMatch(/! lost at close .* a new tab has ""/);
    expect(code).toBe(1);
    removeLogs(output);
  });

  const tokens = "--seeds 1 --engine mesh --workload tokens --store redis --nodes 2 --faults kill-all";

  test("finds that revoked tokens stay revoked when all nodes are killed", async () => {
    const { output } = await check(tokens);

    expect(output).toContain("1 of 1 seeds held");
  });

  test("fails with tokens if revocations end with the nodes", async () => {
    const { code, output } = await check(`${tokens} --no-stored-revocations`);

    expect(output).toContain("! admitted");
    expect(code).toBe(1);
    removeLogs(output);
  });

  test("fails with rooms in a split if the store does not check the version", async () => {
    const line =
      "--seeds 1 --engine mesh --workload rooms --store files --nodes 2 --faults split --no-version-check";
    const { code, output } = await check(line);

    // Such a store can also leave a room that answers nobody, and the judge then gets no list of its changes.
    expect(output).toMatch(/! (lost|contradictory) |! stuck .* answers no client/);
    expect(code).toBe(1);
    removeLogs(output);
  });

  test("fails if the outbox swaps events, and says how to repeat the run", async () => {
    const line = "--seeds 1 --engine mesh --workload outbox --faults none --nodes 2 --no-outbox-order";
    const { code, output } = await check(line);

    expect(output).toMatch(/misordered .* of the same transaction/);
    expect(output).toContain(`repeat: npm run check -- ${line}`);
    expect(code).toBe(1);
    removeLogs(output);
  });
});
