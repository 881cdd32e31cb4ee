import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** For `npm run test:windows`, which installs the programs that these tests need. */
export default defineConfig({
  root: fileURLToPath(new URL("../..", import.meta.url)),
  test: {
    include: ["test/windows/*.windows.ts"],
    testTimeout: 1_800_000,
    hookTimeout: 600_000,
    maxWorkers: 1,
    // Each test needs the ones before it.
    bail: 1,
    reporters: ["verbose"],
  },
});
