import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { TestProject } from "vitest/node";

const script = fileURLToPath(new URL("../../scripts/prepare.mjs", import.meta.url));

/** Vitest calls this before tests that start the built package, so that they never run an outdated build. */
export default function setup(project: TestProject): void {
  // `npm test` has installed only what the demo needs.
  const scope = project.name === "processes" ? "--demo" : "--all";
  const buildIfOutdated = () =>
    void execFileSync(process.execPath, [script, "--build-only", scope], { stdio: "inherit" });

  buildIfOutdated();
  project.onTestsRerun(buildIfOutdated);
}
