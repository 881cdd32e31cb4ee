import { readUIMessageStream, type UIMessage } from "ai"; import { channel } from "simurgh"; import { type ChatState, withAnswers } from "simurgh/ai"; const answer = () => new ReadableStream(); declare function ownerOf(topic: string): string; const chat = channel().state((): ChatState<UIMessage> => ({ messages: [] })).join();

/** The types that your model can read. */
const mediaTypes = ["image/png", "image/jpeg", "image/webp", "application/pdf"];

export const assistant = withAnswers(chat, {
  readUIMessageStream,
  answer,
  acceptFile: ({ url, mediaType }, topic) =>
    mediaTypes.includes(mediaType) &&
    url.startsWith(`https://files.example.com/${encodeURIComponent(ownerOf(topic))}/`),
});
