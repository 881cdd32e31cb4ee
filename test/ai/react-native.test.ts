/** The transport with what React Native has: its signals have no `reason` and no `throwIfAborted`. The SDK itself needs web streams. */
import { AbortController } from "abort-controller";
import { expect, it, onTestFinished, vi } from "vitest";
import { openTab } from "../support/ai/tabs.js";
import { eventually, startRoom, streamOf } from "./chats.js";
import { sdks } from "./sdks.js";
import { answer, step, text } from "./streams.js";

it.each(sdks)("asks, and follows another tab's stop without an error, with version $version", async (sdk) => {
  const endless = () =>
    streamOf(step(text("t")).slice(0, 4)).pipeThrough(new TransformStream(), { preventClose: true });
  const room = await startRoom(sdk, (messages) =>
    messages.length === 1 ? streamOf(answer(step(text("t")))) : endless(),
  );
  const onError = vi.fn();
  const { chat } = openTab(sdk, room.url, "ai", { onError });

  /** The server shares this process, so only the page's own calls get the other class. */
  function ask(text: string): Promise<void> {
    vi.stubGlobal("AbortController", AbortController);
    const sent = chat.sendMessage({ id: text, parts: [{ type: "text", text }] });
    vi.unstubAllGlobals();
    return sent;
  }
  onTestFinished(() => void vi.unstubAllGlobals());

  await ask("first");
  expect(chat.lastMessage?.parts.at(-1)).toMatchObject({ text: "\nText t ends.", state: "done" });

  const sent = ask("second");
  await eventually(() => chat.status).toBe("streaming");
  await room.refusalOf("chat_stop", { questionId: "second" });
  await sent;

  expect([chat.status, onError.mock.calls]).toEqual(["ready", []]);
});
