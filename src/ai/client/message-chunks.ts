import {
  type Chunk,
  hasResult,
  isText,
  isToolCall,
  type Message,
  type Part,
  toolNameOf,
} from "../chat-state.js";

/**
 * Turns the versions of a message back into the chunks that `useChat` reads. A room stores messages and not chunks, because messages are
 * smaller, and are what models and databases take.
 */
export class MessageChunks {
  #shown: Message;
  /** The ids of the approvals that the SDK knows. */
  readonly #approvals: Set<string | undefined>;
  /** The calls that had their results before this stream began. */
  readonly #pastCalls: Set<Part>;

  /** `shown` is the message that the SDK adds the chunks to. `past` is the room's version, if the stream has to catch up with it. */
  constructor(shown: Message, past?: Message) {
    this.#shown = shown;
    this.#pastCalls = new Set(past?.parts.filter(hasResult));
    this.#approvals = new Set(shown.parts.map(({ approval }) => approval?.id));
  }

  /** The chunks that lead to the next version. Undefined if it is another message or has lost something: chunks can only add. */
  advanceTo(next: Message, invalidCalls: readonly string[] = []): Chunk[] | undefined {
    const { id, parts, metadata } = this.#shown;
    if (next.id !== id || !parts.every((part, index) => canBecome(part, next.parts[index]))) return undefined;

    const chunks = next.parts.flatMap((part, index) =>
      this.#partChunks(parts[index], part, index, invalidCalls),
    );
    if (next.metadata !== metadata) chunks.push({ type: "message-metadata", messageMetadata: next.metadata });

    this.#shown = next;
    return chunks;
  }

  #partChunks(old: Part | undefined, part: Part, index: number, invalidCalls: readonly string[]): Chunk[] {
    // A chat of Vue or Svelte has copies of the parts.
    if (part === old || JSON.stringify(part) === JSON.stringify(old)) return [];
    if (isText(part)) return textChunks(old, part, part.id ?? `part-${index}`);
    if (isToolCall(part))
      return [
        ...this.#inputChunks(old, part, invalidCalls),
        ...this.#approvalChunks(part),
        ...outputChunks(part),
      ];

    // Of the other parts, only data with an id can change.
    if (old !== undefined && part.id === undefined) return [];

    // Files, sources and data have the same form as their chunks.
    return [part.type === "step-start" ? { type: "start-step" } : { ...part }];
  }

  /** `tool-input-available` makes the SDK call `onToolCall`, which must not run a tool again, or with invalid input. */
  #inputChunks(old: Part | undefined, part: Part, invalidCalls: readonly string[]): Chunk[] {
    if (old !== undefined && old.state !== "input-streaming") return [];

    const { state, input, rawInput, toolCallId = "" } = part;
    const dynamic = part.type === "dynamic-tool";
    const call = {
      ...part,
      dynamic,
      toolName: toolNameOf(part),
      providerMetadata: part.callProviderMetadata,
    };

    const isInvalid =
      state === "output-error" && (rawInput !== undefined || invalidCalls.includes(toolCallId));
    if (isInvalid) return [{ ...call, type: "tool-input-error", input: rawInput ?? input }];

    const isPast = this.#pastCalls.has(part);
    if (state !== "input-streaming" && !isPast) return [{ ...call, type: "tool-input-available" }];

    const inputText = String((isPast ? JSON.stringify(input) : rawInput) ?? "");
    const inputTextDelta = inputText.slice(String(old?.rawInput ?? "").length);
    const chunks: Chunk[] = [];

    if (old === undefined) chunks.push({ ...call, type: "tool-input-start" });
    if (inputTextDelta !== "") chunks.push({ ...call, type: "tool-input-delta", inputTextDelta });
    return chunks;
  }

  #approvalChunks({ approval, state, toolCallId }: Part): Chunk[] {
    if (approval === undefined) return [];

    const { id: approvalId, descriptor: approvalDescriptor, approved, reason, requestReason } = approval;
    const response =
      approved === undefined ? [] : [{ type: "tool-approval-response", approvalId, approved, reason }];
    if (this.#approvals.has(approvalId)) return response;

    // Version 6 of the SDK ignores the response, so it would ask the user again while the tool runs.
    if (state === "approval-responded") return [];

    this.#approvals.add(approvalId);
    return [
      {
        ...approval,
        type: "tool-approval-request",
        toolCallId,
        approvalId,
        approvalDescriptor,
        reason: requestReason,
      },
      ...response,
    ];
  }
}

function canBecome(old: Part, next: Part | undefined): boolean {
  if (next?.type !== old.type || next.toolCallId !== old.toolCallId) return false;
  if (!isText(old)) return true;

  if (old.state === "streaming") return (next.text ?? "").startsWith(old.text ?? "");
  return next.text === old.text && next.state !== "streaming";
}

function textChunks(old: Part | undefined, part: Part, id: string): Chunk[] {
  if (old !== undefined && old.state !== "streaming") return [];

  const { type, text = "", state, ...fields } = part;
  const delta = text.slice(old?.text?.length);
  const chunks: Chunk[] = [];

  if (old === undefined) chunks.push({ ...fields, type: `${type}-start`, id });
  if (delta !== "") chunks.push({ type: `${type}-delta`, id, delta });
  if (state !== "streaming") chunks.push({ ...fields, type: `${type}-end`, id });
  return chunks;
}

/** The state `output-error` has the chunk `tool-output-error`, and so on. */
function outputChunks(part: Part): Chunk[] {
  if (!part.state?.startsWith("output-")) return [];
  return [{ ...part, type: `tool-${part.state}`, providerMetadata: part.resultProviderMetadata }];
}
