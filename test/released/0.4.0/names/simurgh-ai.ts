import type * as released from "simurgh/ai";
import type { Accepts, Has } from "../type-checks.js";

export { type AnswerOptions, type ChatState, withAnswers } from "simurgh/ai";

export type Members = [
  Has<released.AnswerOptions<any>, "answer" | "bytesMax" | "readUIMessageStream">,
  Has<released.ChatState<any>, "answer" | "messages">,
];
