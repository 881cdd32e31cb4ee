/** Changes of a stored conversation. Each leaves messages that a model accepts: providers refuse a tool call without a result. */

import type { Room } from "../rooms/room-types.js";
import {
  hasResult,
  isDecided,
  isOwnCall,
  isStepStart,
  isToolCall,
  type Part,
  type ProviderMetadata,
  type StoredChat,
} from "./chat-state.js";

/** The room of a chat, in an action or an update. */
export type ChatRoom = Room<StoredChat, object>;

/** The name of the task that asks the model. */
export const answerTask = "chat_answer";

/** The size that `bytesMax` limits. */
export function bytesOfChat({ messages, answerRequest }: StoredChat): number {
  return Buffer.byteLength(JSON.stringify(messages) + (JSON.stringify(answerRequest) ?? ""));
}

/** Ends the latest answer early, and aborts its task. The text so far stays. */
export function interrupt(room: ChatRoom, status: "stopped" | "failed" | "full"): void {
  const wasWriting = room.state.answer === "writing";
  room.state.answer = status;
  room.cancel(answerTask);
  if (status !== "failed") delete room.state.answerRequest;

  const { messages } = room.state;
  const answer = messages.at(-1);
  if (answer?.role !== "assistant") return;

  const parts = wasWriting ? cutLastStep(answer.parts) : answer.parts;
  answer.parts = parts
    .filter(({ state }) => state !== "input-streaming")
    .map(closeText)
    .map(closeToolCall);
  if (answer.parts.every(isStepStart)) messages.pop();
}

/** Ends the latest answer before the model is asked. Its approved calls stay, because a retry will run them. */
export function refuse({ state }: ChatRoom, reason: string): void {
  state.answer = "failed";
  state.answerRefusal = reason;
  if (state.messages.at(-1)?.parts.length === 0) state.messages.pop();
}

/**
 * The parts of an answer from which a model can go on. Models continue after a tool's result, but not within a sentence. So this keeps
 * the steps up to the last one with a result or a decision of the user.
 */
export function partsToContinue(parts: readonly Part[]): Part[] {
  const last = parts.findLastIndex((part) => isDecided(part) || (isOwnCall(part) && hasResult(part)));
  if (last < 0) return [];

  const nextStep = parts.findIndex((part, index) => index > last && isStepStart(part));
  const lacksResult = (part: Part) => isOwnCall(part) && !isDecided(part) && !hasResult(part);

  const steps = nextStep < 0 ? parts : parts.slice(0, nextStep);
  const kept = steps
    .filter((part) => !isUnfinished(part) && (!lacksResult(part) || hasSignature(part)))
    .map((part) => (lacksResult(part) ? asInterrupted(part) : part));

  // A node has died in the middle of the step.
  return steps.some(isUnfinished) ? cutLastStep(kept) : kept;
}

/** Whether the SDK has had the first chunk of a text or of a tool's input, but not the last. */
export function isUnfinished({ state }: Part): boolean {
  return state === "streaming" || state === "input-streaming";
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

  return asInterrupted(part);
}

function asInterrupted({ output: _output, preliminary: _preliminary, approval, ...call }: Part): Part {
  const errorText = "The call was interrupted. The tool may have run.";
  return { ...call, ...(approval?.approved && { approval }), state: "output-error", errorText };
}

/** Gemini signs only the first of its parallel calls, and expects that one back with the others. OpenRouter has its own field for it. */
function hasSignature({ callProviderMetadata = {} }: Part): boolean {
  return Object.values(callProviderMetadata).some(
    ({ thoughtSignature, reasoning_details: details }) =>
      thoughtSignature !== undefined || (Array.isArray(details) && details.length > 0),
  );
}

/** Removes from the last step what providers accept only as part of a complete response. */
function cutLastStep(parts: readonly Part[]): Part[] {
  const start = parts.findLastIndex(isStepStart) + 1;
  const step = parts.slice(start);
  const lastOutput = step.findLastIndex(isOutput);
  // OpenAI gets its parts back as ids, but may not know those of an aborted response. Its own tools have no form without an id.
  const usesIds = step.some((part) =>
    Object.values(part.providerMetadata ?? {}).some(({ itemId }) => itemId),
  );

  const kept = step.filter((part, index) => {
    if (part.type === "text") return isOutput(part);
    if (part.type.startsWith("reasoning")) return index < lastOutput;
    if (part.providerExecuted) return index < lastOutput && hasResult(part) && !usesIds;
    return true;
  });
  return [...parts.slice(0, start), ...kept.map(withoutItemIds)];
}

/** Whether a part is something that the model has said or done, and does not only lead up to that. */
function isOutput(part: Part): boolean {
  if (part.type === "text") return part.text?.trim() !== "";
  return part.type === "file" || (isOwnCall(part) && !isUnfinished(part));
}

function withoutItemIds(part: Part): Part {
  const strip = (metadata: ProviderMetadata): ProviderMetadata =>
    Object.fromEntries(Object.entries(metadata).map(([name, { itemId: _id, ...rest }]) => [name, rest]));

  const stripped = { ...part };
  for (const field of ["providerMetadata", "callProviderMetadata", "resultProviderMetadata"] as const) {
    const metadata = part[field];
    if (metadata !== undefined) stripped[field] = strip(metadata);
  }
  return stripped;
}
