// assistant.ts
import {
  convertToModelMessages,
  type InferUITools,
  readUIMessageStream,
  stepCountIs,
  streamText,
  tool,
  type UIMessage,
} from "ai";
import { channel, error } from "simurgh";
import { type ChatState, withAnswers } from "simurgh/ai";
import { z } from "zod";
import { model, refund } from "./services.ts";

/** A topic is `assistant:<user>:<id of the chat>`. */
const ownerOf = (topic: string) => topic.split(":").slice(1, -1).join(":");

const toolsFor = (topic: string) => ({
  refund: tool({
    description: "Refunds an order of the user",
    inputSchema: z.object({ order: z.string() }),
    needsApproval: true,
    execute: ({ order }, { toolCallId }) =>
      refund(ownerOf(topic), order, `${topic}:${toolCallId}:${order}`),
  }),
});

type Tools = InferUITools<ReturnType<typeof toolsFor>>;
export type Message = UIMessage<unknown, Record<string, never>, Tools>;

const chat = channel<object, { user: string }>()
  .state((): ChatState<Message> => ({ messages: [] }), { idleMs: 30 * 86_400_000 })
  .join((ch) => {
    if (ownerOf(ch.topic) !== ch.assigns.user) return error({ reason: "unauthorized" });
  });

export const assistant = withAnswers(chat, {
  readUIMessageStream,
  async answer(messages, task) {
    const result = streamText({
      model,
      messages: await convertToModelMessages(messages),
      tools: toolsFor(task.topic),
      stopWhen: stepCountIs(5),
      abortSignal: task.signal,
      timeout: 300_000,
    });
    return result.toUIMessageStream();
  },
});
