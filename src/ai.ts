/** The server of a chat for `useChat` of the AI SDK. This entry does not import the SDK, so it uses the application's version. */

export type { ChatState } from "./ai/chat-state.js";
export type { AnswerOptions, AnswerRefusal, AnswerTask, Attachment } from "./ai/options.js";
export { withAnswers } from "./ai/with-answers.js";
