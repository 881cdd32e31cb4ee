/** The same streams go through the SDK's HTTP route and through a room. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { ChatInit, UIMessage, UIMessageChunk } from "ai7";
import { MockLanguageModelV3 } from "ai7/test";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releaseVariants } from "../support/rounds.js";
import {
  type Answer,
  answersOf,
  contentOf,
  eventually,
  httpRoute,
  plainChat,
  startRoom,
  streamOf,
} from "./chats.js";
import { type Sdk, sdk6, sdk7 } from "./sdks.js";
import { answer, call, earlyEnds, result, scripts, source, step, text } from "./streams.js";

type Chat = ReturnType<typeof plainChat>;
type Room = Awaited<ReturnType<typeof startRoom>>;

function openTab(sdk: Sdk, room: Room, init: ChatInit<UIMessage> = {}): Chat {
  const transport = room.transport();
  const chat = plainChat(sdk, { ...init, transport });
  onTestFinished(transport.follow(chat));
  return chat;
}

/** Asks, and decides on each call that waits. */
async function converse({ ai }: Sdk, chat: Chat): Promise<void> {
  await chat.sendMessage({ text: "Go" });

  const calls = chat.lastMessage?.parts.filter(ai.isToolUIPart) ?? [];
  const waiting = calls.filter((part) => part.state === "approval-requested");
  for (const { approval, toolCallId } of waiting)
    await chat.addToolApprovalResponse({ id: approval.id, approved: toolCallId !== "denied" });

  if (waiting.length > 0) await chat.sendMessage();
}

/** The route leaves a text that is cut off `streaming` for good. A room marks it as `done`. */
function withClosedTexts(messages: UIMessage[]): unknown {
  return JSON.parse(JSON.stringify(contentOf(messages)).replaceAll('"state":"streaming"', '"state":"done"'));
}

describe.each([sdk7, ...releaseVariants(sdk6)])("version $version", (sdk) => {
  const ownScripts = scripts.filter(({ sinceVersion = 6 }) => sinceVersion <= sdk.version);

  async function throughRoute(requests: readonly UIMessageChunk[][]) {
    const { answer, prompts } = answersOf(requests);
    const finished: UIMessage[] = [];
    const chat = plainChat(sdk, {
      transport: httpRoute(sdk, answer),
      onFinish: ({ message }) => finished.push(message),
    });

    await converse(sdk, chat);
    await eventually(() => finished.length).toBe(requests.length);
    expect(chat.error).toBeUndefined();
    return { chat, prompts, finished };
  }

  it("has a stream for each type of chunk", () => {
    const folder = dirname(createRequire(import.meta.url).resolve(`${sdk.name}/package.json`));
    const schema = readFileSync(join(folder, "src/ui-message-stream/ui-message-chunks.ts"), "utf8");
    // Only the outermost objects of the union are chunks.
    const known = [...schema.matchAll(/^ {8}type: z\.literal\('(.+)'\)/gm)].map(([, type]) => type);
    const chunks = [...ownScripts.flatMap(({ requests }) => requests), ...Object.values(earlyEnds)].flat();
    const covered = chunks.map(({ type }) => type).filter((type) => !type.startsWith("data-"));

    expect(new Set(covered)).toEqual(new Set(known));
  });

  it.each(ownScripts)("shows, stores and asks the same for $name", async ({ requests }) => {
    const route = await throughRoute(requests);
    const expected = contentOf(route.chat.messages);

    const { answer, prompts } = answersOf(requests);
    const room = await startRoom(sdk, answer);
    const onError = vi.fn();
    const finished: UIMessage[] = [];
    const chat = openTab(sdk, room, { onError, onFinish: ({ message }) => finished.push(message) });
    await converse(sdk, chat);

    await eventually(async () => contentOf((await room.stored()).messages)).toEqual(expected);
    await eventually(() => [chat.status, contentOf(chat.messages)]).toEqual(["ready", expected]);
    expect(prompts.map(contentOf)).toEqual(route.prompts.map(contentOf));
    expect(onError).not.toHaveBeenCalled();
    // The SDK has built this one from the chunks of the transport.
    expect(contentOf(finished.slice(-1))).toEqual(contentOf(route.finished.slice(-1)));
  });

  it("asks once for each step if several tabs continue automatically", async () => {
    const requests = [answer(step(call("a"), result("a"))), answer(step(text("t")))];
    const expected = contentOf((await throughRoute(requests)).chat.messages);

    const model = answersOf(requests);
    const onError = vi.fn();
    const room = await startRoom(sdk, async (messages) => {
      await eventually(() => tabs.every(({ status }) => status !== "ready")).toBe(true);
      return model.answer(messages);
    });
    const onToolCall = vi.fn();
    const tabs = [1, 2].map(() => openTab(sdk, room, { onError, onToolCall }));
    await tabs[0]?.sendMessage({ text: "Go" });

    for (const tab of tabs)
      await eventually(() => [tab.status, contentOf(tab.messages)]).toEqual(["ready", expected]);
    expect(model.prompts).toHaveLength(2);
    expect(onError).not.toHaveBeenCalled();
    expect(onToolCall.mock.calls.length, "onToolCall runs in every tab").toBeGreaterThanOrEqual(2);
  });

  /** The room shows what the route shows, and an error. A retry then replaces the half sentence. */
  async function expectFailure(first: Answer): Promise<void> {
    const route = plainChat(sdk, { transport: httpRoute(sdk, first) });
    await route.sendMessage({ text: "Go" });
    expect(route.lastMessage?.parts).toMatchObject([{ type: "step-start" }, { type: "text" }]);

    const whole = answer(step(text("whole")));
    const room = await startRoom(sdk, vi.fn<Answer>(() => streamOf(whole)).mockImplementationOnce(first));
    const chat = openTab(sdk, room);
    await chat.sendMessage({ text: "Go" });

    expect(chat.error?.message).toBe("answer failed");
    await eventually(() => contentOf(chat.messages)).toEqual(withClosedTexts(route.messages));

    await chat.sendMessage();
    const expected = contentOf((await throughRoute([whole])).chat.messages);
    await eventually(() => [chat.status, contentOf(chat.messages)]).toEqual(["ready", expected]);
  }

  it.each(Object.entries(earlyEnds))("fails an answer that ends with %s", (_name, chunks) =>
    expectFailure(() => streamOf(chunks)),
  );

  it("fails an answer whose stream breaks", () =>
    expectFailure(() => streamOf([...step(text("t")).slice(0, 4), new Error("connection reset")])));

  type Chunks = ReturnType<typeof step>;
  const unended = step(text("t")).slice(0, 4);

  it.each<[string, Chunks]>([
    ["its step", [...step(text("t")).slice(0, -1), { type: "finish" }]],
    ["its text", [...unended.slice(1), { type: "finish" }]],
    ["its step and its text", [...unended, { type: "finish" }]],
  ])("completes an answer with a finish that has no reason, without the end of %s", async (_what, chunks) => {
    const route = plainChat(sdk, { transport: httpRoute(sdk, () => streamOf(chunks)) });
    const chat = openTab(sdk, await startRoom(sdk, () => streamOf(chunks)));
    await Promise.all([converse(sdk, route), converse(sdk, chat)]);

    const textsOf = ({ messages }: typeof chat) =>
      messages.map(({ parts }) => parts.flatMap((part) => (part.type === "text" ? part.text : [])));
    expect([chat.status, textsOf(chat)]).toEqual([route.status, textsOf(route)]);
    expect(chat.status).toBe("ready");
  });

  it.each<[string, Chunks]>([
    ["after it", [{ type: "finish" }, ...unended]],
    ["in a text after it", unended.toSpliced(1, 0, { type: "finish" })],
    ["before it", [...unended, { type: "finish", finishReason: "other" }, { type: "finish" }]],
  ])("fails an answer with a finish that has no reason, if a model is cut off %s", (_when, chunks) =>
    expectFailure(() => streamOf(chunks)),
  );

  /** `streamText` with a model whose stream ends after two words, and the given `finish`. */
  function modelEnding(unified?: string): Answer {
    const usage = { inputTokens: {}, outputTokens: {} };
    const end = [
      { type: "text-end", id: "t" },
      { type: "finish", finishReason: { unified }, usage },
    ];
    const outputs = [
      { type: "text-start", id: "t" },
      { type: "text-delta", id: "t", delta: "Half a" },
      ...(unified ? end : []),
    ];
    // The types of a model of version 6 lack `interrupted`.
    const model = new MockLanguageModelV3({
      doStream: async () => ({ stream: streamOf(outputs as never[]) }),
    });

    return () => sdk.ai.streamText({ model, prompt: "Go" }).toUIMessageStream();
  }

  it.each([undefined, "error", ...(sdk.version >= 7 ? ["interrupted"] : [])])(
    "fails an answer of streamText with the finish reason %s",
    (reason) => expectFailure(modelEnding(reason)),
  );

  it.each(["stop", "length", "content-filter", "tool-calls", "other"])(
    "completes an answer of streamText with the finish reason %s",
    async (reason) => {
      const route = plainChat(sdk, { transport: httpRoute(sdk, modelEnding(reason)) });
      const chat = openTab(sdk, await startRoom(sdk, modelEnding(reason)));
      await Promise.all([converse(sdk, route), converse(sdk, chat)]);

      expect([chat.status, contentOf(chat.messages)]).toEqual(["ready", contentOf(route.messages)]);
    },
  );

  it("shows the same after a stop", async () => {
    const chunks = [...step(call("a"), result("a")), ...step(text("t")).slice(0, 4)];
    const endless = () => streamOf(chunks).pipeThrough(new TransformStream(), { preventClose: true });
    const route = plainChat(sdk, { transport: httpRoute(sdk, endless) });
    const room = await startRoom(sdk, endless);
    const chat = openTab(sdk, room);

    for (const page of [route, chat]) {
      void page.sendMessage({ text: "Go" });
      await eventually(() => JSON.stringify(page.messages)).toContain("Text t");
      await page.stop();
    }

    await eventually(room.stored).toMatchObject({ answer: "stopped" });
    await eventually(() => [chat.status, contentOf(chat.messages)]).toEqual([
      "ready",
      withClosedTexts(route.messages),
    ]);
  });

  it("keeps the whole step of a tool's result when the user tries again", async () => {
    const first = step(call("a"), result("a"), text("after"), source);
    const { answer: ask, prompts } = answersOf([
      [...first, ...step(text("t")).slice(0, 4), new Error("reset")],
      text("u"),
    ]);
    const chat = openTab(sdk, await startRoom(sdk, ask));
    await chat.sendMessage({ text: "Go" });
    await chat.sendMessage();

    await eventually(() => prompts.length).toBe(2);
    const route = await throughRoute([first, step(text("u"))]);
    expect(prompts.map(contentOf)).toEqual(route.prompts.map(contentOf));
  });

  it("asks again at once after an answer has failed while the model was reasoning", async () => {
    let output: ReadableStreamDefaultController<UIMessageChunk> | undefined;
    const reasoning = new ReadableStream<UIMessageChunk>({
      start(stream) {
        output = stream;
        stream.enqueue({ type: "reasoning-start", id: "r" });
      },
    });
    const room = await startRoom(
      sdk,
      vi.fn<Answer>(() => streamOf(text("t"))).mockReturnValueOnce(reasoning),
    );
    const chat = openTab(sdk, room);

    const sent = chat.sendMessage({ text: "Go" });
    await eventually(() => chat.lastMessage?.parts).toMatchObject([{ type: "reasoning" }]);
    output?.error(new Error("reset"));
    await sent;
    await chat.sendMessage();

    expect(chat.error).toBeUndefined();
    expect(chat.lastMessage?.parts).toMatchObject([{ type: "text", state: "done" }]);
  });

  it("keeps a generated image as a URL, as the manual says, but not its bytes", async () => {
    const url = `data:image/png;base64,${"A".repeat(300_000)}`;
    const withImage = () => streamOf(answer(step({ type: "file", mediaType: "image/png", url })));
    const full = openTab(sdk, await startRoom(sdk, withImage));
    await full.sendMessage({ text: "Go" });
    expect(full.error?.message).toBe("chat is full");

    const uploads = new TransformStream<UIMessageChunk, UIMessageChunk>({
      transform: (chunk, output) =>
        output.enqueue(chunk.type === "file" ? { ...chunk, url: "https://example.com/a.png" } : chunk),
    });
    const chat = openTab(sdk, await startRoom(sdk, () => withImage().pipeThrough(uploads)));
    await chat.sendMessage({ text: "Go" });
    expect(chat.lastMessage?.parts.at(-1)).toMatchObject({ type: "file", url: "https://example.com/a.png" });
  });

  it("does not copy the answer for each word", async () => {
    const words = Array.from(
      { length: 3_000 },
      (): UIMessageChunk => ({ type: "text-delta", id: "t", delta: "word " }),
    );
    const { answer: ask } = answersOf([
      answer(step(call("a"), result("a")), step(text("t").toSpliced(1, 3, ...words))),
    ]);
    const room = await startRoom(sdk, ask);
    const clone = vi.spyOn(globalThis, "structuredClone");
    onTestFinished(() => clone.mockRestore());

    await openTab(sdk, room).sendMessage({ text: "Go" });

    expect((await room.stored()).messages[1]?.parts.at(-1)).toMatchObject({ text: "word ".repeat(3_000) });
    expect(clone.mock.calls.length).toBeLessThan(300);
  });
});
