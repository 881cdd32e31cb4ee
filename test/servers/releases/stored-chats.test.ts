/** The AI chats that a release has stored open in every later release, and go on. `test/fixtures/releases/write-chats.ts` has written them. */

import type { UIMessage } from "ai7";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type ChatState, withAnswers } from "../../../src/ai.js";
import { channel, createEndpoint, fileStore, socket } from "../../../src/index.js";
import { streamOf } from "../../ai/chats.js";
import { sdk6 as sdk } from "../../ai/sdks.js";
import { answer, result, step, text } from "../../ai/streams.js";
import { type Chat, openTab } from "../../support/ai/tabs.js";
import { readStored, releasesWithChats, releasesWithRevocations } from "../../support/releases/releases.js";
import { startFolder } from "../../support/stores/lasting-stores.js";

const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 20_000 });

/** Starts a node of today, with options that the release didn't have. */
async function startOn(files: object, topic: string) {
  const folder = await startFolder();
  onTestFinished(() => folder.end());
  await folder.restore(JSON.stringify(files));

  const chat = channel()
    .state((): ChatState<UIMessage> => ({ messages: [] }))
    .join();
  const assistant = withAnswers(chat, {
    readUIMessageStream: sdk.ai.readUIMessageStream,
    bodySchema: z.object({ model: z.string().default("small") }),
    browserTools: topic === "chat:output" ? ["find"] : [],
    answer: (_messages, { body }) =>
      streamOf(
        answer(["chat:approval", "chat:file"].includes(topic) ? [result("a")] : [], step(text(body.model))),
      ),
  });

  const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() };
  const sockets = { "/socket": socket().channel("chat:*", assistant) };
  const endpoint = createEndpoint({ sockets, store: fileStore({ folder: folder.address }), logger });
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  return { url: `ws://127.0.0.1:${port}/socket`, logger };
}

/** What the user does to make each chat go on. */
const nextSteps: Record<string, ((chat: Chat) => unknown) | undefined> = {
  "chat:done": (chat) => chat.sendMessage({ text: "More" }),
  "chat:approval": (chat) => chat.addToolApprovalResponse({ id: "may-a", approved: true }),
  "chat:output": async (chat) => {
    await chat.addToolOutput({ tool: "find", toolCallId: "a", output: "found" });
    await chat.sendMessage();
  },
  "chat:failed": (chat) => chat.sendMessage(),
  "chat:writing": undefined,
};

describe.each(releasesWithChats)("the chats of release %s", (version) => {
  const { states, files } = JSON.parse(readStored(version, "chats.json"));

  it.each(Object.entries(nextSteps))("shows %s, which goes on", async (topic, nextStep) => {
    const { url, logger } = await startOn(files, topic);
    const { chat } = openTab(sdk, url, topic);
    const [question, stored] = states[topic].messages;

    if (nextStep !== undefined) {
      await eventually(() => [chat.status, chat.messages]).toEqual([
        topic === "chat:failed" ? "error" : "ready",
        [question, stored],
      ]);
      await nextStep(chat);
    }

    await eventually(() => [chat.status, chat.lastMessage?.parts.at(-1)]).toMatchObject([
      "ready",
      { text: "\nText small ends." },
    ]);
    expect(chat.messages[0]).toEqual(question);
    expect(chat.messages[1]?.parts[1]).toMatchObject({
      toolCallId: "a",
      input: { query: "Rome" },
      output: "found",
    });
    expect(logger.error).not.toHaveBeenCalled();
  });
});

it.each(releasesWithRevocations)(
  "a chat of release %s keeps its file, and goes on with its body",
  async (version) => {
    const { states, files } = JSON.parse(readStored(version, "chats.json"));
    const { url } = await startOn(files, "chat:file");
    const { chat } = openTab(sdk, url, "chat:file");

    await eventually(() => [chat.status, chat.messages]).toEqual(["ready", states["chat:file"].messages]);
    await chat.addToolApprovalResponse({ id: "may-a", approved: true });

    await eventually(() => chat.lastMessage?.parts.at(-1)).toMatchObject({ text: "\nText large ends." });
    expect(chat.messages[0]?.parts[0]).toMatchObject({ type: "file", url: "https://files.example/map.png" });
  },
);
