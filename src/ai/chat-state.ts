/** What the server and the page of a chat have in common. */

/** The state of a chat's room. `Message` is the `UIMessage` of the AI SDK. A state can have further fields. */
export interface ChatState<Message> {
  /** The conversation. While the model writes, the last message is its answer so far. */
  messages: Message[];
  /** The status of the latest answer. `full`: it has reached `bytesMax`. A new room leaves this out. */
  answer?: "writing" | "done" | "stopped" | "failed" | "full";
  /** Why the latest answer is `failed`, if the application has refused it. */
  answerRefusal?: string;
}

/** The state, with the fields that only this package uses. Their prefix keeps them apart from the application's. */
export interface StoredChat extends ChatState<Message> {
  /** Kept while the latest answer can still be retried or continued. Clients don't get this field. */
  answerRequest?: StoredRequest;
  /** The ids of the latest calls whose input was invalid. In version 7 of the SDK, they look like calls whose tool has thrown. */
  answerInvalidCalls?: string[];
  /** Set if the model has finished with a call of one of the `browserTools`. Pages don't know which tools those are. */
  answerNeedsBrowser?: boolean;
}

/** What the page has passed with a request, as it was sent: the output of a schema need not be JSON. */
export interface RequestData {
  body?: object;
  metadata?: unknown;
}

export interface StoredRequest extends RequestData {
  /** The `Caller` of the question. Release 0.6 stored none. */
  asker?: { readonly user?: string; readonly client?: string };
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
  url?: string;
  toolCallId?: string;
  toolName?: string;
  input?: unknown;
  output?: unknown;
  rawInput?: unknown;
  errorText?: string;
  preliminary?: boolean;
  providerExecuted?: boolean;
  providerMetadata?: ProviderMetadata;
  callProviderMetadata?: ProviderMetadata;
  resultProviderMetadata?: ProviderMetadata;
  approval?: {
    id: string;
    approved?: boolean;
    reason?: string;
    requestReason?: string;
    descriptor?: unknown;
  };
}

/** The fields that providers have added to a part, by the name of the provider. */
export type ProviderMetadata = Record<string, Record<string, unknown>>;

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
  noApproval: "approval missing",
  noOutput: "tool output missing",
  largeFile: "file too large: upload it, and send its URL",
} as const;

/** What a page has passed to `addToolOutput`. Some models reuse their ids in each step, so the step is part of a call's identity. */
export interface ToolOutput {
  readonly toolCallId: string | undefined;
  readonly step: number;
  readonly state: string | undefined;
  readonly output: unknown;
  readonly errorText: string | undefined;
}

/** Maximum characters of the URL of an attachment. A `data:` URL contains the whole file, and a few would fill the chat. */
const URL_LENGTH_MAX = 20_000;

/** Whether a part is an attachment that belongs in the application's file storage. */
export const isLargeFile = ({ url = "" }: Part): boolean => url.length > URL_LENGTH_MAX;

/** Whether a part grows word by word. */
export const isText = (part: Part): boolean => part.type === "text" || part.type === "reasoning";

/** Whether a part is the call of a tool, in any state. */
export const isToolCall = (part: Part): boolean => part.toolCallId !== undefined;

/** Whether a tool call waits for the user to approve or deny it. */
export const needsDecision = (part: Part): boolean => part.state === "approval-requested";

/** Whether the user has approved or denied a tool call that has no result yet. */
export const isDecided = (part: Part): boolean => part.state === "approval-responded";

/** Whether a tool call has its final result, an error, or a denial. */
export const hasResult = ({ state, preliminary }: Part): boolean =>
  state?.startsWith("output-") === true && !preliminary;

/** Whether a part is the call of a tool of the application. A tool that the provider runs is in the middle of the model's turn. */
export const isOwnCall = (part: Part): boolean => isToolCall(part) && !part.providerExecuted;

/** Whether a call is ready to run. If the model has finished, nothing on the server will run it. */
export const needsOutput = (part: Part): boolean => isOwnCall(part) && part.state === "input-available";

/** The name of the tool that a part calls. */
export const toolNameOf = (call: Part): string => call.toolName ?? call.type.slice("tool-".length);

/** Whether a part begins a step: one request to the model, and the results of its calls. */
export const isStepStart = (part: Part): boolean => part.type === "step-start";

/** The number of the step that has this part. */
export function stepOf(parts: readonly Part[], part: Part): number {
  return parts.slice(0, parts.indexOf(part)).filter(isStepStart).length;
}

/** Whether the last step has called tools, and all have their results. The model has not seen those yet. */
export function endsWithResults(parts: readonly Part[]): boolean {
  const calls = parts.slice(parts.findLastIndex(isStepStart) + 1).filter(isOwnCall);
  return calls.length > 0 && calls.every(hasResult);
}

/** The id of the latest message of the user. */
export function questionIdOf(messages: readonly Message[]): string | undefined {
  return messages.findLast(({ role }) => role === "user")?.id;
}
