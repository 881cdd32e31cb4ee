import { readUIMessageStream, type UIMessage, type UIMessageChunk } from "ai"; import { channel, error } from "simurgh"; import { type ChatState, withAnswers } from "simurgh/ai"; declare function ownerOf(topic: string): string; declare function hasCredit(user: string): Promise<boolean>; declare function askModel(messages: UIMessage[], signal: AbortSignal): ReadableStream<UIMessageChunk>; const chat = channel().state((): ChatState<UIMessage> => ({ messages: [] })).join();

export const assistant = withAnswers(chat, {
  readUIMessageStream,
  async answer(messages, task) {
    if (!(await hasCredit(ownerOf(task.topic)))) return error({ reason: "You're out of credit." });

    return askModel(messages, task.signal);
  },
});
