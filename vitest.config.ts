import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import {
  foldersOf,
  isThorough,
  type Layer,
  layers,
  longFiles,
  RELEASE_SUFFIX,
  SLOW_SUFFIX,
} from "./scripts/lib/layers.mjs";

const root = fileURLToPath(new URL(".", import.meta.url));
const { exports: entries } = JSON.parse(readFileSync(`${root}package.json`, "utf8"));

// The shell may have settings for production. React then has no `act`, and nodes would use another engine or store.
process.env.NODE_ENV = "test";
const nodeSettings =
  /^SIMURGH_(ACCEPTED_SECRETS|API_KEYS|BALANCER|DASHBOARD_TOKEN|ENGINE|IDLE_PERIOD|MEMORY_MB|PREFIX|REDIS_VERIFY|SECRET|STORE)/;
for (const name of Object.keys(process.env)) if (nodeSettings.test(name)) delete process.env[name];

/** Tests run on the sources: each public entry stands for the source file that its build comes from. */
const alias = Object.entries<string | { default: string }>(entries).flatMap(([entry, target]) => {
  if (typeof target === "string") return [];
  const source = target.default.replace("./dist/", `${root}src/`).replace(/\.js$/, ".ts");
  return [{ find: new RegExp(`^${entry.replace(".", "simurgh")}$`), replacement: source }];
});

// `npm run test:versions` replaces packages by other versions.
const replaced: Record<string, string> = JSON.parse(process.env.SIMURGH_TEST_PACKAGES ?? "{}");
for (const [name, replacement] of Object.entries(replaced))
  alias.push({ find: new RegExp(`^${name}$`), replacement });

/** A worker waits for half of its time, so a small machine can serve two on each core. More would starve the tests that use real timers. */
const cores = availableParallelism();
const sharedWorkers = cores <= 4 ? Math.min(2 * cores, 4) : cores - 1;

/** Tests are short and create a lot of garbage, and the workers already use all cores. These flags save about a fifth of the CPU time. */
const v8Flags = [
  "--min-semi-space-size=32",
  "--max-semi-space-size=64",
  "--single-threaded-gc",
  "--no-turbo-inlining",
];

/** Vitest runs the projects of one group together, with one pool of workers, and the groups one after the other. */
function schedulingOf({ workers }: Layer, index: number) {
  if (workers === undefined)
    return { maxWorkers: sharedWorkers, execArgv: v8Flags, sequence: { groupOrder: 0 } };
  return {
    maxWorkers: workers,
    sequence: { groupOrder: index + 1 },
    globalSetup: "test/support/build-first.ts",
  };
}

class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification) => longFiles.some((path) => moduleId.endsWith(path));
    const sorted = await super.sort(files);

    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

function filesOf(layer: Layer) {
  const slowFiles = `test/**/*${SLOW_SUFFIX}`;
  if (layer.name === "slow") return { include: [slowFiles] };

  return {
    include: foldersOf([layer]).map((folder) => `test/${folder}/**/*.test.ts`),
    exclude: isThorough ? [slowFiles] : [slowFiles, `test/**/*${RELEASE_SUFFIX}`],
  };
}

export default defineConfig({
  resolve: { alias },
  test: {
    // Later runs reuse the compiled sources.
    experimental: { fsModuleCache: true },
    sequence: { sequencer: LongFilesFirst },
    coverage: {
      include: ["src/**/*.ts"],
      // These run only in other processes or in a browser, where Vitest does not measure.
      exclude: ["src/dashboard/web", "src/transports/bun"],
      reporter: [["text", { skipFull: true }], "html", "json"],
      reportOnFailure: true,
    },
    projects: layers.map((layer, index) => ({
      resolve: { alias },
      test: {
        name: layer.name,
        ...filesOf(layer),
        testTimeout: layer.testTimeoutMs,
        hookTimeout: layer.testTimeoutMs,
        // Node loads the bundles of the last release as they are. Vitest would take seconds to transform them.
        server: { deps: { external: [/\/\.simurgh\/releases\//, /\/release-clients\//] } },
        setupFiles: "test/support/seed-properties.ts",
        // Tests leave nothing behind, so files may share a process: loading everything anew for each is half the work.
        isolate: false,
        ...schedulingOf(layer, index),
      },
    })),
  },
});
