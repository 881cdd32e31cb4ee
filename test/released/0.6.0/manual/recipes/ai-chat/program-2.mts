import { readUIMessageStream, type UIMessage } from "ai"; import { channel } from "simurgh"; import { type ChatState, withAnswers } from "simurgh/ai"; const answer = () => new ReadableStream(); declare function ownerOf(topic: string): string; const chat = channel().state((): ChatState<UIMessage> => ({ messages: [] })).join();

export const assistant = withAnswers(chat, {
  readUIMessageStream,
  answer,
  acceptFile: ({ url }, topic) =>
    url.startsWith(`https://files.example.com/${encodeURIComponent(ownerOf(topic))}/`),
});
