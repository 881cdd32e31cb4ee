import type { AnyChannel, Channel } from "../channels/channel-definition.js";
import { invalid } from "../options/option-checks.js";
import type { RoomTypes } from "../rooms/room-types.js";
import { error, type HandlerResult } from "../shared/result.js";
import {
  actions,
  type ChatState,
  endsWithResults,
  type Message,
  needsDecision,
  type Part,
  questionIdOf,
  reasons,
} from "./chat-state.js";
import { answerTask, bytesOf, type ChatRoom, interrupt, partsToContinue } from "./conversation.js";
import { type AnswerOptions, type Settings, writeAnswer } from "./write-answer.js";

/** Fits into a room of every store format. */
const DEFAULT_BYTES_MAX = 200_000;
const ID_LENGTH_MAX = 200;

type ChatChannel = AnyChannel & { readonly types?: { readonly room: RoomTypes<ChatState<unknown>> } };
type TypesOf<Chat extends ChatChannel> = NonNullable<Chat["types"]>;
type UntypedChat = Channel<object, object, never, never, object, false, RoomTypes<ChatState<Message>>>;

/**
 * Lets a model answer in a channel whose state is a `ChatState`. Adds the actions that `chatTransport` pushes, the task that writes the
 * answers, and `givenUp`. Every client that the channel's `join` accepts can read, ask, stop and approve. See docs/recipes/ai-chat.md.
 *
 * @example
 * ```ts
 * import { convertToModelMessages, readUIMessageStream, streamText, type UIMessage } from "ai";
 * import { type ChatState, withAnswers } from "simurgh/ai";
 *
 * const chat = channel<object, { name: string }>()
 *   .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 86_400_000 })
 *   .join((ch) => {
 *     if (ch.topic !== `assistant:${ch.assigns.name}`) return error({ reason: "unauthorized" });
 *   });
 *
 * const assistant = withAnswers(chat, {
 *   readUIMessageStream,
 *   answer: async (messages, task) =>
 *     streamText({
 *       model: "openai/gpt-5",
 *       messages: await convertToModelMessages(messages),
 *       abortSignal: task.signal,
 *     }).toUIMessageStream(),
 * });
 * ```
 */
export function withAnswers<Chat extends ChatChannel>(
  chat: Chat,
  options: AnswerOptions<TypesOf<Chat>["room"]["state"], TypesOf<Chat>["sends"]>,
): Chat {
  const settings = readSettings(options);

  // The type of the parameter has checked the state.
  const extended: AnyChannel = (chat as AnyChannel as UntypedChat)
    .action(actions.ask, (room, payload) => ask(room, payload, settings))
    .action(actions.continue, (room, payload) => continueAnswer(room, payload, settings))
    .action(actions.stop, stop)
    // The SDK retries its requests itself, and each further attempt costs money. The user can try again.
    .task(answerTask, { retryMs: 0 }, (task) => writeAnswer(task, settings))
    .givenUp((room, { name }) => {
      if (name === answerTask && room.state.answer === "writing") interrupt(room, "failed");
    });

  // Only the transport pushes the new actions, so the types stay as they are.
  return extended as Chat;
}

function readSettings(options: object): Settings {
  const { answer, readUIMessageStream, bytesMax = DEFAULT_BYTES_MAX }: Partial<Settings> = options;

  if (typeof answer !== "function")
    throw invalid("withAnswers needs the option answer: a function that asks the model");
  if (typeof readUIMessageStream !== "function")
    throw invalid('withAnswers needs the option readUIMessageStream: import it from "ai"');
  if (!Number.isInteger(bytesMax) || bytesMax < 1)
    throw invalid("withAnswers needs a whole number of at least 1 as bytesMax");

  return { answer, readUIMessageStream, bytesMax };
}

/** Adds a question. A known id replaces that question and all later messages: this is how a page edits and regenerates. */
function ask(room: ChatRoom, payload: unknown, settings: Settings): HandlerResult {
  const { id, parts } = fieldsOf(payload);
  if (typeof id !== "string" || id.length > ID_LENGTH_MAX) return error({ reason: "invalid payload" });

  const texts = readTexts(parts);
  if (texts === undefined) return error({ reason: "a question must be text" });

  interrupt(room, "stopped");

  const { messages } = room.state;
  const index = messages.findIndex((message) => message.id === id);
  if (index >= 0 && messages[index]?.role !== "user") return error({ reason: "invalid payload" });
  if (index >= 0) messages.splice(index);

  messages.push(
    { id, role: "user", parts: texts },
    { id: `${id}-${room.now}`, role: "assistant", parts: [] },
  );
  return startAnswer(room, settings);
}

/** Goes on after approvals, results of tools, or a failure. The client sends only its decisions, so it cannot change what a tool gets. */
function continueAnswer(room: ChatRoom, payload: unknown, settings: Settings): HandlerResult {
  const { id, approvals, afterResults } = fieldsOf(payload);
  if (!Array.isArray(approvals)) return error({ reason: "invalid payload" });

  const { messages, answer: status } = room.state;
  const answer = messages.at(-1);
  const nothingToContinue = error({ reason: reasons.notWaiting });
  if (answer?.role !== "assistant" || answer.id !== id || status === "writing") return nothingToContinue;
  if (status === "full") return error({ reason: reasons.full });

  const waiting = answer.parts.filter(needsDecision);
  // A late approval must not ask the model again, so the page says whether it has seen the results.
  const hasNewResults = afterResults === true && status !== "stopped" && endsWithResults(answer.parts);
  if (waiting.length === 0 && status !== "failed" && !hasNewResults) return nothingToContinue;

  for (const part of waiting) storeDecision(part, approvals);

  const undecided = answer.parts.filter(needsDecision);
  if (undecided.length === 0) {
    answer.parts = partsToContinue(answer.parts);
    return startAnswer(room, settings);
  }

  // The model waits for the other calls. The room keeps the decisions so far, so that no other tab can overrule them.
  if (undecided.length === waiting.length) return error({ reason: "approval missing" });
  if (bytesOf(messages) > settings.bytesMax) return error({ reason: reasons.full });
  return { id: answer.id };
}

/** Leaves the call waiting if `approvals` has no decision on it. */
function storeDecision(call: Part, approvals: readonly unknown[]): void {
  const { approval } = call;
  const { approved, reason } = fieldsOf(approvals.find((given) => fieldsOf(given).id === approval?.id));
  if (approval === undefined || typeof approved !== "boolean") return;

  call.state = "approval-responded";
  approval.approved = approved;
  if (typeof reason === "string") approval.reason = reason;
}

function startAnswer(room: ChatRoom, { bytesMax }: Settings): HandlerResult {
  const { messages } = room.state;
  if (bytesOf(messages) > bytesMax) return error({ reason: reasons.full });

  room.state.answer = "writing";
  room.start(answerTask);
  return { id: messages.at(-1)?.id };
}

/** The push names its question, because a tab that was offline must not stop the answer to a later one. */
function stop(room: ChatRoom, payload: unknown): void {
  const { messages, answer } = room.state;
  const isMeant = fieldsOf(payload).questionId === questionIdOf(messages);

  if (answer === "writing" && isMeant) interrupt(room, "stopped");
}

/** Copies only the text. Other fields would reach the provider as options, and the SDK would download the URL of a file. */
function readTexts(parts: unknown): Part[] | undefined {
  if (!Array.isArray(parts) || parts.length === 0) return undefined;

  const texts: Part[] = [];
  for (const { type, text } of parts.map(fieldsOf)) {
    if (type !== "text" || typeof text !== "string" || text.trim() === "") return undefined;
    texts.push({ type, text });
  }
  return texts;
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return Object(value);
}
