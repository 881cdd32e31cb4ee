import { afterEach, describe, expect, test } from "vitest";
import { freePort } from "../../support/http.js";
import { fixture, type Program, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

describe("the workers of node:cluster", () => {
  let program: Program | undefined;
  afterEach(async () => {
    program?.child.kill("SIGTERM");
    await program?.ended;
  });
  const start = async (...args: string[]) => {
    program = startProgram(process.execPath, [fixture("workers-app.mjs"), String(await freePort()), ...args]);
    return program;
  };
  const warning = "the workers of node:cluster are not connected";

  test("log once with the fix that they are not connected", async () => {
    const running = await start("local");
    await until(() => running.stderr.split(" listening ").length > 2, "both workers listen");
    expect(running.stderr.split(warning)).toHaveLength(2);
    expect(running.stderr).toContain("discover: [gossip()]");
  });

  test("say why they cannot share a health port", async () => {
    const running = await start("local", String(await freePort()));
    await until(() => running.stderr.includes("endpoint_bind_failed"), "the second worker fails");
    expect(running.stderr).toContain("workers cannot share a healthPort");
  });

  test("are connected by the mesh", async () => {
    const running = await start("mesh");
    await until(() => running.stdout.split("connected").length > 2, "both workers are connected");
    expect(running.stderr).not.toContain(warning);
  });
});
