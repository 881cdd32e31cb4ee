/** What the server and the page of a chat have in common. */

/** The state of a chat's room. `Message` is the `UIMessage` of the AI SDK. A state can have further fields. */
export interface ChatState<Message> {
  /** The conversation. While the model writes, the last message is its answer so far. */
  messages: Message[];
  /** The status of the latest answer. `full`: it has reached `bytesMax`. A new room leaves this out. */
  answer?: "writing" | "done" | "stopped" | "failed" | "full";
}

/** What this package reads of a `UIMessage`. It passes all other fields on. */
export interface Message {
  id: string;
  role: string;
  metadata?: unknown;
  parts: Part[];
}

/** What this package reads of the parts of a message. */
export interface Part {
  type: string;
  id?: string;
  state?: string;
  text?: string;
  toolCallId?: string;
  toolName?: string;
  output?: unknown;
  rawInput?: unknown;
  errorText?: string;
  preliminary?: boolean;
  providerExecuted?: boolean;
  approval?: { id: string; approved?: boolean; reason?: string; descriptor?: unknown };
}

/** A `UIMessageChunk`: one change of a message. */
export interface Chunk {
  readonly type: string;
  readonly [field: string]: unknown;
}

/** The actions that the transport pushes. Open pages outlive a deploy, so their names and payloads must stay compatible. */
export const actions = { ask: "chat_ask", continue: "chat_continue", stop: "chat_stop" } as const;

/** The errors that both sides know. The first two belong to the status of the same name. */
export const reasons = {
  failed: "answer failed",
  full: "chat is full",
  notWaiting: "nothing to continue",
} as const;

/** Whether a part grows word by word. */
export const isText = (part: Part): boolean => part.type === "text" || part.type === "reasoning";

/** Whether a part is the call of a tool, in any state. */
export const isToolCall = (part: Part): boolean => part.toolCallId !== undefined;

/** Whether a tool call waits for the user to approve or deny it. */
export const needsDecision = (part: Part): boolean => part.state === "approval-requested";

/** Whether the user has approved or denied a tool call that has no result yet. */
export const isDecided = (part: Part): boolean => part.state === "approval-responded";

/** The id of the latest message of the user. */
export function questionIdOf(messages: readonly Message[]): string | undefined {
  return messages.findLast(({ role }) => role === "user")?.id;
}
