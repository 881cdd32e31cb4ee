import { createChannelBinding, type UntypedChannelBinding } from "../../client/bindings/channel-binding.js";
import type { Client } from "../../client/connect.js";
import { ChannelError } from "../../client/errors.js";
import type { ChannelsOf, TopicOf } from "../../client/types.js";
import {
  actions,
  type Chunk,
  endsWithResults,
  isDecided,
  type Message,
  needsDecision,
  needsOutput,
  questionIdOf,
  reasons,
} from "../chat-state.js";
import { abortError, answerStream } from "./answer-stream.js";
import { ChatMirror } from "./chat-mirror.js";
import { errorFor, isNothingNew, stateOf } from "./chat-room.js";
import type { FollowedChat } from "./chat-view.js";
import { type ChatTransportOptions, Sender, type SendOptions } from "./sender.js";
import { hasLateOutput } from "./tool-answers.js";

type Abortable = {
  readonly abortSignal?: AbortSignal | undefined;
};

/** A `ChatTransport` of the AI SDK. `never` stands for the SDK's own types, which this package does not import. */
export interface RoomChatTransport {
  /**
   * Joins the room, and shows its messages, answers and errors in `chat`, until the returned function is called. Call it in an effect:
   * in React with each new result of `useChat`. In Vue and Svelte, the effect runs again by itself.
   */
  follow(chat: FollowedChat): () => void;
  /** Called by the SDK. */
  sendMessages(
    options: Abortable & { readonly messages: readonly unknown[] },
  ): Promise<ReadableStream<never>>;
  /** Called by the SDK. */
  reconnectToStream(options: object): Promise<ReadableStream<never> | null>;
}

/**
 * The transport of one `useChat`, for a topic whose channel uses `withAnswers`. If the topic can change, use it as the `key` of the
 * component: `useChat` switches to the next transport while the previous chat is still shown. See docs/recipes/ai-chat.md.
 */
export function chatTransport<App>(
  client: Client<App>,
  topic: TopicOf<ChannelsOf<App>>,
  options: ChatTransportOptions = {},
): RoomChatTransport {
  const room = createChannelBinding(client, topic, () => undefined);
  const transport: unknown = new Transport(room, new Sender(room, options));
  return transport as RoomChatTransport; // The messages and chunks are those of the SDK.
}

/**
 * Handles the SDK's requests. The chat's messages have one writer at a time: during a request, the SDK builds the answer from a stream, and
 * between requests, `ChatMirror` copies the room's messages.
 */
class Transport {
  readonly #room: UntypedChannelBinding;
  readonly #sender: Sender;
  readonly #mirror: ChatMirror;
  /** The request of the SDK that is under way. It is aborted when it ends, for any reason. */
  #request: AbortController | undefined = undefined;
  /** Counts the calls of `reconnectToStream`. */
  #resumes = 0;

  constructor(room: UntypedChannelBinding, sender: Sender) {
    this.#room = room;
    this.#sender = sender;
    this.#mirror = new ChatMirror(room, sender, () => this.#request !== undefined);
  }

  follow(chat: FollowedChat): () => void {
    return this.#mirror.follow(chat);
  }

  async sendMessages(options: SendOptions): Promise<ReadableStream<Chunk>> {
    const { messages, abortSignal } = options;
    // An answer that has failed before its first word is not in the room.
    const last = messages.findLast(({ role, parts }) => role === "user" || parts.length > 0);
    if (last === undefined) throw new Error("the chat has no message to send");

    // A slow tool has finished after another tab's, and the SDK sends by itself. The user has not asked for a retry.
    const before = stateOf(this.#room);
    if (before?.answer === "failed" && hasLateOutput(last, before.messages.at(-1))) {
      this.#mirror.shown.problem = undefined;
      throw abortError();
    }

    const replacesRequest = this.#request !== undefined;
    const request = this.#begin(messages, abortSignal);
    try {
      const start = await this.#send(last, options);

      // The end of the replaced request has made the SDK report `ready`. Only a new request corrects that, so the mirror takes over.
      if (replacesRequest) request.abort();
      if (request.signal.aborted) throw abortError();
      return answerStream(this.#room, this.#mirror, request, { start });
    } catch (cause) {
      // Another tab has decided or continued first. That is no error: the chat shows what came of it.
      const hasAnswered = last.parts.some(isDecided) || endsWithResults(last.parts);
      const hasOpenCalls = last.parts.some((part) => needsDecision(part) || needsOutput(part));
      const isTooLate =
        hasAnswered && isNothingNew(cause) && (!hasOpenCalls || cause.reason === reasons.notWaiting);

      // If the answer is still being written, the request goes on with it. An abort would pause the SDK's queue of messages.
      const state = stateOf(this.#room);
      const stored = state?.messages.at(-1);
      const isUnderWay = state?.answer === "writing" && stored?.id === last.id;
      if (isTooLate && isUnderWay && !replacesRequest && !request.signal.aborted)
        return answerStream(this.#room, this.#mirror, request, { start: last, past: stored });

      request.abort();
      if (isTooLate) {
        this.#mirror.shown.messages = undefined;
        this.#mirror.shown.problem = undefined;
        throw abortError();
      }

      // The room has refused these decisions or outputs, so the chat shows that the calls still wait.
      if (hasAnswered && cause instanceof ChannelError && cause.status === "error") {
        this.#mirror.pushed = last;
        this.#mirror.shown.messages = undefined;
      }
      throw errorFor(this.#room, cause);
    }
  }

  async reconnectToStream({ abortSignal }: Abortable): Promise<ReadableStream<Chunk> | null> {
    this.#resumes++;
    const replayed = this.#mirror.takeReplayOrThrow();

    const state = stateOf(this.#room);
    const answer = state?.messages.at(-1);
    if (state === undefined || answer === undefined) return null;
    if (state.answer !== "writing" && answer !== replayed) return null;

    const request = this.#begin(state.messages, abortSignal);
    return answerStream(this.#room, this.#mirror, request, { start: emptyAnswer(answer.id), past: answer });
  }

  /** Resolves with the answer as far as the SDK has it. */
  async #send(last: Message, options: SendOptions): Promise<Message> {
    const stored = stateOf(this.#room)?.messages.at(-1);
    if (last.role !== "assistant") return emptyAnswer(await this.#sender.ask(last, stored, options));

    await this.#sender.continue(last, stored, options);
    return last;
  }

  /** Begins a request in place of the earlier one. */
  #begin(messages: readonly Message[], stopSignal: AbortSignal | undefined): AbortController {
    const request = new AbortController();
    this.#request?.abort();
    this.#request = request;

    const onStop = (): void => {
      const resumes = this.#resumes;
      request.abort();

      // The SDK also aborts right before it resumes anew, and version 7 right before its component unmounts. Neither stops the model.
      queueMicrotask(() => {
        if (this.#mirror.isFollowing && this.#request === undefined && this.#resumes === resumes)
          this.#mirror.catchUpAfter(this.#room.push(actions.stop, { questionId: questionIdOf(messages) }));
      });
    };
    // This outlasts the request, because the SDK stays busy until a slow `onToolCall` has returned.
    stopSignal?.addEventListener("abort", onStop);

    request.signal.addEventListener("abort", () => {
      this.#request = undefined;
      this.#mirror.scheduleCatchUp();
    });
    return request;
  }
}

function emptyAnswer(id: string): Message {
  return { id, role: "assistant", parts: [] };
}
