/** Answers of a model as chunks, with the metadata that the providers give them. */
import type { ProviderMetadata, UIMessageChunk } from "ai7";

type Chunks = UIMessageChunk[];

export function text(id: string, providerMetadata: ProviderMetadata = {}): Chunks {
  return [
    { type: "text-start", id, providerMetadata },
    { type: "text-delta", id, delta: "\n" },
    { type: "text-delta", id, delta: `Text ${id}` },
    { type: "text-delta", id, delta: " ends." },
    { type: "text-end", id },
  ];
}

function reasoning(id: string, first: ProviderMetadata, last: ProviderMetadata): Chunks {
  return [
    { type: "reasoning-start", id, providerMetadata: first },
    { type: "reasoning-delta", id, delta: "Let me" },
    { type: "reasoning-delta", id, delta: "", providerMetadata: last },
    { type: "reasoning-delta", id, delta: " see." },
    { type: "reasoning-end", id },
  ];
}

type CallFields = {
  toolName?: string;
  dynamic?: boolean;
  providerExecuted?: boolean;
  providerMetadata?: ProviderMetadata;
};

export function call(toolCallId: string, fields: CallFields = {}): Chunks {
  return [
    { type: "tool-input-start", toolCallId, toolName: "find", ...fields },
    { type: "tool-input-delta", toolCallId, inputTextDelta: '{"query":"Ro' },
    { type: "tool-input-delta", toolCallId, inputTextDelta: 'me"}' },
    { type: "tool-input-available", toolCallId, toolName: "find", input: { query: "Rome" }, ...fields },
  ];
}

export function result(toolCallId: string, output: unknown = "found"): UIMessageChunk {
  return { type: "tool-output-available", toolCallId, output };
}

export function approval(toolCallId: string): UIMessageChunk {
  return { type: "tool-approval-request", toolCallId, approvalId: `may-${toolCallId}` };
}

export function step(...chunks: (Chunks | UIMessageChunk)[]): Chunks {
  return [{ type: "start-step" }, ...chunks.flat(), { type: "finish-step" }];
}

export function answer(...steps: Chunks[]): Chunks {
  return [{ type: "start" }, ...steps.flat(), { type: "finish", finishReason: "stop" }];
}

export const source: UIMessageChunk = { type: "source-url", sourceId: "s", url: "https://example.com" };

const item = (itemId: string) => ({ openai: { itemId } });
const openaiReasoning = (id: string) => reasoning(id, item(id), item(id));
const thinking = (id: string) => reasoning(id, {}, { anthropic: { signature: id } });
const search = { toolName: "web_search", providerExecuted: true };
const page = {
  type: "web_search_result",
  url: "https://example.com",
  title: "A",
  pageAge: null,
  encryptedContent: "e",
};

/** The ids of OpenAI's items end with the number of their step. */
export const providerStreams = {
  openai: answer(
    step(
      openaiReasoning("rs_a1"),
      call("ws_1", search),
      result("ws_1", {}),
      openaiReasoning("rs_b1"),
      text("msg_1", item("msg_1")),
      call("a", { providerMetadata: item("fc_a1") }),
      call("b", { providerMetadata: item("fc_b1") }),
      { type: "tool-output-available", toolCallId: "a", output: "soon", preliminary: true },
      { type: "tool-output-available", toolCallId: "a", output: "found", providerMetadata: item("fc_a1") },
      result("b"),
    ),
    step(openaiReasoning("rs_2"), call("c", { providerMetadata: item("fc_2") }), approval("c")),
  ),
  anthropic: answer(
    step(
      thinking("r1"),
      call("srvtoolu_1", search),
      result("srvtoolu_1", [page]),
      source,
      text("t1"),
      call("a"),
      result("a"),
    ),
    step(
      thinking("r2"),
      text("t2"),
      call("srvtoolu_2", search),
      call("b"),
      call("c"),
      approval("b"),
      result("c"),
    ),
  ),
};

/** What the model sends for each request of one answer. The page approves each call, except the one with the id `denied`. */
export interface Script {
  readonly name: string;
  readonly sinceVersion?: number;
  readonly requests: readonly Chunks[];
}

const signed = { providerMetadata: { lab: { signature: "s" } } };

export const scripts: readonly Script[] = [
  { name: "reasoning and text", requests: [answer(step(thinking("r"), text("t")))] },
  {
    name: "two texts at once",
    requests: [
      answer(step(text("a").flatMap((chunk, index) => [chunk, ...text("b").slice(index, index + 1)]))),
    ],
  },
  { name: "a stream without steps and finish", requests: [text("t")] },
  {
    name: "sources, files, data and metadata",
    requests: [
      [
        { type: "start", messageId: "another", messageMetadata: { model: "m" } },
        ...step(
          source,
          { type: "source-document", sourceId: "d", mediaType: "text/plain", title: "D" },
          { type: "file", mediaType: "image/png", url: "data:image/png;base64,AAAA" },
          { type: "data-progress", id: "p", data: 1 },
          { type: "data-note", data: "once" },
          { type: "data-progress", id: "p", data: 2 },
          { type: "data-toast", data: "passing", transient: true },
          { type: "message-metadata", messageMetadata: { steps: 1 } },
        ),
        { type: "finish", finishReason: "length", messageMetadata: { tokens: 3 } },
      ],
    ],
  },
  {
    name: "tools that succeed and fail",
    requests: [
      answer(
        step(
          call("a", signed),
          { type: "tool-output-available", toolCallId: "a", output: 1, preliminary: true },
          { type: "tool-output-available", toolCallId: "a", output: 2, ...signed },
          call("b", { dynamic: true }),
          { type: "tool-output-error", toolCallId: "b", errorText: "no" },
          { type: "tool-input-error", toolCallId: "c", toolName: "find", input: "{", errorText: "bad" },
        ),
        step(call("d", search), result("d"), text("t")),
      ),
    ],
  },
  {
    name: "text and a source after a call that needs approval",
    requests: [
      answer(step(call("a"), approval("a"), text("after"), source)),
      answer([result("a")], step(text("t"))),
    ],
  },
  {
    name: "an approval in a stream without steps",
    requests: [
      [...call("a"), approval("a"), ...text("after")],
      [result("a"), ...step(text("t"))],
    ],
  },
  {
    name: "a denial",
    requests: [
      answer(step(call("denied"), approval("denied"), text("after"))),
      answer([{ type: "tool-output-denied", toolCallId: "denied" }], step(text("t"))),
    ],
  },
  {
    name: "a tool of the provider that waits for an approved call",
    requests: [
      answer(step(call("code", search), call("a"), approval("a"))),
      answer([result("a")], step(result("code"), text("t"))),
    ],
  },
  {
    name: "one request for each step",
    requests: [
      answer(step(call("a"), result("a"), text("after"))),
      answer(step(call("b"), result("b"))),
      answer(step(text("t"))),
    ],
  },
  {
    name: "the parts of version 7",
    sinceVersion: 7,
    requests: [
      answer(
        step(
          { type: "custom", kind: "lab.note" },
          { type: "reasoning-file", mediaType: "image/png", url: "data:image/png;base64,AAAA" },
          call("a"),
          {
            type: "tool-approval-request",
            toolCallId: "a",
            approvalId: "x",
            isAutomatic: true,
            reason: "costly",
          },
          { type: "tool-approval-response", approvalId: "x", approved: true, reason: "a rule" },
          result("a"),
        ),
        [{ type: "steering-message", id: "m", parts: [{ type: "text", text: "Shorter" }] }],
        step(text("first try").slice(0, 3), { type: "reset-step" }, text("t")),
      ),
    ],
  },
];

const half: Chunks = [{ type: "start" }, { type: "start-step" }, ...text("t").slice(0, 3)];

/** Streams that end in the middle of a sentence. */
export const earlyEnds: Readonly<Record<string, Chunks>> = {
  "an error": [...half, { type: "error", errorText: "overloaded" }],
  "an abort": [...half, { type: "abort", reason: "timeout" }],
  "no further chunk": half,
  "the end of its text": [...half, { type: "text-end", id: "t" }],
  "a chunk that the SDK refuses": [...half, result("unknown"), ...text("u")],
};
