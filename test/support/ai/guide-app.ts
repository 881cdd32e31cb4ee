/** An application with what the SDK's guides to chatbots and their tools show. The same function serves a route and a room. */
import type { LanguageModel, UIMessage, UIMessageChunk } from "ai7";
import { channel, error, socket } from "simurgh";
import { type ChatState, withAnswers } from "simurgh/ai";
import { z } from "zod";
import type { Sdk } from "../../ai/sdks.js";

type Model = Extract<LanguageModel, { specificationVersion: "v3" }>;
type Prompt = Parameters<Model["doStream"]>[0]["prompt"];

/** Holds a request in its middle, so that a test can cause a fault there. */
export type Pause = () => Promise<unknown>;

export const bodySchema = z.object({
  model: z.enum(["small", "large"]).default("small"),
  apiKey: z.string().optional(),
});
export const storage = "https://files.example.com/";

const tools = {
  getWeather: { inputSchema: z.object({}), execute: async () => "sunny" },
  getLocation: { inputSchema: z.object({}) },
  askForConfirmation: { inputSchema: z.object({}) },
};

/** Calls all tools if the user asks for a trip. Otherwise it repeats its prompt, so that an answer shows what has reached the model. */
async function* replyTo(prompt: Prompt, pause: Pause) {
  const last = prompt.at(-1);
  const callsTools = last?.role === "user" && JSON.stringify(last).includes("trip");

  yield { type: "text-start", id: "t" };
  yield { type: "text-delta", id: "t", delta: "Well, " };
  await pause();
  yield { type: "text-delta", id: "t", delta: callsTools ? "let me see." : JSON.stringify(prompt) };
  yield { type: "text-end", id: "t" };

  for (const toolName of callsTools ? Object.keys(tools) : [])
    yield { type: "tool-call", toolCallId: `${toolName}-${prompt.length}`, toolName, input: "{}" };

  const finishReason = { unified: callsTools ? "tool-calls" : "stop" };
  yield { type: "finish", finishReason, usage: { inputTokens: {}, outputTokens: {} } };
}

function modelOf(pause: Pause): Model {
  return {
    specificationVersion: "v3",
    provider: "test",
    modelId: "echo",
    // Otherwise the SDK would download the attachments.
    supportedUrls: { "*/*": [/./] },
    doGenerate: () => Promise.reject(new Error("this model only streams")),
    async doStream({ prompt }) {
      const outputs = replyTo(prompt, pause);
      const stream = new ReadableStream({
        async pull(output) {
          const { done, value } = await outputs.next();
          if (done) output.close();
          else output.enqueue(value);
        },
      });
      return { stream };
    },
  };
}

/** Resolves with the stream of the answer, or with the reason of a refusal. */
export async function answerOrRefuse(
  { ai }: Sdk,
  messages: UIMessage[],
  body: z.output<typeof bodySchema>,
  pause: Pause,
): Promise<ReadableStream<UIMessageChunk> | string> {
  if (body.model === "large" && body.apiKey === undefined) {
    await pause();
    return "Your quota is used up.";
  }

  const { metadata } = messages.findLast(({ role }) => role === "user") ?? {};
  const result = ai.streamText({
    model: modelOf(pause),
    system: JSON.stringify({ model: body.model, keyLength: body.apiKey?.length, metadata }),
    messages: await ai.convertToModelMessages(messages),
    tools,
  });
  return result.toUIMessageStream();
}

export function guideSocket(sdk: Sdk, pause: Pause) {
  const chat = channel()
    .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 600_000 })
    .join();

  const assistant = withAnswers(chat, {
    readUIMessageStream: sdk.ai.readUIMessageStream,
    bodySchema,
    messageMetadataSchema: z.object({ language: z.string() }),
    acceptFile: ({ url }) => url.startsWith(storage),
    browserTools: ["getLocation", "askForConfirmation"],
    async answer(messages, task) {
      const answer = await answerOrRefuse(sdk, messages, task.body, pause);
      return typeof answer === "string" ? error({ reason: answer }) : answer;
    },
  });
  return socket().channel("ai:*", assistant);
}
