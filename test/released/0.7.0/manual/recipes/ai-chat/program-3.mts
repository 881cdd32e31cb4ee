import { convertToModelMessages, readUIMessageStream, streamText, type UIMessage } from "ai"; import { channel } from "simurgh"; import { type ChatState, withAnswers } from "simurgh/ai"; import { z } from "zod"; const chat = channel().state((): ChatState<UIMessage> => ({ messages: [] })).join();

export const assistant = withAnswers(chat, {
  readUIMessageStream,
  bodySchema: z.object({
    model: z.enum(["openai/gpt-5", "openai/gpt-5-mini"]).default("openai/gpt-5-mini"),
  }),
  async answer(messages, task) {
    const result = streamText({
      model: task.body.model,
      messages: await convertToModelMessages(messages),
      abortSignal: task.signal,
    });
    return result.toUIMessageStream();
  },
});
