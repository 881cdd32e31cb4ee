import type * as released from "simurgh/ai";
import type { Accepts, Has } from "../type-checks.js";

export { type AnswerOptions, type AnswerRefusal, type AnswerTask, type Attachment, type ChatState, withAnswers } from "simurgh/ai";

export type Members = [
  Has<released.AnswerOptions<any>, "acceptFile" | "answer" | "bodySchema" | "browserTools" | "bytesMax" | "messageMetadataSchema" | "metadataSchema" | "readUIMessageStream">,
  Has<released.AnswerRefusal, "response" | "status">,
  Has<released.AnswerTask<any>, "attempt" | "key" | "signal" | "state" | "topic" | "update">,
  Has<released.Attachment, "filename" | "mediaType" | "url">,
  Has<released.ChatState<any>, "answer" | "answerRefusal" | "messages">,
];
