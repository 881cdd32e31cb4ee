/** Tool calls that wait for a page: for the user's decision, or for the output of a tool that runs in the browser. */

import { error, type Reply } from "../shared/result.js";
import {
  isDecided,
  isOwnCall,
  needsDecision,
  needsOutput,
  type Part,
  stepOf,
  toolNameOf,
} from "./chat-state.js";
import type { Settings } from "./options.js";
import { fieldsOf } from "./page-input.js";

/** Whether a call needs an output that a browser may give. A tool that also needs an approval must have got it. */
export function waitsForBrowser(part: Part, { browserTools }: Settings): boolean {
  const isApproved = isOwnCall(part) && isDecided(part) && part.approval?.approved === true;
  return (needsOutput(part) || isApproved) && browserTools.includes(toolNameOf(part));
}

/** Whether the model cannot go on before a page has answered this call. */
export function waitsForPage(part: Part, settings: Settings): boolean {
  return needsDecision(part) || waitsForBrowser(part, settings);
}

/** Stores the decisions on calls that have none yet, and returns whether there were any. */
export function storeDecisions(parts: readonly Part[], approvals: readonly unknown[]): boolean {
  let hasStored = false;

  for (const call of parts.filter(needsDecision)) {
    const { approval } = call;
    const { approved, reason } = fieldsOf(approvals.find((given) => fieldsOf(given).id === approval?.id));
    if (approval === undefined || typeof approved !== "boolean") continue;

    call.state = "approval-responded";
    approval.approved = approved;
    if (typeof reason === "string") approval.reason = reason;
    hasStored = true;
  }
  return hasStored;
}

/** Stores the outputs of calls that wait for a browser, and returns whether there were any. It ignores all others. */
export function storeOutputs(
  parts: readonly Part[],
  outputs: readonly unknown[],
  settings: Settings,
): boolean {
  let hasStored = false;

  for (const call of parts.filter((part) => waitsForBrowser(part, settings))) {
    const given = outputOf(call, parts, outputs);
    if (given === undefined) continue;

    const { state, output, errorText } = fieldsOf(given);
    if (state === "output-error") {
      call.state = "output-error";
      call.errorText = typeof errorText === "string" ? errorText : "The tool failed.";
    } else {
      call.state = "output-available";
      if (output !== undefined) call.output = output;
    }
    hasStored = true;
  }
  return hasStored;
}

/** The refusal of an output for a call that no browser may answer. Without it, the page would never learn why nothing happens. */
export function refuseClosedTool(
  parts: readonly Part[],
  outputs: readonly unknown[],
  settings: Settings,
): Reply | undefined {
  const closed = parts.filter((part) => needsOutput(part) && !waitsForBrowser(part, settings));
  const call = closed.find((part) => outputOf(part, parts, outputs) !== undefined);
  if (call === undefined) return undefined;

  const fix = "add it to browserTools in withAnswers";
  return error({ reason: `addToolOutput is not supported for the tool ${toolNameOf(call)}: ${fix}` });
}

function outputOf(call: Part, parts: readonly Part[], outputs: readonly unknown[]): unknown {
  const step = stepOf(parts, call);
  return outputs.map(fieldsOf).find((given) => given.toolCallId === call.toolCallId && given.step === step);
}
