import { onTestFinished } from "vitest";
import { fixture, startProgram } from "../program.js";
import { moduleOf } from "../releases/releases.js";

/** Set it to an earlier release to see a test fail that the release did not pass. */
const release = process.env.SIMURGH_HISTORY_RELEASE ?? "this one";

/** A node of `history-node.mjs` in a process of its own. */
export interface HistoryProcess {
  readonly port: number;
  signal(signal: NodeJS.Signals): void;
}

/** Resolves when `listen` has resolved on the node. The process ends with the test. */
export async function startHistoryProcess(name: string, env: NodeJS.ProcessEnv): Promise<HistoryProcess> {
  const program = startProgram(process.execPath, [fixture("history-node.mjs")], {
    ...env,
    RELEASE: moduleOf(release),
    NAME: name,
  });
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });

  const port = Number((await program.line("listens")).split(" ")[1]);
  return { port, signal: (signal) => void program.child.kill(signal) };
}
