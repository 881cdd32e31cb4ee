import { RoomChange } from "../rooms/commit/room-change.js";
import type { Task } from "../rooms/room-types.js";
import { copyJson } from "../shared/json.js";
import { Reply } from "../shared/result.js";
import { toSendable } from "../shared/sendable.js";
import { AnswerReader } from "./answer-reader.js";
import { type Chunk, endsWithResults, type Message, type StoredChat } from "./chat-state.js";
import {
  answerTask,
  bytesOfChat,
  type ChatRoom,
  closeText,
  interrupt,
  partsToContinue,
  refuse,
} from "./conversation.js";
import type { Settings } from "./options.js";
import { fieldsOf, parseRequest } from "./page-input.js";
import { waitsForBrowser, waitsForPage } from "./waiting-calls.js";

/** The time between two saves. Each save is a write to the store, so the words are batched. */
const SAVE_EVERY_MS = 100;

/** One attempt at the answer, which is the last message of the room. Throws if the model fails. */
export async function writeAnswer(task: Task<StoredChat, object>, settings: Settings): Promise<void> {
  const earlier = copyJson(task.state.messages);
  const stored = earlier.pop();
  // A node can die between its last update and the end of its task.
  if (task.state.answer !== "writing") return;
  if (stored?.role !== "assistant") return task.update(abandon);

  const update = (change: (room: ChatRoom) => void): Promise<void> =>
    task.update((room) => (room.state.messages.at(-1)?.id === stored.id ? change(room) : abandon(room)));

  const bytesLeft = settings.bytesMax - bytesOfChat({ ...task.state, messages: earlier }) - ",".length;

  let savedParts = stored.parts.map((part) => JSON.stringify(part));
  const invalidCalls: string[] = [];

  /** Goes through JSON, because the SDK leaves fields undefined, and a tool can return a `Date`. */
  function save(message: Message, status: "writing" | "done"): Promise<void> {
    const envelope = JSON.stringify({ ...message, parts: [] });
    const parts = message.parts.map((part) => JSON.stringify(part));
    if (Buffer.byteLength(envelope + parts.join(",")) > bytesLeft)
      return update((room) => interrupt(room, "full"));

    const before = savedParts;
    savedParts = parts;

    return update(({ state }) => {
      // The room need not copy and compare a part that stays the same object, such as a large result of a tool.
      const known = state.messages.pop()?.parts ?? [];
      const merged = parts.map((json, index) => (json === before[index] && known[index]) || JSON.parse(json));

      state.messages.push({ ...JSON.parse(envelope), parts: merged });
      state.answer = status;
      if (invalidCalls.length > 0) state.answerInvalidCalls = [...invalidCalls];
      if (status === "done") noteWhatFollows(state, message, settings);
    });
  }

  let saved = { ...stored, parts: partsToContinue(stored.parts) };
  if (JSON.stringify(saved.parts) !== JSON.stringify(stored.parts)) await save(saved, "writing");

  const stream = await askModel(saved.parts.length > 0 ? [...earlier, saved] : earlier, task, settings);
  if (typeof stream === "string") return update((room) => refuse(room, stream));

  const reader = new AnswerReader(saved, stream, {
    signal: task.signal,
    read: settings.readUIMessageStream,
    onInvalidCall: (id) => invalidCalls.push(id),
  });

  while (!reader.hasEnded) {
    task.signal.throwIfAborted();

    if (reader.message !== saved) {
      saved = reader.message;
      await save(saved, "writing");
    }
    await sleep(SAVE_EVERY_MS);

    reader.passDeltas();
    await sleep(0);
  }

  // Also after an error, because the unsaved rest can have the result of a tool.
  const { message, failure, loss } = reader;
  if (loss) await task.update((room) => RoomChange.report(room, loss, "task"));

  if (failure) {
    await save(message, "writing");
    throw failure.cause;
  }
  await save({ ...message, parts: message.parts.map(closeText) }, "done");
}

/** Resolves with the model's stream, or with the reason of a refusal. */
async function askModel(
  messages: Message[],
  task: Task<StoredChat, object>,
  settings: Settings,
): Promise<ReadableStream<Chunk> | string> {
  // The action has accepted this data, but a deploy can have changed the schemas since.
  const request = parseRequest(copyJson(task.state.answerRequest ?? {}), settings);
  const answer =
    request instanceof Reply ? request : await settings.answer(messages, { ...task, ...request });

  if (isStream(answer)) return answer;

  const isRefusal = answer instanceof Reply && answer.status === "error";
  const { reason } = fieldsOf(isRefusal && toSendable(answer.response));
  if (typeof reason === "string") return reason;

  throw new TypeError(
    "answer must return a stream, such as result.toUIMessageStream(), or error({ reason })",
  );
}

/** Not `instanceof`, because a library can have streams of its own. */
function isStream(value: unknown): value is ReadableStream<Chunk> {
  return typeof fieldsOf(value).pipeTo === "function";
}

function noteWhatFollows(state: StoredChat, { parts }: Message, settings: Settings): void {
  if (parts.some((part) => waitsForBrowser(part, settings))) state.answerNeedsBrowser = true;

  // The body can hold secrets, so it stays only if a page can make the model go on.
  const canContinue = endsWithResults(parts) || parts.some((part) => waitsForPage(part, settings));
  if (!canContinue) delete state.answerRequest;
}

/** An action of the application has removed the answer, as when it clears the chat. */
function abandon(room: ChatRoom): void {
  room.state.answer = "stopped";
  delete room.state.answerRequest;
  room.cancel(answerTask);
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
