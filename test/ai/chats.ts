/** The same answers behind the SDK's HTTP route, and behind a room. */
import type { ChatInit, ChatTransport, ChatState as PageState, UIMessage, UIMessageChunk } from "ai7";
import { expect, onTestFinished, vi } from "vitest";
import { type AnswerOptions, type AnswerRefusal, type ChatState, withAnswers } from "../../src/ai.js";
import { chatTransport } from "../../src/ai-client.js";
import { connect } from "../../src/client-node.js";
import { channel, createEndpoint, memoryStore, type RoomHandle, socket } from "../../src/index.js";
import type { Sdk } from "./sdks.js";

export type Answer = (
  messages: UIMessage[],
) => ReadableStream<UIMessageChunk> | Promise<ReadableStream<UIMessageChunk>>;

export const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 4_000, interval: 10 });

export const chatChannel = channel()
  .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 60_000 })
  .join(() => {});

/** A stream of these values. An `Error` breaks it. */
export function streamOf<Value>(values: readonly (Value | Error)[]): ReadableStream<Value> {
  const rest = structuredClone([...values]);

  const source: UnderlyingDefaultSource<Value> = {
    pull(stream) {
      const value = rest.shift();
      if (value === undefined) stream.close();
      else if (value instanceof Error) stream.error(value);
      else stream.enqueue(value);
    },
  };
  // Without a queue, because an error discards what has not been read.
  return new ReadableStream(source, { highWaterMark: 0 });
}

/** Answers with one stream after the other, and keeps what it was asked. */
export function answersOf(requests: readonly (readonly (UIMessageChunk | Error)[])[]) {
  const prompts: UIMessage[][] = [];
  const answer: Answer = (messages) => {
    prompts.push(structuredClone(messages));
    return streamOf(requests[prompts.length - 1] ?? expect.fail("the model is asked too often"));
  };
  return { answer, prompts };
}

/** A transport whose `fetch` calls the route directly. */
export function httpRoute({ ai }: Sdk, answer: Answer): ChatTransport<UIMessage> {
  return new ai.DefaultChatTransport({
    fetch: async (_url, request) =>
      ai.createUIMessageStreamResponse({ stream: await answer(JSON.parse(String(request?.body)).messages) }),
  });
}

type Options = Partial<AnswerOptions<ChatState<UIMessage>, object, unknown, unknown, AnswerRefusal>>;

export async function startRoom({ ai }: Sdk, answer: Required<Options>["answer"], options: Options = {}) {
  const assistant = withAnswers(chatChannel, {
    readUIMessageStream: ai.readUIMessageStream,
    answer,
    ...options,
  });
  const logger = { debug() {}, info() {}, warn: vi.fn(), error: vi.fn() };
  const sockets = {
    "/socket": socket({ connect: ({ params }) => ({ user: params.user }) }).channel("ai", assistant),
  };
  const endpoint = createEndpoint({ sockets, store: memoryStore(), logger });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  onTestFinished(() => endpoint.stop());

  const url = `ws://127.0.0.1:${port}/socket`;
  return {
    url,
    logger,
    /** Runs an action as a client without the transport would, and resolves with the reason of its refusal. */
    async refusalOf(action: string, payload: object): Promise<unknown> {
      const room: unknown = endpoint.room("ai");
      const { response } = await (room as RoomHandle).call(action, payload); // The channel's types leave out these actions.
      return Object(response).reason;
    },
    stored: async () => (await endpoint.room("ai").state()) ?? expect.fail("the room does not exist"),
    /** The transport of a further tab. */
    transport() {
      const client = connect(url);
      onTestFinished(() => client.disconnect());
      return chatTransport(client, "ai");
    },
  };
}

/** A chat of the SDK without a framework. It continues automatically after the results of tools. */
export function plainChat({ ai }: Sdk, init: ChatInit<UIMessage>) {
  const state: PageState<UIMessage> = {
    status: "ready",
    error: undefined,
    messages: [],
    pushMessage: (message) => state.replaceMessage(state.messages.length, message),
    popMessage: () => void state.messages.pop(),
    replaceMessage: (index, message) => {
      state.messages[index] = structuredClone(message);
    },
    snapshot: (value) => structuredClone(value),
  };

  return new (class extends ai.AbstractChat<UIMessage> {})({
    ...init,
    state,
    sendAutomaticallyWhen: ai.lastAssistantMessageIsCompleteWithToolCalls,
  });
}

/** The messages as JSON has them, without their ids, which each side makes up. */
export function contentOf(messages: readonly { id: string }[]): unknown {
  return JSON.parse(JSON.stringify(messages.map(({ id: _id, ...content }) => content)));
}
