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
  type StoredChat,
} from "../chat-state.js";
import { type FollowedChat, readChat, readLatest, showMessages } from "./chat-view.js";
import { MessageChunks } from "./message-chunks.js";
import { type ChatTransportOptions, Sender, type SendOptions } from "./sender.js";
import { hasLateOutput, hasNewAnswers, needsReplay } from "./tool-answers.js";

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

/** What a chat has got from the room. */
interface Shown {
  /** Identifies the chat: the result of `useChat` is new in each render. */
  readonly resumeStream?: unknown;
  messages?: Message[] | undefined;
  problem?: string | undefined;
  /** The latest answer that has gone through a stream, and so through `onToolCall`. */
  streamed?: Message | undefined;
}

/**
 * The chat's messages have one writer at a time. During a request, the SDK builds the answer from a stream. Between requests,
 * `#catchUp` copies the room's messages, and asks the SDK for a new request if the model is writing, or a tool waits for the browser.
 */
class Transport {
  readonly #room: UntypedChannelBinding;
  readonly #sender: Sender;
  #chat: FollowedChat | undefined = undefined;
  /** The request of the SDK that is under way. It is aborted when it ends, for any reason. */
  #request: AbortController | undefined = undefined;
  /** Stops, decisions and outputs that were pushed outside a request, and have no reply yet. */
  #pendingPushes = 0;
  /** The chat's answer whose decisions and outputs were last pushed in that way. */
  #pushed: Message | undefined = undefined;
  /** Why the room has refused them, until the chat has that error. */
  #pushError: unknown = undefined;
  /** The finished answer that the next `reconnectToStream` streams once more. */
  #replayed: Message | undefined = undefined;
  /** Counts the calls of `reconnectToStream`. */
  #resumes = 0;
  #isCatchUpDue = false;
  /** The user's `resets` when the chat was last emptied. */
  #resets: number | undefined;
  /** The answer whose stream the SDK has refused. */
  #unreadableId: string | undefined = undefined;
  #shown: Shown = {};

  constructor(room: UntypedChannelBinding, sender: Sender) {
    this.#room = room;
    this.#sender = sender;
    this.#resets = room.lease?.user?.resets;
  }

  follow(chat: FollowedChat): () => void {
    const { resumeStream } = chat;
    if (resumeStream !== this.#shown.resumeStream) this.#shown = { resumeStream };
    this.#chat = chat;
    // Makes an effect of Vue or Svelte run again when the chat changes, as one of React does.
    readChat(chat);

    const unsubscribe = this.#room.subscribe(() => this.#scheduleCatchUp());
    this.#scheduleCatchUp();

    return () => {
      unsubscribe();
      if (this.#chat === chat) this.#chat = undefined;
    };
  }

  async sendMessages(options: SendOptions): Promise<ReadableStream<Chunk>> {
    const { messages, abortSignal } = options;
    // An answer that has failed before its first word is not in the room.
    const last = messages.findLast(({ role, parts }) => role === "user" || parts.length > 0);
    if (last === undefined) throw new Error("the chat has no message to send");

    // A slow tool has finished after another tab's, and the SDK sends by itself. The user has not asked for a retry.
    if (this.#state?.answer === "failed" && hasLateOutput(last, this.#state.messages.at(-1))) {
      this.#shown.problem = undefined;
      throw abortError();
    }

    const replacesRequest = this.#request !== undefined;
    const request = this.#begin(messages, abortSignal);
    try {
      const start = await this.#send(last, options);

      // The end of the replaced request has made the SDK report `ready`. Only a new request corrects that, so `#catchUp` takes over.
      if (replacesRequest) request.abort();
      if (request.signal.aborted) throw abortError();
      return this.#streamFrom(start, request);
    } catch (cause) {
      // Another tab has decided or continued first. That is no error: the chat shows what came of it.
      const hasAnswered = last.parts.some(isDecided) || endsWithResults(last.parts);
      const hasOpenCalls = last.parts.some((part) => needsDecision(part) || needsOutput(part));
      const isTooLate =
        hasAnswered && isNothingNew(cause) && (!hasOpenCalls || cause.reason === reasons.notWaiting);

      // If the answer is still being written, the request goes on with it. An abort would pause the SDK's queue of messages.
      const stored = this.#state?.messages.at(-1);
      const isUnderWay = this.#state?.answer === "writing" && stored?.id === last.id;
      if (isTooLate && isUnderWay && !replacesRequest && !request.signal.aborted)
        return this.#streamFrom(last, request, stored);

      request.abort();
      if (isTooLate) {
        this.#shown.messages = undefined;
        this.#shown.problem = undefined;
        throw abortError();
      }

      // The room has refused these decisions or outputs, so the chat shows that the calls still wait.
      if (hasAnswered && cause instanceof ChannelError && cause.status === "error") {
        this.#pushed = last;
        this.#shown.messages = undefined;
      }
      throw this.#errorFor(cause);
    }
  }

  async reconnectToStream({ abortSignal }: Abortable): Promise<ReadableStream<Chunk> | null> {
    const [pushError, replayed, problem] = [this.#pushError, this.#replayed, this.#problem];
    this.#pushError = undefined;
    this.#replayed = undefined;
    this.#resumes++;
    this.#shown.problem = problem;
    if (problem !== undefined) throw new Error(problem);
    if (pushError !== undefined) throw pushError;

    const state = this.#state;
    const answer = state?.messages.at(-1);
    if (state === undefined || answer === undefined) return null;
    if (state.answer !== "writing" && answer !== replayed) return null;

    return this.#streamFrom(emptyAnswer(answer.id), this.#begin(state.messages, abortSignal), answer);
  }

  get #state(): StoredChat | undefined {
    // `withAnswers` takes only channels with this state.
    return this.#room.get().state as StoredChat | undefined;
  }

  /** The error that the chat should show. A lost connection is none, because the client joins again. */
  get #problem(): string | undefined {
    const { status, error, hasEnded } = this.#room.get();
    if (hasEnded) return "room ended";
    if (status === "closed") return error?.reason ?? "closed";

    const { answer, answerRefusal } = this.#state ?? {};
    if (answer === "failed") return answerRefusal ?? reasons.failed;
    return answer === "full" ? reasons.full : undefined;
  }

  /** If the join has failed, its reason says more than that of the push. */
  #errorFor(cause: unknown): unknown {
    if (!(cause instanceof ChannelError)) return cause;
    return new Error(this.#room.get().error?.reason ?? cause.reason ?? cause.status, { cause });
  }

  /** Resolves with the answer as far as the SDK has it. */
  async #send(last: Message, options: SendOptions): Promise<Message> {
    const stored = this.#state?.messages.at(-1);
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
        if (this.#chat !== undefined && this.#request === undefined && this.#resumes === resumes)
          this.#catchUpAfter(this.#room.push(actions.stop, { questionId: questionIdOf(messages) }));
      });
    };
    // This outlasts the request, because the SDK stays busy until a slow `onToolCall` has returned.
    stopSignal?.addEventListener("abort", onStop);

    request.signal.addEventListener("abort", () => {
      this.#request = undefined;
      this.#scheduleCatchUp();
    });
    return request;
  }

  #catchUpAfter(push: Promise<unknown>): void {
    const settled = (): void => {
      this.#pendingPushes--;
      this.#shown.messages = undefined;
      this.#scheduleCatchUp();
    };

    // If the push fails, the chat shows that the answer goes on, or that the call still waits.
    this.#pendingPushes++;
    push.then(settled, settled);
  }

  /** The SDK sends nothing until all calls have their answers. Meanwhile, a reload would lose a denial, and another tab could approve. */
  #pushNewAnswers(answer: Message | undefined): void {
    const messages = this.#state?.messages ?? [];
    if (answer === undefined || answer === this.#pushed || !hasNewAnswers(answer, messages.at(-1))) return;

    this.#pushed = answer;
    const push = this.#sender.store(answer, messages).catch((cause: unknown) => {
      if (!isNothingNew(cause)) this.#pushError = this.#errorFor(cause);
    });
    this.#catchUpAfter(push);
  }

  /** The changes of the room's answer after `start`. `past` is what the room had before, if the stream must catch up with that. */
  #streamFrom(start: Message, request: AbortController, past?: Message): ReadableStream<Chunk> {
    const messages = this.#state?.messages;
    if (messages?.at(-1)?.id === start.id) this.#show([...messages.slice(0, -1), start]);
    this.#shown.messages = undefined;
    this.#shown.problem = undefined;

    const changes = new MessageChunks(start, past);
    /** Whether the SDK should read all chunks. An error of the stream discards those that wait. */
    let hasLastChunk = false;

    const forward = (stream: ReadableStreamDefaultController<Chunk>): void => {
      if (request.signal.aborted) return;

      const [state, problem] = [this.#state, this.#problem];
      const answer = state?.messages.at(-1);
      const chunks = answer && changes.advanceTo(answer, state?.answerInvalidCalls);
      if (chunks !== undefined) this.#shown.streamed = answer;
      for (const chunk of chunks ?? []) stream.enqueue(chunk);

      if (problem !== undefined) {
        this.#shown.problem = problem;
        // A retry can follow at once, and what it sends depends on the chat's last message.
        if (chunks === undefined && state !== undefined) this.#show(state.messages);
        stream.enqueue({ type: "error", errorText: problem });
        hasLastChunk = true;
      } else if (chunks !== undefined) {
        if (state?.answer === "writing") return;
        hasLastChunk = state?.answer === "done";
      }
      request.abort();
    };

    return new ReadableStream<Chunk>({
      start: (stream) => {
        stream.enqueue({ type: "start", messageId: start.id });
        request.signal.addEventListener("abort", () => {
          if (hasLastChunk) stream.close();
          // The answer was stopped, was replaced, or begins again. After an `AbortError`, the SDK is ready and shows no error.
          else stream.error(abortError());
        });

        // This forwards the current state at once, which can end the request.
        const unsubscribe = this.#room.subscribe(() => forward(stream));
        if (request.signal.aborted) unsubscribe();
        else request.signal.addEventListener("abort", unsubscribe);
      },
      cancel: () => {
        // Unless the request is over, a schema or callback of the page has thrown. Another request would only repeat that.
        if (!request.signal.aborted) this.#unreadableId = start.id;
        request.abort();
      },
    });
  }

  #show(messages: readonly Message[]): void {
    if (this.#chat !== undefined) showMessages(this.#chat, messages);
  }

  /** Waits for a timer, so that the SDK can first finish its request and send the approvals that it has. */
  #scheduleCatchUp(): void {
    if (this.#isCatchUpDue || this.#request !== undefined) return;

    this.#isCatchUpDue = true;
    setTimeout(() => {
      this.#isCatchUpDue = false;
      this.#catchUp();
    });
  }

  #catchUp(): void {
    const chat = this.#chat;
    if (chat === undefined || this.#request !== undefined || readChat(chat).isBusy) return;

    const state = this.#state;
    const stored = state?.messages.at(-1);
    const needsBrowser = state?.answerNeedsBrowser === true && state.messages !== this.#shown.messages;
    // The room's messages are about to replace the chat's, in which a tool may just have put its output.
    const last = needsBrowser ? readLatest(chat) : readChat(chat).last;

    if (this.#resets === this.#room.lease?.user?.resets) {
      this.#pushNewAnswers(last);
    } else {
      this.#resets = this.#room.lease?.user?.resets;
      this.#shown.messages = undefined;
      this.#shown.streamed = undefined;
      this.#show([]);
    }
    if (this.#pendingPushes > 0) return;

    const isFinished = needsBrowser && state.answer === "done" && stored !== undefined;
    this.#replayed = isFinished && needsReplay(stored, last, this.#shown.streamed) ? stored : undefined;

    // Not every time, so that a refused question stays on the page.
    if (state !== undefined && (state.messages !== this.#shown.messages || hasLateOutput(last, stored))) {
      this.#shown.messages = state.messages;
      this.#show(state.messages);
    }

    // A request is also the only way to give the chat an error.
    const problem = this.#problem;
    const hasStream = (state?.answer === "writing" || this.#replayed !== undefined) && problem === undefined;
    const isReadable = stored?.id !== this.#unreadableId;
    const hasNewError = problem !== this.#shown.problem || this.#pushError !== undefined;
    if ((hasStream && isReadable) || hasNewError) void chat.resumeStream();
  }
}

/** Whether the room has found nothing new in a page's decisions and outputs, as when another tab was first. */
function isNothingNew(cause: unknown): cause is ChannelError {
  return (
    cause instanceof ChannelError &&
    [reasons.notWaiting, reasons.noApproval, reasons.noOutput].some((one) => one === cause.reason)
  );
}

/** The SDK knows an abort by this name. In React Native, a signal has no `reason` that could serve. */
function abortError(): Error {
  return Object.assign(new Error("the request was aborted"), { name: "AbortError" });
}

function emptyAnswer(id: string): Message {
  return { id, role: "assistant", parts: [] };
}
