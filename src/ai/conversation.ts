/** Changes of a stored conversation. Each leaves messages that a model accepts: providers refuse a tool call without a result. */

import type { Room } from "../rooms/room-types.js";
import { type ChatState, isDecided, isText, isToolCall, type Message, type Part } from "./chat-state.js";

/** The room of a chat, in an action or an update. */
export type ChatRoom = Room<ChatState<Message>, object>;

/** The name of the task that asks the model. */
export const answerTask = "chat_answer";

/** The size of a value as JSON. */
export function bytesOf(value: unknown): number {
  return new TextEncoder().encode(JSON.stringify(value)).length;
}

/** Ends the latest answer early, and aborts its task. The text so far stays. */
export function interrupt(room: ChatRoom, status: "stopped" | "failed" | "full"): void {
  room.state.answer = status;
  room.cancel(answerTask);

  const { messages } = room.state;
  const answer = messages.at(-1);
  if (answer?.role !== "assistant") return;

  answer.parts = answer.parts.filter(hasContent).map(closeText).map(closeToolCall);
  if (answer.parts.every(({ type }) => type === "step-start")) messages.pop();
}

/**
 * The parts of an unfinished answer from which a model can go on. Models continue after a tool's result, but not within a sentence. So
 * this keeps everything up to the last result or decision of the user.
 */
export function partsToContinue(parts: readonly Part[]): Part[] {
  // A tool that the provider runs is in the middle of the model's turn.
  const last = parts.findLastIndex((part) => isDecided(part) || (hasResult(part) && !part.providerExecuted));

  return parts
    .slice(0, last + 1)
    .filter((part) => !isToolCall(part) || isDecided(part) || hasResult(part))
    .map(closeText);
}

/** Marks a text as complete. Returns other parts as they are. */
export function closeText(part: Part): Part {
  return part.state === "streaming" ? { ...part, state: "done" } : part;
}

function closeToolCall(part: Part): Part {
  if (!isToolCall(part) || hasResult(part)) return part;

  const { approval } = part;
  if (approval !== undefined && !approval.approved)
    return { ...part, state: "output-denied", approval: { ...approval, approved: false } };

  const { output: _output, preliminary: _preliminary, ...call } = part;
  return { ...call, state: "output-error", errorText: "The call was interrupted. The tool may have run." };
}

function hasResult({ state, preliminary }: Part): boolean {
  return state?.startsWith("output-") === true && !preliminary;
}

function hasContent(part: Part): boolean {
  const isEmptyText = isText(part) && part.state === "streaming" && part.text === "";
  return !isEmptyText && part.state !== "input-streaming";
}
