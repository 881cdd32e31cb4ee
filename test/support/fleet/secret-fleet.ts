import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { ask } from "../http.js";
import { runSimurgh } from "../program.js";
import { startFleet } from "./fleet.js";

export const OLD = "the secret that has leaked";
export const NEW = "the secret that replaces it";

/** The variables of each step in "Change the secret", for the mesh. */
export const meshSteps = [
  { SIMURGH_SECRET: OLD, SIMURGH_ACCEPTED_SECRETS: NEW },
  { SIMURGH_SECRET: NEW, SIMURGH_ACCEPTED_SECRETS: OLD },
  { SIMURGH_SECRET: NEW, SIMURGH_ACCEPTED_SECRETS: "" },
] as const;

/** A folder that is deleted after the test. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-secret-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs `secret-app.mjs` under `simurgh up` until the test ends. */
export async function startSecretFleet(args: readonly string[], env: NodeJS.ProcessEnv) {
  const withFolder = { SIMURGH_STORE_FOLDER: testFolder(), ...env };
  const fleet = await startFleet(
    ["--balancer", "embedded", ...args],
    "secret-app.mjs",
    undefined,
    withFolder,
  );
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready ");

  const run = (command: readonly string[], given?: NodeJS.ProcessEnv) =>
    runSimurgh([...command, "--port", String(fleet.port)], given);
  const tryDeploy = (given: NodeJS.ProcessEnv, ...more: readonly string[]) =>
    run(["deploy", ...more, "--settle", "0", "--drain-timeout", "1"], given);

  return {
    ...fleet,
    run,
    tryDeploy,
    log: () => fleet.up.stdout + fleet.up.stderr,

    /** Resolves with the output of a deploy that has succeeded. */
    async deploy(given: NodeJS.ProcessEnv): Promise<string> {
      const { code, stdout, stderr } = await tryDeploy(given);
      expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
      return stdout;
    },

    /** Resolves with the message of a deploy that was refused, and has left all nodes as they were. */
    async refusal(given: NodeJS.ProcessEnv): Promise<string> {
      const pids = async () => (await fleet.nodes()).map(({ pid }) => pid);
      const before = await pids();

      const { code, stdout, stderr } = await tryDeploy(given);
      expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
      expect(await pids()).toEqual(before);
      for (const secret of [OLD, NEW]) expect(stderr + fleet.up.stderr).not.toContain(secret);
      return stderr;
    },

    /** The `SIMURGH_SECRET` of each node. */
    async secrets(): Promise<string[]> {
      const nodes = await fleet.nodes();
      return Promise.all(nodes.map(async ({ port }) => (await ask(port ?? 0)).body));
    },
  };
}
