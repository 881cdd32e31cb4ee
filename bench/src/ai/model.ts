/** A mock model that calls a search tool, and then writes a long text. */
import type { ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { jsonSchema, stepCountIs, streamText, tool } from "ai";
import { MockLanguageModelV3 } from "ai/test";

/** The length of the text. */
export const WORDS = 3_000;

type Stream = Awaited<ReturnType<MockLanguageModelV3["doStream"]>>["stream"];
type Output = Stream extends ReadableStream<infer Part> ? Part : never;

/** 45 KB as JSON. Many small objects cost more to copy than one long text. */
const hits = Array.from({ length: 600 }, (_, id) => ({
  id,
  title: `Result number ${id}`,
  tags: ["news", "sport"],
  score: id % 10,
}));

const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

async function* callSearch(): AsyncGenerator<Output> {
  yield { type: "tool-call", toolCallId: "call", toolName: "search", input: "{}" };
  yield { type: "finish", finishReason: { unified: "tool-calls", raw: undefined }, usage };
}

async function* writeText(wordsPerS: number): AsyncGenerator<Output> {
  const startMs = performance.now();

  yield { type: "text-start", id: "text" };
  for (let word = 0; word < WORDS; word++) {
    const waitMs = startMs + (word / wordsPerS) * 1_000 - performance.now();
    if (waitMs > 0) await sleep(waitMs);
    yield { type: "text-delta", id: "text", delta: "word " };
  }
  yield { type: "text-end", id: "text" };
  yield { type: "finish", finishReason: { unified: "stop", raw: undefined }, usage };
}

function streamOf(outputs: AsyncGenerator<Output>): Stream {
  return new ReadableStream({
    async pull(stream) {
      const { done, value } = await outputs.next();
      if (done) stream.close();
      else stream.enqueue(value);
    },
  });
}

/** What an application does with the result. */
interface Answer {
  toUIMessageStream(): ReadableStream<{ type: string }>;
  pipeUIMessageStreamToResponse(response: ServerResponse): void;
}

/** Begins an answer. */
export function askModel(wordsPerS: number): Answer {
  const model = new MockLanguageModelV3({
    doStream: async ({ prompt }) => ({
      stream: streamOf(prompt.at(-1)?.role === "tool" ? writeText(wordsPerS) : callSearch()),
    }),
  });
  const search = tool({ inputSchema: jsonSchema({ type: "object" }), execute: () => hits });

  return streamText({ model, prompt: "Search", tools: { search }, stopWhen: stepCountIs(2) });
}
