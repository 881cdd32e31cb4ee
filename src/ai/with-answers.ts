import { type AnyChannel, type Channel, channelWith } from "../channels/channel-definition.js";
import { refuseExtra } from "../options/option-checks.js";
import type { RoomTypes } from "../rooms/room-types.js";
import { error, type HandlerResult, Reply } from "../shared/result.js";
import {
  actions,
  type ChatState,
  endsWithResults,
  isDecided,
  needsDecision,
  questionIdOf,
  reasons,
  type StoredChat,
} from "./chat-state.js";
import { answerTask, bytesOfChat, type ChatRoom, interrupt, partsToContinue } from "./conversation.js";
import { type AnswerOptions, type AnswerRefusal, readSettings, type Settings } from "./options.js";
import { fieldsOf, invalidPayload, readQuestion } from "./page-input.js";
import { inheritedBy, storeRequest } from "./request-data.js";
import {
  refuseClosedTool,
  storeDecisions,
  storeOutputs,
  waitsForBrowser,
  waitsForPage,
} from "./waiting-calls.js";
import { writeAnswer } from "./write-answer.js";

type ChatChannel = AnyChannel & { readonly types?: { readonly room: RoomTypes<ChatState<unknown>> } };
type TypesOf<Chat extends ChatChannel> = NonNullable<Chat["types"]>;
type UntypedChat = Channel<object, object, never, never, object, false, RoomTypes<StoredChat>>;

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
export function withAnswers<Chat extends ChatChannel, Body = never, Metadata = never>(
  chat: Chat,
  options: AnswerOptions<
    TypesOf<Chat>["room"]["state"],
    TypesOf<Chat>["sends"],
    Body,
    Metadata,
    AnswerRefusal
  >,
  ...extra: readonly never[]
): Chat {
  refuseExtra("withAnswers", extra[0]);
  const settings = readSettings(options);

  // The type of the parameter has checked the state.
  const extended: AnyChannel = (chat as AnyChannel as UntypedChat)
    .action(actions.ask, (room, payload) => ask(room, payload, settings))
    .action(actions.continue, (room, payload) => continueAnswer(room, payload, settings))
    .action(actions.stop, (room, payload) => stop(room, payload, settings))
    // The SDK retries its requests itself, and each further attempt costs money. The user can try again.
    .task(answerTask, { retryMs: 0 }, (task) => writeAnswer(task, settings))
    .givenUp((room, { name }) => {
      if (name === answerTask && room.state.answer === "writing") interrupt(room, "failed");
    });

  // Only the transport pushes the new actions, so the types stay as they are.
  return asChatRoom(extended) as Chat;
}

/** The transport reads only the messages, so a new version of the state closes no page unless the application says so. */
function asChatRoom({ callbacks }: AnyChannel): AnyChannel {
  const { room } = callbacks;
  const secretField: keyof StoredChat = "answerRequest";
  const oldestPageVersion = room?.oldestPageVersion ?? 1;

  return channelWith({ ...callbacks, room: room && { ...room, secretField, oldestPageVersion } });
}

/** Adds a question. A known id replaces that question and all later messages: this is how a page edits and regenerates. */
function ask(room: ChatRoom, payload: unknown, settings: Settings): HandlerResult {
  const question = readQuestion(room, payload, settings);
  if (question instanceof Reply) return question;

  // A page can add an output and ask at once. The call would otherwise end as interrupted.
  const { previous, request } = fieldsOf(payload);
  const { id: previousId, outputs } = fieldsOf(previous);
  const last = room.state.messages.at(-1);
  if (last !== undefined && last.id === previousId && Array.isArray(outputs))
    storeOutputs(last.parts, outputs, settings);

  const earlier = inheritedBy(question, room);
  interrupt(room, "stopped");

  const { messages } = room.state;
  const index = messages.findIndex(({ id }) => id === question.id);
  if (index >= 0 && messages[index]?.role !== "user") return invalidPayload;
  if (index >= 0) messages.splice(index);

  messages.push(question, { id: `${question.id}-${room.now}`, role: "assistant", parts: [] });
  return storeRequest(room, request, earlier, settings) ?? startAnswer(room, settings);
}

/**
 * Goes on after approvals, results of tools, or a failure. The client sends only its decisions and the outputs of its own tools, so it
 * cannot change what a tool gets.
 */
function continueAnswer(room: ChatRoom, payload: unknown, settings: Settings): HandlerResult {
  const { id, approvals, outputs = [], afterResults, request } = fieldsOf(payload);
  if (!Array.isArray(approvals) || !Array.isArray(outputs)) return invalidPayload;

  const { messages, answer: status, answerRequest } = room.state;
  const answer = messages.at(-1);
  const nothingToContinue = error({ reason: reasons.notWaiting });
  if (answer?.role !== "assistant" || answer.id !== id || status === "writing") return nothingToContinue;
  if (status === "full") return error({ reason: reasons.full });

  const { parts } = answer;
  const closedTool = refuseClosedTool(parts, outputs, settings);
  if (closedTool !== undefined) return closedTool;

  const hasNewDecisions = storeDecisions(parts, approvals);
  const hasNewAnswers = storeOutputs(parts, outputs, settings) || hasNewDecisions;
  const isWaiting = parts.some((part) => waitsForPage(part, settings));

  // An approved tool runs as soon as it can. Results alone reach the model only if the page says so, after it has seen them all.
  const runsTools = hasNewDecisions || (hasNewAnswers && parts.some(isDecided));
  const sendsResults = afterResults === true && status !== "stopped" && endsWithResults(parts);
  const starts = !isWaiting && (runsTools || sendsResults || status === "failed");

  if (!starts && !hasNewAnswers) {
    if (!isWaiting) return nothingToContinue;
    return error({ reason: parts.some(needsDecision) ? reasons.noApproval : reasons.noOutput });
  }

  const refusal = storeRequest(room, request, answerRequest, settings);
  if (refusal !== undefined) return refusal;

  if (starts) {
    answer.parts = partsToContinue(parts);
    return startAnswer(room, settings);
  }

  // The room keeps the answers so far, so that no other tab can overrule them.
  return bytesOfChat(room.state) > settings.bytesMax ? error({ reason: reasons.full }) : { id: answer.id };
}

function startAnswer(room: ChatRoom, { bytesMax }: Settings): HandlerResult {
  const { state } = room;
  if (bytesOfChat(state) > bytesMax) return error({ reason: reasons.full });

  state.answer = "writing";
  delete state.answerRefusal;
  delete state.answerInvalidCalls;
  delete state.answerNeedsBrowser;
  room.start(answerTask);
  return { id: state.messages.at(-1)?.id };
}

/** The push names its question, because a tab that was offline must not stop the answer to a later one. */
function stop(room: ChatRoom, payload: unknown, settings: Settings): void {
  const { messages, answer } = room.state;
  const isMeant = fieldsOf(payload).questionId === questionIdOf(messages);
  // The model may have just finished with a call that any tab would answer by itself, and then go on.
  const goesOn =
    answer === "writing" || messages.at(-1)?.parts.some((part) => waitsForBrowser(part, settings));

  if (isMeant && goesOn) interrupt(room, "stopped");
}
