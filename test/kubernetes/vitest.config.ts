import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** For `npm run test:kubernetes`, which creates the network that these tests need. */
export default defineConfig({
  root: fileURLToPath(new URL("../..", import.meta.url)),
  test: {
    include: ["test/kubernetes/*.kubernetes.ts"],
    testTimeout: 300_000,
    hookTimeout: 300_000,
    maxWorkers: 1,
    // The tests share a cluster, which a failure can leave in any state.
    bail: 1,
    reporters: ["verbose"],
  },
});
