/** What a page sends besides the text of a question, and how the application refuses it. */
import type { UIMessage } from "ai7";
import { describe, expect, expectTypeOf, it, vi } from "vitest";
import { z } from "zod";
import { type AnswerOptions, type ChatState, withAnswers } from "../../src/ai.js";
import { channel, error } from "../../src/index.js";
import { openTab } from "../support/ai/tabs.js";
import { pass, useRoomCluster } from "../support/rooms/room-cluster.js";
import { answersOf, chatChannel, eventually, startRoom, streamOf } from "./chats.js";
import { sdk7 as sdk } from "./sdks.js";
import { answer, approval, call, result, step, text } from "./streams.js";

const { readUIMessageStream } = sdk.ai;
const says = () => streamOf(answer(step(text("t"))));
const question = { id: "q", parts: [{ type: "text", text: "A" }] };
const file = { type: "file", mediaType: "image/png", url: "https://files.example.com/ai/a.png" } as const;
const acceptFile = ({ url }: { url: string }, topic: string) =>
  url.startsWith(`https://files.example.com/${topic}/`);

describe("attachments", () => {
  it("stores a file without a text, and without fields that would reach the provider", async () => {
    const room = await startRoom(sdk, says, { acceptFile });
    const { chat } = openTab(sdk, room.url, "ai");

    await chat.sendMessage({
      text: "",
      files: [{ ...file, providerMetadata: { openai: { fileId: "other" } } }],
    });

    expect(chat.error).toBeUndefined();
    expect((await room.stored()).messages[0]?.parts).toEqual([file]);
  });

  it.each([
    ["https://example.com/ai/a.png", "file not allowed"],
    ["https://files.example.com/ai/../other/a.png", "file not allowed"],
    ["https://files.example.com/ai/%2e%2e/other/a.png", "file not allowed"],
    ["https://files.example.com/ai/..%2Fother/a.png", "file not allowed"],
    ["/ai/a.png", "file not allowed"],
    ["data:,a", "file not allowed"],
    [7, "invalid payload"],
  ])("refuses the URL %s", async (url, reason) => {
    const room = await startRoom(sdk, says, { acceptFile });

    expect(await room.refusalOf("chat_ask", { id: "q", parts: [{ ...file, url }] })).toBe(reason);
  });

  it("takes a small data: URL if the application does, but says what to do with a large one", async () => {
    const room = await startRoom(sdk, says, { acceptFile: () => true });
    const { chat } = openTab(sdk, room.url, "ai");
    const fileOf = (length: number) => ({ ...file, url: `data:image/png;base64,${"A".repeat(length)}` });
    const tooLarge = "file too large: upload it, and send its URL";

    expect(await room.refusalOf("chat_ask", { id: "q", parts: [fileOf(20_000)] })).toBe(tooLarge);
    // This one is also too large for a message.
    await chat.sendMessage({ files: [fileOf(3_000_000)] });
    expect(chat.error?.message).toBe(tooLarge);

    await chat.sendMessage({ files: [fileOf(100)] });
    expect(chat.error).toBeUndefined();
    expect((await room.stored()).messages).toMatchObject([{ parts: [fileOf(100)] }, { role: "assistant" }]);
  });

  it("doesn't take the promise of an asynchronous acceptFile for a yes", async () => {
    // @ts-expect-error The function must be synchronous.
    const room = await startRoom(sdk, says, { acceptFile: async () => false });

    expect(await room.refusalOf("chat_ask", { id: "q", parts: [file] })).toBe("action crashed");
    expect(JSON.stringify(room.logger.error.mock.calls)).toContain("acceptFile must return its value");
  });
});

describe("the data of a request", () => {
  const bodySchema = z.object({ model: z.string().default("small"), key: z.string().optional() });

  it("reaches answer as the output of its schemas", async () => {
    const given = vi.fn();
    const room = await startRoom(
      sdk,
      (messages, { body, metadata }) => {
        given(body, metadata, messages.at(-1)?.metadata);
        return says();
      },
      {
        bodySchema,
        metadataSchema: z.coerce.date(),
        messageMetadataSchema: z.object({ language: z.string() }),
      },
    );
    const { chat } = openTab(sdk, room.url, "ai");

    await chat.sendMessage(
      { text: "A", metadata: { language: "de", more: 1 } },
      { body: { key: "k", more: 1 }, metadata: 0 },
    );
    await chat.sendMessage({ text: "B" });

    expect(given.mock.calls).toEqual([
      [{ model: "small", key: "k" }, new Date(0), { language: "de" }],
      [{ model: "small" }, undefined, undefined],
    ]);
  });

  it("has the types of its schemas", () => {
    withAnswers(chatChannel, {
      readUIMessageStream,
      answer(_messages, task) {
        expectTypeOf(task.body.model).toEqualTypeOf<string>();
        expectTypeOf(task).not.toHaveProperty("metadata");
        return says();
      },
      bodySchema,
    });

    // A program can wrap an `answer` of this type, and rely on its stream.
    expectTypeOf<Awaited<ReturnType<AnswerOptions<ChatState<UIMessage>>["answer"]>>>().toHaveProperty(
      "pipeThrough",
    );

    // @ts-expect-error A schema is required.
    expect(() => withAnswers(chatChannel, { readUIMessageStream, answer: says, bodySchema: {} })).toThrow(
      "bodySchema",
    );
  });

  it("stays for approvals and retries, and is deleted when the answer is complete", async () => {
    const model = answersOf([
      answer(step(call("a"), approval("a"))),
      [result("a"), new Error("overloaded")],
      answer(step(text("t"))),
    ]);
    const bodies: unknown[] = [];
    const room = await startRoom(
      sdk,
      (messages, { body }) => {
        bodies.push(body);
        return model.answer(messages);
      },
      { bodySchema },
    );
    const { chat, states } = openTab(sdk, room.url, "ai");

    await chat.sendMessage({ text: "A" }, { body: { model: "large", key: "secret" } });
    await chat.addToolApprovalResponse({ id: "may-a", approved: true });
    await eventually(() => chat.error?.message).toBe("answer failed");
    await chat.sendMessage(undefined, { body: { model: "other" } });

    expect(bodies).toEqual(["large", "large", "other"].map((name) => ({ model: name, key: "secret" })));
    expect(states.at(-1)).toMatchObject({ answer: "done" });
    expect(JSON.stringify([states, await room.stored()])).not.toContain("secret");
  });

  it("stays for the retry of an answer that has not begun", async () => {
    const bodies: unknown[] = [];
    const room = await startRoom(
      sdk,
      (_messages, { body }) => (bodies.push(body) === 1 ? error({ reason: "later" }) : says()),
      { bodySchema },
    );
    const { chat } = openTab(sdk, room.url, "ai");

    await chat.sendMessage({ text: "A" }, { body: { model: "large" } });
    await chat.sendMessage();
    await chat.regenerate();

    expect(bodies).toEqual([{ model: "large" }, { model: "large" }, { model: "small" }]);
  });

  it("keeps the converted metadata of a question whose answer is regenerated", async () => {
    const room = await startRoom(sdk, says, {
      messageMetadataSchema: z.number().transform((ms) => new Date(ms)),
    });
    const { chat } = openTab(sdk, room.url, "ai");
    await chat.sendMessage({ text: "A", metadata: 0 });
    await eventually(() => chat.messages[0]?.metadata).toBe(new Date(0).toJSON());

    await chat.regenerate();

    expect([chat.error, (await room.stored()).messages[0]?.metadata]).toEqual([
      undefined,
      new Date(0).toJSON(),
    ]);
  });

  it("includes the body of the transport", async () => {
    const bodies: unknown[] = [];
    const answer = (_messages: unknown, { body }: { body: unknown }) => {
      bodies.push(body);
      return says();
    };
    const room = await startRoom(sdk, answer, { bodySchema });
    const { chat } = openTab(
      sdk,
      room.url,
      "ai",
      {},
      { body: async () => ({ model: "large", key: `k${bodies.length}` }) },
    );

    await chat.sendMessage({ text: "A" });
    await chat.sendMessage({ text: "B" }, { body: { model: "small" } });

    expect(bodies).toEqual([
      { model: "large", key: "k0" },
      { model: "small", key: "k1" },
    ]);
  });

  it("isn't sent if the user changes while the transport waits for its body", async () => {
    const model = vi.fn(says);
    const room = await startRoom(sdk, model, { bodySchema });
    async function body(): Promise<object> {
      params.user = "omar";
      await client.renewToken();
      return { key: "of the previous user" };
    }
    const { chat, client, params, states } = openTab(sdk, room.url, "ai", {}, { body });
    await eventually(() => states.length).toBeGreaterThan(0);

    await chat.sendMessage({ text: "A" });

    expect((await room.stored()).messages).toEqual([]);
    expect(model).not.toHaveBeenCalled();
  });

  it("is refused if it is invalid or too large, and the running answer goes on", async () => {
    const options = { bodySchema, messageMetadataSchema: z.string(), bytesMax: 5_000 };
    const room = await startRoom(sdk, () => new ReadableStream(), options);
    await room.refusalOf("chat_ask", question);
    const before = await room.stored();

    const refused: [object, string][] = [
      [{ request: { body: { model: 1 } } }, "invalid body"],
      [{ request: { body: "text" } }, "invalid body"],
      [{ request: { body: { unknownToTheSchema: "x".repeat(5_000) } } }, "chat is full"],
      [{ metadata: 1 }, "invalid metadata"],
      [{ metadata: "x".repeat(5_000) }, "chat is full"],
    ];
    for (const [fields, reason] of refused)
      expect(await room.refusalOf("chat_ask", { ...question, id: "next", ...fields })).toBe(reason);

    expect(await room.stored()).toEqual(before);
  });

  it("doesn't run an approved tool if the body of the approval is refused", async () => {
    const model = answersOf([answer(step(call("a"), approval("a")))]);
    const room = await startRoom(sdk, model.answer, { bodySchema });
    const sendAutomaticallyWhen = sdk.ai.lastAssistantMessageIsCompleteWithApprovalResponses;
    const { chat } = openTab(sdk, room.url, "ai", { sendAutomaticallyWhen });
    await chat.sendMessage({ text: "A" });

    await chat.addToolApprovalResponse({ id: "may-a", approved: true, options: { body: { model: 1 } } });

    await eventually(() => [chat.error?.message, chat.lastMessage?.parts[1]]).toMatchObject([
      "invalid body",
      { state: "approval-requested" },
    ]);
    expect(model.prompts).toHaveLength(1);
  });

  it("is dropped without a schema, with one warning that names the option", async () => {
    const room = await startRoom(sdk, () => new ReadableStream());

    for (const id of ["first", "second"]) {
      await room.refusalOf("chat_ask", {
        ...question,
        id,
        metadata: "secret",
        request: { body: { secret: 1 }, metadata: "secret" },
      });
      await room.refusalOf("chat_ask", { id, parts: [file] });
    }

    expect(JSON.stringify(await room.stored())).not.toContain("secret");
    expect(room.logger.warn.mock.calls.map(([, { fix }]) => fix.split(" ").at(-1))).toEqual([
      "messageMetadataSchema",
      "bodySchema",
      "metadataSchema",
      "acceptFile",
    ]);
  });

  describe("in a cluster", () => {
    const cluster = useRoomCluster();
    const room = channel()
      .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 600_000 })
      .join();
    const plain = { readUIMessageStream, answer: () => new ReadableStream() };
    const view = (state: object) => ({ all: state });

    it.each([
      ["a view before withAnswers", withAnswers(room.view(view), plain)],
      ["a view after withAnswers", withAnswers(room, plain).view(view)],
      ["no schema yet", withAnswers(room, plain)],
    ])("reaches no client of a node with %s", async (_what, other) => {
      const first = await cluster().start(withAnswers(room, { ...plain, bodySchema }));
      const ada = await first.join("room:1");
      await ada.ask("chat_ask", { ...question, request: { body: { key: "secret" } } });

      const bob = await (await cluster().start(other)).join("room:1", "Bob");
      await pass(1_000);

      expect(JSON.stringify(bob.state)).toContain("writing");
      expect(JSON.stringify([ada.events, bob.events])).not.toContain("secret");
    });

    it("refuses the answer if the node that takes over has another schema", async () => {
      const first = await cluster().start(withAnswers(room, { ...plain, bodySchema }));
      await (await first.join("room:1")).ask("chat_ask", {
        ...question,
        request: { body: { model: "old" } },
      });
      first.kill();

      const next = withAnswers(room, { ...plain, bodySchema: z.object({ model: z.literal("new") }) });
      const bob = await (await cluster().start(next)).join("room:1", "Bob");
      await pass(20_000);

      expect(bob.state).toMatchObject({ answer: "failed", answerRefusal: "invalid body" });
    });
  });
});

describe("a refusal of answer", () => {
  it("shows its reason in all tabs, isn't logged, and leaves an approved call for the retry", async () => {
    const model = answersOf([answer(step(call("a"), approval("a"))), answer([result("a")], step(text("t")))]);
    let hasQuota = true;
    const room = await startRoom(sdk, (messages) =>
      hasQuota ? model.answer(messages) : error({ reason: "no quota" }),
    );
    const [first, second] = [openTab(sdk, room.url, "ai").chat, openTab(sdk, room.url, "ai").chat];
    const errors = () => [first.error?.message, second.error?.message];
    await first.sendMessage({ text: "A" });

    hasQuota = false;
    await first.addToolApprovalResponse({ id: "may-a", approved: true });
    await eventually(errors).toEqual(["no quota", "no quota"]);
    expect([room.logger.error.mock.calls, room.logger.warn.mock.calls]).toEqual([[], []]);

    hasQuota = true;
    await first.sendMessage();
    await eventually(errors).toEqual([undefined, undefined]);
    expect(model.prompts[1]?.at(-1)?.parts[1]).toMatchObject({ state: "approval-responded" });
    expect(await room.stored()).not.toHaveProperty("answerRefusal");
  });

  it.each([new Response(), error(), undefined])("needs a reason, and says so for %o", async (returned) => {
    const room = await startRoom(sdk, () => returned as never);
    const { chat } = openTab(sdk, room.url, "ai");

    await chat.sendMessage({ text: "A" });

    expect(chat.error?.message).toBe("answer failed");
    expect(JSON.stringify(room.logger.error.mock.calls)).toContain("answer must return a stream");
  });
});
