import { readFileSync } from "node:fs";
import { isRunning } from "./is-running.js";
import { onStopSignals } from "./stop-signals.js";

const pollMs = 250;

/**
 * Stops this process, as after SIGTERM, when the npm or npx that started it was killed. npm passes signals only to the shell in
 * between, which does not pass them on. After `kill -9`, the shell even keeps running.
 */
export function endWithNpm(): void {
  if (process.env.npm_lifecycle_event === undefined) return;

  const parent = process.ppid;
  const npmBehindShell = npmAbove(parent);
  const timer = setInterval(() => {
    // An orphan gets another parent, except on Windows.
    const hasParent = process.ppid === parent && isRunning(parent);
    const hasLostNpm = npmBehindShell !== undefined && hasOtherParent(parent, npmBehindShell);
    if (hasParent && !hasLostNpm) return;

    clearInterval(timer);
    // A real signal would end the process at once on Windows.
    process.emit("SIGTERM", "SIGTERM");
  }, pollMs);
  timer.unref();

  // If npm and this process get the same signal, the end of npm is not a second one.
  onStopSignals(() => clearInterval(timer));
}

/** Whether npm's script runs `simurgh dev` in the foreground. Otherwise, the command may be meant to outlive the script. */
export function isNpmWaiting(): boolean {
  const script = process.env.npm_lifecycle_script ?? "";
  // For npx, the script is only the program's name, which some versions quote.
  const runsDev = /^['"]?simurgh['"]?$|\bsimurgh dev\b/.test(script);
  const hasBackgroundJob = /(?<![&>])&(?!&)/.test(script);
  return runsDev && !hasBackgroundJob;
}

/** The parent of a process, if that is npm. npx has the title `npm exec`. */
function npmAbove(pid: number): number | undefined {
  const parent = statusOf(pid)?.parent;
  return parent !== undefined && statusOf(parent)?.name.startsWith("npm ") ? parent : undefined;
}

function hasOtherParent(pid: number, expected: number): boolean {
  const status = statusOf(pid);
  return status !== undefined && status.parent !== expected;
}

/** Undefined if the system doesn't say: outside of Linux, after the process has exited, or while this one is out of file descriptors. */
function statusOf(pid: number): { readonly name: string; readonly parent: number } | undefined {
  try {
    const [, name, parent] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
    return name === undefined ? undefined : { name, parent: Number(parent) };
  } catch {
    return undefined;
  }
}
