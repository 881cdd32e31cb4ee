import { readdirSync } from "node:fs";

/** Whether the tests run with all their rounds, seeds and variants. `npm run test:release` sets the variable. */
export const isThorough = process.env.SIMURGH_THOROUGH === "1";

/** Whether the folders of `npm test` also run their slow tests. `npm run test:all` sets the variable. */
export const runsSlowTests = isThorough || process.env.SIMURGH_SLOW === "1";

/**
 * The parts of the test suite. Each is a project of Vitest.
 *
 * @typedef {object} Layer
 * @property {string} name
 * @property {readonly string[]} [folders] under `test/`. Default: the one with its name
 * @property {number} testTimeoutMs the time limit of one test
 * @property {number} [workers] for tests that start the built package in other processes: how many files run at once. No other folder
 * runs meanwhile. The folders without it run the sources inside the process of the test, and share their workers
 */

/** These have the names of the folders of `src`. */
const featureFolders = readdirSync(new URL("../../src", import.meta.url), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/**
 * What `npm test` runs. These folders need only Node, and no root. With their slow tests, they get the time limit of
 * the slow tests.
 *
 * @type {readonly Layer[]}
 */
export const basicLayers = [
  {
    name: "features",
    folders: [...featureFolders, "contracts", "examples", "judges", "simulator", "tidy"],
    testTimeoutMs: runsSlowTests ? 60_000 : 20_000,
  },
  { name: "processes", testTimeoutMs: 60_000, workers: 1 },
];

/**
 * What `npm run test:all` adds. These folders need other programs or Linux, or take long. Their tests mostly wait, for
 * timers and for other processes, so several files can run at once on two cores.
 *
 * @type {readonly Layer[]}
 */
export const addedLayers = [
  { name: "slow", folders: [], testTimeoutMs: 60_000 },
  { name: "servers", testTimeoutMs: 60_000, workers: 6 },
  { name: "load", testTimeoutMs: 60_000, workers: 3 },
  { name: "hosts", testTimeoutMs: 60_000, workers: 2 },
  { name: "checker", testTimeoutMs: 120_000, workers: 1 },
  { name: "browser", testTimeoutMs: 60_000, workers: 3 },
];

/** These start first. Vitest otherwise goes by the size of a file, and the other workers would wait for them at the end. */
export const longFiles = [
  "test/browser/site.test.ts",
  "test/browser/team-chat-faults.test.ts",
  "test/hosts/cluster-guide.release.test.ts",
  "test/load/manual-apps.test.ts",
  "test/servers/ai/guides-kill.test.ts",
  "test/servers/balancers/deploy-shipped.test.ts",
  "test/servers/cli/up-hangs.test.ts",
  "test/servers/engines/engine-postgres.test.ts",
  "test/servers/postgres/outbox-readers.test.ts",
];

export const layers = [...basicLayers, ...addedLayers];

/** A file with this suffix belongs to the layer `slow`, whatever its folder: further seeds, and tests that take many seconds. */
export const SLOW_SUFFIX = ".slow.test.ts";

/** A file with this suffix stays in the layer of its folder, but runs only with all rounds and variants. */
export const RELEASE_SUFFIX = ".release.test.ts";

/** @param {readonly Layer[]} chosen */
export const foldersOf = (chosen) => chosen.flatMap(({ name, folders }) => folders ?? [name]);
