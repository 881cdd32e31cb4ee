import { isRunning } from "./is-running.js";
import { onStopSignals } from "./stop-signals.js";

const pollMs = 250;

/**
 * Stops this process, as after SIGTERM, when the npm or npx that started it was killed. npm passes signals only to the shell in
 * between, which does not pass them on.
 */
export function endWithNpm(): void {
  if (process.env.npm_lifecycle_event === undefined) return;

  const parent = process.ppid;
  const timer = setInterval(() => {
    // An orphan gets another parent, except on Windows.
    if (process.ppid === parent && isRunning(parent)) return;

    clearInterval(timer);
    // A real signal would end the process at once on Windows.
    process.emit("SIGTERM", "SIGTERM");
  }, pollMs);
  timer.unref();

  // If npm and this process get the same signal, the end of npm is not a second one.
  onStopSignals(() => clearInterval(timer));
}
