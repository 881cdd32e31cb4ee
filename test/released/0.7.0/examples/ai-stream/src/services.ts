/** Stands in for a model and a shop, so that the example needs no API key. */
import { type LanguageModel, simulateReadableStream } from "ai";

type Model = Extract<LanguageModel, { specificationVersion: "v3" }>;
type Prompt = Parameters<Model["doStream"]>[0]["prompt"];
type Stream = Awaited<ReturnType<Model["doStream"]>>["stream"];
type Output = Stream extends ReadableStream<infer Part> ? Part : never;

const introduction = `Process ${process.pid} writes this answer. It is not a model, but a \
small script. Reload the page: the text is still here, and goes on. Open the address in a \
second tab: both show the same, and either can stop the answer. Kill the process with \
kill -9: after about six seconds, another node writes the answer again. Or ask me to refund \
order 17, and I will wait for your approval.`;

const finish: Output = {
  type: "finish",
  finishReason: { unified: "stop", raw: undefined },
  usage: {
    inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
    outputTokens: { total: 0, text: 0, reasoning: 0 },
  },
};

function say(text: string): Output[] {
  const id = "text";
  const words = text
    .split(/(?= )/)
    .map((delta): Output => ({ type: "text-delta", id, delta }));

  return [{ type: "text-start", id }, ...words, { type: "text-end", id }];
}

function replyTo(prompt: Prompt): Output[] {
  const last = prompt.at(-1);
  if (last?.role !== "user") return say("Is there anything else?");

  const question = last.content
    .map((part) => (part.type === "text" ? part.text : ""))
    .join("");
  if (/\bfail\b/i.test(question)) return [{ type: "error", error: "failed as requested" }];

  const [, order] = /refund\D{1,20}(\d+)/i.exec(question) ?? [];
  if (order === undefined) return say(introduction);

  const input = JSON.stringify({ order });
  return [{ type: "tool-call", toolCallId: crypto.randomUUID(), toolName: "refund", input }];
}

export const model: LanguageModel = {
  specificationVersion: "v3",
  provider: "example",
  modelId: "script",
  supportedUrls: {},
  doGenerate: () => Promise.reject(new Error("this model only streams")),
  async doStream({ prompt }) {
    const chunks = [...replyTo(prompt), finish];
    return { stream: simulateReadableStream({ chunks, chunkDelayInMs: 90 }) };
  },
} satisfies Model;

/** A real shop checks that the order is the user's, and refunds once for each key. */
export async function refund(_user: string, order: string, _key: string): Promise<string> {
  return `Order ${order} is refunded.`;
}
