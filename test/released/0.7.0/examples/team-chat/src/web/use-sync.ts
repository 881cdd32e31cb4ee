import { useEffect, useRef, useState } from "react";

const retryMs = 1_000;

/**
 * Runs `step` for as long as there is one, one at a time, and retries after a failure. Pass
 * `false` when there's nothing to do, as in `useSync(isBehind && catchUp)`.
 */
export function useSync(step: (() => Promise<void>) | false): void {
  // A new round is rendered after the last step's results, so its step is never outdated.
  const [round, setRound] = useState(0);
  const startedRound = useRef(-1);

  useEffect(() => {
    if (!step || startedRound.current === round) return;

    startedRound.current = round;
    step().then(
      () => setRound(round + 1),
      (cause) => {
        console.warn("will retry:", cause);
        setTimeout(() => setRound(round + 1), retryMs);
      },
    );
  }, [step, round]);
}
