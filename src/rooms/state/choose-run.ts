/**
 * Decides which inherited names are hidden from a callback. Hiding `constructor` changes what libraries compute, so a run with a hidden
 * name needs a reason to count. Otherwise the plain run counts, even if it has thrown. Decision 29 has the rule.
 */

import { INHERITED_NAMES } from "./inherited-names.js";

/** What the rule needs to know about one run of a callback. */
export interface RunFacts {
  /** `type error`: it has thrown a `TypeError`. `nothing`: it has returned, with the same state and without effects. */
  readonly outcome: "changes" | "nothing" | "type error" | "other error";
  /** The inherited names that it has added as keys. */
  readonly addedNames: readonly string[];
}

/** `namesInCall`: the inherited names that occur in the text of the call. `runHiding` runs the callback, each time on the same state. */
export function chooseRun<Run extends RunFacts>(
  namesInCall: readonly string[],
  runHiding: (names: readonly string[]) => Run,
): Run {
  // Nearly all calls end here.
  const first = namesInCall.length === 0 ? runHiding([]) : undefined;
  if (first !== undefined && first.outcome !== "type error" && first.addedNames.length === 0) return first;

  return chooseAmongTrials(namesInCall, onceForEachSet(runHiding, first));
}

function chooseAmongTrials<Run extends RunFacts>(
  namesInCall: readonly string[],
  hiding: (names: readonly string[]) => Run,
): Run {
  /** The run that hides only the names which some trials have added as keys, if it adds one too. */
  const confirm = (trials: readonly Run[]): Run | undefined => {
    const names = INHERITED_NAMES.filter((name) => trials.some((trial) => trial.addedNames.includes(name)));
    if (names.length === 0) return undefined;

    const run = hiding(names);
    return run.addedNames.some((name) => names.includes(name)) ? run : undefined;
  };

  // With plain objects, `players[name] ??= …` does nothing for an inherited name, and leaves no trace. Only a trial shows that it adds a key.
  const trials = trialsOf(namesInCall, hiding);
  const withKeys = confirm(trials);
  if (withKeys !== undefined) return withKeys;

  const plain = hiding([]);
  const hasFailed = plain.outcome === "type error";

  // The plain run has found an inherited value where the trial has found nothing, as in `if (!prices[item]) return`.
  const isMisled = hasFailed || plain.addedNames.some((name) => namesInCall.includes(name));
  const harmless = isMisled ? trials.find(({ outcome }) => outcome === "nothing") : undefined;
  if (harmless !== undefined) return harmless;

  // The name may have come from the state, and not with the call.
  return confirm([hasFailed ? hiding(INHERITED_NAMES) : plain]) ?? plain;
}

/** One run for all names, so that a text with many of them costs no more. If that throws, the callback may need one of the methods. */
function trialsOf<Run extends RunFacts>(
  names: readonly string[],
  hiding: (names: readonly string[]) => Run,
): Run[] {
  if (names.length === 0) return [];

  const together = hiding(names);
  const hasThrown = together.outcome === "type error" || together.outcome === "other error";
  return hasThrown ? names.map((name) => hiding([name])) : [together];
}

/** The names MUST be in the order of `INHERITED_NAMES`. `plain` is the run without names, if it has happened already. */
function onceForEachSet<Run>(
  runHiding: (names: readonly string[]) => Run,
  plain: Run | undefined,
): typeof runHiding {
  const runs = new Map([["", plain]]);

  return (names) => {
    const key = names.join();
    const run = runs.get(key) ?? runHiding(names);
    runs.set(key, run);
    return run;
  };
}
