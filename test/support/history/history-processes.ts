import { onTestFinished } from "vitest";
import { fixture, startProgram } from "../program.js";

/** A node of `history-node.mjs` in a process of its own. */
export interface HistoryProcess {
  readonly port: number;
  signal(signal: NodeJS.Signals): void;
}

/** Resolves when `listen` has resolved on the node. The process ends with the test. */
export async function startHistoryProcess(name: string, env: NodeJS.ProcessEnv): Promise<HistoryProcess> {
  const program = startProgram(process.execPath, [fixture("history-node.mjs")], {
    ...env,
    NAME: name,
  });
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });

  const port = Number((await program.line("listens")).split(" ")[1]);
  return { port, signal: (signal) => void program.child.kill(signal) };
}
