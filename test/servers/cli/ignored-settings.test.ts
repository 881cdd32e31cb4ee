import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../support/http.js";
import { fixture, main, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

const app = fixture("overriding-app.mjs");
const SIMURGH_SECRET = "the secret of the operator";

/** Runs the program, whose code sets the options that `OVERRIDES` names. Returns the warnings about ignored settings. */
async function warningsOf(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-settings-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const program = startProgram(process.execPath, args, { PORT: String(await freePort()), ...env }, folder);

  try {
    await until(() => program.stdout.includes("the program runs"), "the program runs");
  } finally {
    program.child.kill();
    await program.ended;
  }

  const output = program.stdout + program.stderr;
  expect(output).not.toMatch(/the secret of the (operator|code)|password/);
  return output.split("\n").filter((line) => /overrides/.test(line));
}

const all = { OVERRIDES: "store pubsub secretKeyBase" };
const allWarnings = [
  expect.stringMatching(/option store .*SIMURGH_STORE.* ignored=postgres used=memory/),
  expect.stringMatching(/option pubsub .*SIMURGH_ENGINE.* ignored=mesh used=local/),
  expect.stringMatching(/overrides SIMURGH_SECRET.* used=secretKeyBase/),
];

describe.each([
  { name: "node", args: [main, "node", app] },
  { name: "up", args: [main, "up", app, "--nodes", "1", "--balancer", "embedded"] },
])("simurgh $name", ({ args }) => {
  it("warns once for each flag or variable that the code overrides", async () => {
    const env = { ...all, SIMURGH_STORE: "postgres", SIMURGH_SECRET };

    expect(await warningsOf([...args, "--engine", "mesh"], env)).toEqual(allWarnings);
  });

  it("lets the code replace its defaults", async () => {
    expect(await warningsOf(args, all)).toEqual([]);
  });

  it("does not warn if the code leaves the settings alone", async () => {
    expect(await warningsOf([...args, "--store", "files", "--engine", "mesh"], { SIMURGH_SECRET })).toEqual(
      [],
    );
  });
});

it("does not warn if the code passes on the settings of its node", async () => {
  const args = [main, "node", fixture("passing-app.mjs"), "--store", "files", "--engine", "mesh"];

  expect(await warningsOf(args, { SIMURGH_SECRET })).toEqual([]);
});

it("simurgh dev warns about a store of the operator, but not about its own", async () => {
  const args = [main, "dev", app];

  expect(await warningsOf(args, { OVERRIDES: "store", SIMURGH_STORE: "postgres" })).toEqual([allWarnings[0]]);
  expect(await warningsOf(args, all)).toEqual([]);
});

describe("a program without a command", () => {
  it("warns about the variables that it does not follow, and prints no unknown value", async () => {
    const env = {
      ...all,
      SIMURGH_STORE: "postgres",
      SIMURGH_ENGINE: "redis://:password@host",
      SIMURGH_SECRET,
    };

    expect(await warningsOf([app], env)).toEqual([
      expect.stringMatching(/option store .*SIMURGH_STORE.* ignored=postgres used=memory/),
      expect.stringMatching(/option pubsub .*SIMURGH_ENGINE.* used=local/),
      allWarnings[2],
    ]);
  });

  it("does not warn if its code agrees with the variables", async () => {
    const env = { ...all, SIMURGH_STORE: "Memory", SIMURGH_SECRET: "the secret of the code" };

    expect(await warningsOf([app], env)).toEqual([]);
  });
});
