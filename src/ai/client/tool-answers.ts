/** Compares the tool calls of the page's answer with those of the room's latest message, which is called `stored`. */

import {
  endsWithResults,
  hasResult,
  isDecided,
  type Message,
  needsDecision,
  needsOutput,
  type Part,
  stepOf,
  type ToolOutput,
} from "../chat-state.js";

/** Whether the page has a decision or an output for a call that still waits in the room. */
export function hasNewAnswers(answer: Message, stored: Message | undefined): boolean {
  if (answer.id !== stored?.id) return false;

  const decidedCalls = answer.parts.filter(isDecided).flatMap((part) => sameCall(part, answer, stored) ?? []);
  return decidedCalls.some(needsDecision) || newOutputs(answer, stored).length > 0;
}

/** Whether a slow tool has replaced an output in the page, after the room had got another tab's. */
export function hasLateOutput(answer: Message | undefined, stored: Message | undefined): boolean {
  if (answer === undefined || answer.id !== stored?.id) return false;

  return answer.parts.filter(hasResult).some((part) => {
    const call = sameCall(part, answer, stored);
    if (call === undefined || call === part || !hasResult(call)) return false;

    return JSON.stringify([part.output, part.errorText]) !== JSON.stringify([call.output, call.errorText]);
  });
}

/** Whether a finished answer has to go through a stream, because only that makes the SDK call `onToolCall` and `sendAutomaticallyWhen`. */
export function needsReplay(
  stored: Message,
  shown: Message | undefined,
  streamed: Message | undefined,
): boolean {
  const hasUnknownCall = stored.parts.filter(needsOutput).some((part) => {
    const known = streamed?.id === stored.id ? sameCall(part, stored, streamed) : undefined;
    return known === undefined || known.state === "input-streaming";
  });

  // If two tabs answer one call each, neither has had all the results.
  const wasWaiting = shown?.id === stored.id && shown.parts.some(needsOutput);
  return hasUnknownCall || (wasWaiting && endsWithResults(stored.parts));
}

/** The outputs that the room lacks. Before the first join, the page doesn't know what the room has, and sends all outputs. */
export function newOutputs(answer: Message, stored: Message | undefined): ToolOutput[] {
  const isNew = (part: Part): boolean => {
    const call = stored && sameCall(part, answer, stored);
    return stored === undefined || (call !== undefined && !hasResult(call));
  };

  return answer.parts
    .filter((part) => hasResult(part) && part.state !== "output-denied" && isNew(part))
    .map((part) => {
      const { toolCallId, state, output, errorText } = part;
      return { toolCallId, step: stepOf(answer.parts, part), state, output, errorText };
    });
}

/** The version of a call of `answer` that `other` has. */
function sameCall(part: Part, answer: Message, other: Message): Part | undefined {
  const step = stepOf(answer.parts, part);
  return other.parts.find(
    (call) => call.toolCallId === part.toolCallId && stepOf(other.parts, call) === step,
  );
}
