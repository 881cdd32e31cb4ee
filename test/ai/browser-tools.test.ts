/** Tools whose output comes from `addToolOutput`. `guides.test.ts` has the main case. */
import { type UseChatHelpers, useChat } from "@ai-sdk/react";
import type { UIMessage } from "ai";
import type { UIMessageChunk } from "ai7";
import { createElement, useEffect } from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type Chat, createChat, type Init, openTab } from "../support/ai/tabs.js";
import { openReactPage } from "../support/browser/react-page.js";
import { releaseVariants } from "../support/rounds.js";
import { deferred, until } from "../support/wait.js";
import { answersOf, contentOf, eventually, startRoom, streamOf } from "./chats.js";
import { type Sdk, sdk6, sdk7 } from "./sdks.js";
import { answer, approval, call, result, step, text } from "./streams.js";

const ending = answer(step(text("t")));
const question = { id: "q", parts: [{ type: "text", text: "Go" }] };

const give = (chat: Chat, toolCallId: string, output: unknown) =>
  chat.addToolOutput({ tool: "find", toolCallId, output });

/** The output, error or state of each call. */
const callsOf = (message: { parts: object[] } | undefined) =>
  message?.parts
    .map(Object)
    .flatMap(({ toolCallId, output, errorText, state }) =>
      toolCallId ? (output ?? errorText ?? state) : [],
    );

/** A room whose tool `find` runs in the browser. */
async function start(sdk: Sdk, ...requests: UIMessageChunk[][]) {
  const model = answersOf(requests);
  const room = await startRoom(sdk, model.answer, { browserTools: ["find"], bytesMax: 5_000 });
  const storedCalls = async () => callsOf((await room.stored()).messages[1]);
  const onError = vi.fn();

  const open = (init: Init = {}) =>
    openTab(sdk, room.url, "ai", {
      sendAutomaticallyWhen: sdk.ai.lastAssistantMessageIsCompleteWithToolCalls,
      onError,
      ...init,
    });

  return {
    ...room,
    open,
    onError,
    storedCalls,
    prompts: model.prompts,
    /** Asks without a tab, and resolves with the id of the finished answer. */
    async ask() {
      await room.refusalOf("chat_ask", question);
      await eventually(room.stored).toMatchObject({ answer: "done" });
      return (await room.stored()).messages[1]?.id;
    },
    async expectEnding(...chats: Chat[]) {
      await eventually(async () => JSON.stringify(await room.stored())).toMatch(
        /Text t ends.*"answer":"done"/,
      );
      const expected = ["ready", contentOf((await room.stored()).messages)];

      for (const chat of chats)
        await eventually(() => [chat.status, contentOf(chat.messages)]).toEqual(expected);
      expect(onError).not.toHaveBeenCalled();
      expect(model.prompts).toHaveLength(requests.length);
    },
  };
}

const untilWaiting = (chat: Chat) =>
  until(
    () => chat.status === "ready" && callsOf(chat.lastMessage)?.includes("input-available"),
    "a call waits",
  );

describe.each([sdk7, ...releaseVariants(sdk6)])("version $version", (sdk) => {
  it("runs a call that has waited for a tab, but not one that has its result", async () => {
    const room = await start(sdk, answer(step(call("a"), result("a"), call("b"))), ending);
    await room.ask();

    const onToolCall = vi.fn(({ toolCall }) => void give(chat, toolCall.toolCallId, toolCall.input.query));
    const { chat }: { chat: Chat } = room.open({ onToolCall });

    await room.expectEnding(chat);
    expect(onToolCall).toHaveBeenCalledOnce();
    expect(callsOf(room.prompts[1]?.at(-1))).toEqual(["found", "Rome"]);
  });

  it("runs no callback on load for a last call of a tool that isn't open to browsers", async () => {
    const room = await start(sdk, answer(step(call("a", { toolName: "show" }))));
    await room.ask();

    const callback = vi.fn();
    await untilWaiting(room.open({ onToolCall: callback, onFinish: callback }).chat);

    expect(callback).not.toHaveBeenCalled();
  });

  it("runs a call that has replaced a failed attempt while the tab wasn't following", async () => {
    const room = await start(
      sdk,
      [...step(text("half")), { type: "error", errorText: "overloaded" }],
      answer(step(call("a"))),
    );
    const transport = room.transport();
    const onToolCall = vi.fn();
    const chat = createChat(sdk, { transport, onToolCall });
    const unfollow = transport.follow(chat);
    await chat.sendMessage({ text: "Go" });
    unfollow();

    await room.refusalOf("chat_continue", { id: chat.lastMessage?.id, approvals: [] });
    await eventually(room.stored).toMatchObject({ answer: "done" });
    await untilWaiting(room.open().chat);
    onTestFinished(transport.follow(chat));

    await eventually(() => onToolCall.mock.calls.length).toBe(1);
  });

  it("doesn't retry a failed answer because a slow tab's tool has finished", async () => {
    const room = await start(sdk, answer(step(call("a"))), [{ type: "error", errorText: "overloaded" }]);
    const onFinish = vi.fn();
    const [first, slow] = [room.open().chat, room.open({ onFinish }).chat];
    await room.ask();
    await Promise.all([first, slow].map(untilWaiting));
    await give(first, "a", "first");
    await eventually(() => [slow.error?.message, callsOf(slow.lastMessage)]).toEqual([
      "answer failed",
      ["first"],
    ]);

    onFinish.mockClear();
    await give(slow, "a", "late");

    await eventually(() => onFinish.mock.calls).toMatchObject([[{ isAbort: true }]]);
    await eventually(() => [slow.error?.message, callsOf(slow.lastMessage)]).toEqual([
      "answer failed",
      ["first"],
    ]);
    expect(room.prompts).toHaveLength(2);
  });

  it("takes the first of two tabs' outputs, and shows it in both", async () => {
    const room = await start(sdk, answer(step(call("a"))), ending);
    const [first, second, slow] = [room.open().chat, room.open().chat, room.open().chat];
    await room.ask();
    await Promise.all([first, second, slow].map(untilWaiting));

    await Promise.all([give(first, "a", "first"), give(second, "a", "second")]);
    await room.expectEnding(first, second, slow);

    await give(slow, "a", "late");
    await room.expectEnding(slow);
    expect(await room.storedCalls()).toEqual(callsOf(room.prompts[1]?.at(-1)));
  });

  it("lets the slower of two tabs follow the answer without an abort, and without its own body", async () => {
    const model = answersOf([answer(step(call("a"))), ending]);
    const bodies: unknown[] = [];
    const held = deferred();
    const room = await startRoom(
      sdk,
      async (messages, { body }) => {
        if (bodies.push(body) === 2) await held.promise;
        return model.answer(messages);
      },
      { browserTools: ["find"], bodySchema: z.object({ model: z.string() }) },
    );
    const onFinish = vi.fn();
    const sendAutomaticallyWhen = sdk.ai.lastAssistantMessageIsCompleteWithToolCalls;
    /** Holds back the asking tab's output until the other one's has arrived. */
    async function body() {
      await until(() => bodies.length !== 1, "no call waits");
      return { model: "picked" };
    }
    const asking = openTab(sdk, room.url, "ai", { sendAutomaticallyWhen, onFinish }, { body }).chat;
    const idle = openTab(sdk, room.url, "ai", { sendAutomaticallyWhen }, { body: { model: "idle" } }).chat;
    await asking.sendMessage({ text: "Go" });
    await untilWaiting(idle);

    await Promise.all([give(asking, "a", "slower"), give(idle, "a", "first")]);
    await eventually(() => callsOf(asking.lastMessage)).toEqual(["first"]);
    held.resolve();

    await eventually(() => onFinish.mock.calls).toMatchObject([[{ isAbort: false }], [{ isAbort: false }]]);
    expect(bodies).toEqual([{ model: "picked" }, { model: "picked" }]);
  });

  it("stops for all tabs while onToolCall is running", async () => {
    const room = await start(sdk, answer(step(call("a"))));
    const tool = deferred();
    const onToolCall = vi.fn(() => tool.promise);
    await room.ask();
    const { chat } = room.open({ onToolCall });
    await eventually(() => onToolCall.mock.calls.length).toBe(1);

    void chat.stop();

    await eventually(room.stored).toMatchObject({ answer: "stopped" });
    tool.resolve();
  });

  it("says what is missing if the page sends while a call waits", async () => {
    const { chat } = (await start(sdk, answer(step(call("a"))))).open();
    await chat.sendMessage({ text: "Go" });

    await chat.sendMessage();

    expect(chat.error?.message).toBe("tool output missing");
  });

  it("goes on if two tabs answer one call each at the same time", async () => {
    const room = await start(sdk, answer(step(call("a"), call("b"))), ending);
    const [first, second] = [room.open().chat, room.open().chat];
    await room.ask();
    await Promise.all([first, second].map(untilWaiting));

    await Promise.all([give(first, "a", 1), give(second, "b", 2)]);

    await room.expectEnding(first, second);
    expect(await room.storedCalls()).toEqual([1, 2]);
  });

  it("stores outputs and errors, but doesn't ask the model unless the page does", async () => {
    const room = await start(sdk, answer(step(call("a"), call("b"))), ending);
    const { chat } = room.open({ sendAutomaticallyWhen: () => false });
    await chat.sendMessage({ text: "Go" });

    await give(chat, "a", 1);
    await chat.addToolOutput({ tool: "find", toolCallId: "b", state: "output-error", errorText: "no" });
    await eventually(room.storedCalls).toEqual([1, "no"]);
    expect([(await room.stored()).answer, room.prompts.length]).toEqual(["done", 1]);

    await chat.sendMessage();
    await room.expectEnding(chat);
  });

  it("keeps an output if the page asks its next question at once", async () => {
    const room = await start(sdk, answer(step(call("a"), call("b"))), ending);
    const { chat } = room.open();
    await chat.sendMessage({ text: "Go" });

    await give(chat, "a", 1);
    await chat.sendMessage({ text: "Next" });

    expect(callsOf(room.prompts[1]?.[1])).toEqual([1, "The call was interrupted. The tool may have run."]);
  });

  it.each(["output", "approval"])(
    "waits for an output and an approval in one step, the %s first",
    async (first) => {
      const pay = call("pay", { toolName: "pay" });
      const room = await start(
        sdk,
        answer(step(call("a"), pay, approval("pay"))),
        answer([result("pay")], step(text("t"))),
      );
      const { chat } = room.open();
      await chat.sendMessage({ text: "Go" });

      const steps = [
        () => give(chat, "a", 1),
        () => chat.addToolApprovalResponse({ id: "may-pay", approved: true }),
      ];
      for (const step of first === "output" ? steps : steps.reverse()) {
        const before = await room.storedCalls();
        await step();
        await eventually(room.storedCalls).not.toEqual(before);
      }

      await room.expectEnding(chat);
      expect(callsOf(room.prompts[1]?.at(-1))).toEqual([1, "approval-responded"]);
    },
  );

  it("doesn't run a tool with invalid input", async () => {
    const invalid: UIMessageChunk = {
      type: "tool-input-error",
      toolCallId: "a",
      toolName: "find",
      input: {},
      errorText: "bad",
    };
    const room = await start(sdk, answer(step(invalid), step(text("t"))));
    const onToolCall = vi.fn();
    const { chat } = room.open({ onToolCall });

    await chat.sendMessage({ text: "Go" });

    await room.expectEnding(chat);
    expect(onToolCall).not.toHaveBeenCalled();
  });

  it("shows why the room refuses an output, once, and lets the user answer again", async () => {
    const room = await start(sdk, answer(step(call("a"), call("b"))), ending);
    const { chat } = room.open();
    await chat.sendMessage({ text: "Go" });

    // The first is pushed by itself, and the second with a request of the SDK.
    for (const [index, id] of ["a", "b"].entries()) {
      await give(chat, id, "x".repeat(5_000));
      await eventually(() => callsOf(chat.lastMessage)?.[index]).toBe("input-available");
      await eventually(() => room.onError.mock.calls).toMatchObject([[{ message: "chat is full" }]]);

      room.onError.mockClear();
      await give(chat, id, id);
      await eventually(room.storedCalls).toContain(id);
    }
    await room.expectEnding(chat);
  });
});

describe("the room", () => {
  const outputFor = (toolCallId: string, step = 1) => ({
    toolCallId,
    step,
    state: "output-available",
    output: "forged",
  });

  it("takes an output only for a waiting call of an open tool, and nothing else of the call", async () => {
    const calls = [
      ...step(call("again"), result("again")),
      ...step(call("done"), result("done"), call("again"), call("ask"), approval("ask")),
      ...call("closed", { toolName: "pay" }),
      ...call("provider", { providerExecuted: true }),
    ];
    const room = await start(sdk7, answer(calls));
    const id = await room.ask();
    const before = await room.stored();
    const send = (...outputs: unknown[]) => room.refusalOf("chat_continue", { id, approvals: [], outputs });

    const ignored = [
      outputFor("again", 1),
      outputFor("done", 2),
      outputFor("ask", 2),
      outputFor("provider", 2),
      null,
    ];
    expect(await send(...ignored)).toBe("approval missing");
    expect(await send(outputFor("closed", 2))).toContain("the tool pay: add it to browserTools");
    expect(await room.stored()).toEqual(before);

    await send({ ...outputFor("again", 2), input: "other", preliminary: true, providerExecuted: true });
    await send({ ...outputFor("again", 2), output: "second" });
    expect((await room.stored()).messages[1]?.parts[4]).toEqual({
      ...before.messages[1]?.parts[4],
      state: "output-available",
      output: "forged",
    });
  });

  it("takes no output while the model is writing, because the server may be running the tool", async () => {
    const endless = () =>
      streamOf(step(call("a"))).pipeThrough(new TransformStream(), { preventClose: true });
    const room = await startRoom(sdk7, endless, { browserTools: ["find"] });
    await room.refusalOf("chat_ask", question);
    await eventually(async () => callsOf((await room.stored()).messages[1])).toEqual(["input-available"]);

    const id = (await room.stored()).messages[1]?.id;
    expect(await room.refusalOf("chat_continue", { id, approvals: [], outputs: [outputFor("a")] })).toBe(
      "nothing to continue",
    );
  });

  it("waits for the output of a browser's tool after its approval", async () => {
    const room = await start(sdk7, answer(step(call("a"), approval("a"))), ending);
    const { chat } = room.open();
    await chat.sendMessage({ text: "Go" });

    await chat.addToolApprovalResponse({ id: "may-a", approved: true });
    await eventually(room.storedCalls).toEqual(["approval-responded"]);
    await give(chat, "a", 1);

    await room.expectEnding(chat);
    expect(callsOf(room.prompts[1]?.at(-1))).toEqual([1]);
  });

  it("ends the waiting calls if a stop crosses the end of the answer", async () => {
    const room = await start(sdk7, answer(step(call("a"))));
    await room.ask();

    await room.refusalOf("chat_stop", { questionId: question.id });

    expect(await room.storedCalls()).toEqual(["The call was interrupted. The tool may have run."]);
  });
});

it("loses no output that a throttled useChat has not rendered yet", async () => {
  const room = await start(sdk6, answer(step(call("a"), call("b"), call("c"))));
  const transport = room.transport();
  const finished = deferred();

  let rendered: UseChatHelpers<UIMessage> | undefined;
  function Page() {
    const chat = useChat({ transport, experimental_throttle: 300, onFinish: finished.resolve });
    useEffect(() => transport.follow(chat), [chat]);
    rendered = chat;
    return null;
  }
  const page = await openReactPage();
  onTestFinished(() => page.close());
  await page.render(createElement(Page));

  const id = await room.ask();
  await finished.promise;
  await until(
    () => rendered?.status === "ready" && callsOf(rendered.messages[1])?.length === 3,
    "the calls wait",
  );

  // The page renders none of this before another tab's output arrives.
  rendered?.setMessages((messages) => messages);
  await rendered?.addToolOutput({ tool: "find", toolCallId: "a", output: 1 });
  await room.refusalOf("chat_continue", {
    id,
    approvals: [],
    outputs: [{ toolCallId: "b", step: 1, output: 2 }],
  });

  await eventually(room.storedCalls).toEqual([1, 2, "input-available"]);
});
