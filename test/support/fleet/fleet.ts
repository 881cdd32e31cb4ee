import { afterAll, afterEach } from "vitest";
import { requestFleet } from "../../../src/cli/control/client.js";
import type { NodeRow } from "../../../src/cli/control/messages.js";
import { freePort } from "../http.js";
import { descendants, fixture, isRunning, main, type Program, startProgram } from "../program.js";
import { until } from "../wait.js";

/** A fleet that `simurgh up` runs. */
export interface Fleet {
  readonly up: Program;
  readonly port: number;
  /** The rows of `simurgh nodes`, without a new process. */
  nodes(): Promise<NodeRow[]>;
  /** All its processes. */
  processes(): number[];
  /** Stops it, and kills it after 10 s. */
  end(): Promise<void>;
}

/** Starts a fleet on a free port. Does not wait until it is ready. */
export async function startFleet(
  args: readonly string[] = [],
  app = "room-app.mjs",
  port?: number,
  env?: NodeJS.ProcessEnv,
  runtime = process.execPath,
): Promise<Fleet> {
  const fleetPort = port ?? (await freePort());
  const up = startProgram(runtime, [main, "up", fixture(app), "--port", String(fleetPort), ...args], env);
  return {
    up,
    port: fleetPort,
    // The fleet runs the same code.
    nodes: async () => (await requestFleet(fleetPort, { command: "nodes" })) as NodeRow[],
    processes: () => [up.pid, ...descendants(up.pid)],
    end: async () => {
      up.child.kill("SIGTERM");
      const killTimer = setTimeout(() => up.child.kill("SIGKILL"), 10_000);
      await up.ended;
      clearTimeout(killTimer);
    },
  };
}

/**
 * Returns a function for the fleet that the tests of a suite share. It waits until all nodes are ready, and starts a new
 * fleet if a test has ended the last one or has failed. Call it within `describe`.
 */
export function useFleet(args: readonly string[], app?: string, env?: NodeJS.ProcessEnv) {
  let fleet: Fleet | undefined;
  const end = async () => {
    await fleet?.end();
    fleet = undefined;
  };
  afterEach(({ task }) => (task.result?.state === "fail" ? end() : undefined));
  afterAll(end);
  const hasEnded = ({ up }: Fleet) => up.child.exitCode !== null || up.child.signalCode !== null;
  return async (port?: number): Promise<Fleet> => {
    if (fleet === undefined || hasEnded(fleet)) {
      fleet = await startFleet(args, app, port, env);
      await fleet.up.line("ready ");
    }
    const { nodes } = fleet;
    await until(async () => (await nodes()).every(({ ready }) => ready), "all nodes are ready");
    return fleet;
  };
}

/** Waits until all these processes have exited. */
export async function untilGone(pids: readonly number[]): Promise<void> {
  await until(() => pids.every((pid) => !isRunning(pid)), `the processes ${pids.join(", ")} have exited`);
}
