import type { UntypedChannelBinding } from "../../client/bindings/channel-binding.js";
import type { Message } from "../chat-state.js";
import { errorFor, isNothingNew, problemOf, stateOf } from "./chat-room.js";
import { type FollowedChat, readChat, readLatest, showMessages } from "./chat-view.js";
import type { Sender } from "./sender.js";
import { hasLateOutput, hasNewAnswers, needsReplay } from "./tool-answers.js";

/** What a chat has got from the room. */
interface Shown {
  /** Identifies the chat: the result of `useChat` is new in each render. */
  readonly resumeStream?: unknown;
  messages?: Message[] | undefined;
  problem?: string | undefined;
  /** The latest answer that has gone through a stream, and so through `onToolCall`. */
  streamed?: Message | undefined;
}

/** Keeps the SDK's chat up to date between requests. It asks the SDK for a new request if the model is writing, or a tool waits for the browser. */
export class ChatMirror {
  shown: Shown = {};
  /** The chat's answer whose decisions and outputs were last pushed outside a request, or refused in one. */
  pushed: Message | undefined = undefined;
  /** The answer whose stream the SDK has refused. */
  unreadableId: string | undefined = undefined;
  readonly #room: UntypedChannelBinding;
  readonly #sender: Sender;
  readonly #hasRequest: () => boolean;
  #chat: FollowedChat | undefined = undefined;
  /** Stops, decisions and outputs that were pushed outside a request, and have no reply yet. */
  #pendingPushes = 0;
  /** Why the room has refused them, until the chat has that error. */
  #pushError: unknown = undefined;
  /** The finished answer that the next request streams once more. */
  #replayed: Message | undefined = undefined;
  #isCatchUpDue = false;
  /** The user's `resets` when the chat was last emptied. */
  #resets: number | undefined;

  constructor(room: UntypedChannelBinding, sender: Sender, hasRequest: () => boolean) {
    this.#room = room;
    this.#sender = sender;
    this.#hasRequest = hasRequest;
    this.#resets = room.lease?.user?.resets;
  }

  get isFollowing(): boolean {
    return this.#chat !== undefined;
  }

  follow(chat: FollowedChat): () => void {
    const { resumeStream } = chat;
    if (resumeStream !== this.shown.resumeStream) this.shown = { resumeStream };
    this.#chat = chat;
    // Makes an effect of Vue or Svelte run again when the chat changes, as one of React does.
    readChat(chat);

    const unsubscribe = this.#room.subscribe(() => this.scheduleCatchUp());
    this.scheduleCatchUp();

    return () => {
      unsubscribe();
      if (this.#chat === chat) this.#chat = undefined;
    };
  }

  /** For the request that `#catchUp` has asked for. Throws the error that the chat should show, or returns the answer to stream again. */
  takeReplayOrThrow(): Message | undefined {
    const [pushError, replayed, problem] = [this.#pushError, this.#replayed, problemOf(this.#room)];
    this.#pushError = undefined;
    this.#replayed = undefined;
    this.shown.problem = problem;

    if (problem !== undefined) throw new Error(problem);
    if (pushError !== undefined) throw pushError;
    return replayed;
  }

  catchUpAfter(push: Promise<unknown>): void {
    const settled = (): void => {
      this.#pendingPushes--;
      this.shown.messages = undefined;
      this.scheduleCatchUp();
    };

    // If the push fails, the chat shows that the answer goes on, or that the call still waits.
    this.#pendingPushes++;
    push.then(settled, settled);
  }

  /** The SDK sends nothing until all calls have their answers. Meanwhile, a reload would lose a denial, and another tab could approve. */
  #pushNewAnswers(answer: Message | undefined): void {
    const messages = stateOf(this.#room)?.messages ?? [];
    if (answer === undefined || answer === this.pushed || !hasNewAnswers(answer, messages.at(-1))) return;

    this.pushed = answer;
    const push = this.#sender.store(answer, messages).catch((cause: unknown) => {
      if (!isNothingNew(cause)) this.#pushError = errorFor(this.#room, cause);
    });
    this.catchUpAfter(push);
  }

  show(messages: readonly Message[]): void {
    if (this.#chat !== undefined) showMessages(this.#chat, messages);
  }

  /** Waits for a timer, so that the SDK can first finish its request and send the approvals that it has. */
  scheduleCatchUp(): void {
    if (this.#isCatchUpDue || this.#hasRequest()) return;

    this.#isCatchUpDue = true;
    setTimeout(() => {
      this.#isCatchUpDue = false;
      this.#catchUp();
    });
  }

  #catchUp(): void {
    const chat = this.#chat;
    if (chat === undefined || this.#hasRequest() || readChat(chat).isBusy) return;

    const state = stateOf(this.#room);
    const stored = state?.messages.at(-1);
    const needsBrowser = state?.answerNeedsBrowser === true && state.messages !== this.shown.messages;
    // The room's messages are about to replace the chat's, in which a tool may just have put its output.
    const last = needsBrowser ? readLatest(chat) : readChat(chat).last;

    if (this.#resets === this.#room.lease?.user?.resets) {
      this.#pushNewAnswers(last);
    } else {
      this.#resets = this.#room.lease?.user?.resets;
      this.shown.messages = undefined;
      this.shown.streamed = undefined;
      this.show([]);
    }
    if (this.#pendingPushes > 0) return;

    const isFinished = needsBrowser && state.answer === "done" && stored !== undefined;
    this.#replayed = isFinished && needsReplay(stored, last, this.shown.streamed) ? stored : undefined;

    // Not every time, so that a refused question stays on the page.
    if (state !== undefined && (state.messages !== this.shown.messages || hasLateOutput(last, stored))) {
      this.shown.messages = state.messages;
      this.show(state.messages);
    }

    // A request is also the only way to give the chat an error.
    const problem = problemOf(this.#room);
    const hasStream = (state?.answer === "writing" || this.#replayed !== undefined) && problem === undefined;
    const isReadable = stored?.id !== this.unreadableId;
    const hasNewError = problem !== this.shown.problem || this.#pushError !== undefined;
    if ((hasStream && isReadable) || hasNewError) void chat.resumeStream();
  }
}
