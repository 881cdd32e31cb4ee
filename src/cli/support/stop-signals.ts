import { DUPLICATE_SIGNAL_MS } from "../../system/standalone.js";

/** Windows sends SIGINT for Ctrl-C, SIGBREAK for Ctrl-Break, and SIGHUP when the window is closed. */
const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGQUIT", "SIGHUP", "SIGBREAK"] as const;

/** Calls `listener` for each signal that asks the process to stop, without duplicates. */
export function onStopSignals(listener: (signal: NodeJS.Signals) => void): void {
  let lastMs = Number.NEGATIVE_INFINITY;

  const onSignal = (signal: NodeJS.Signals) => {
    const nowMs = performance.now();
    if (nowMs - lastMs <= DUPLICATE_SIGNAL_MS) return;

    lastMs = nowMs;
    listener(signal);
  };
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
}

/**
 * Returns a promise for the first signal, and one for a later Ctrl-C. Only that means that nobody wants to wait: platforms can
 * repeat their SIGTERM.
 */
export function stopSignals(): readonly [Promise<NodeJS.Signals>, Promise<NodeJS.Signals>] {
  const first = new Promise<NodeJS.Signals>(onStopSignals);

  const laterCtrlC = new Promise<NodeJS.Signals>((resolve) => {
    let isFirst = true;
    onStopSignals((signal) => {
      if (!isFirst && signal === "SIGINT") resolve(signal);
      isFirst = false;
    });
  });

  return [first, laterCtrlC];
}
