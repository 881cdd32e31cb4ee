/** `follow` with the chats of `@ai-sdk/vue`, which change their messages in place. */
import { Chat as Chat6 } from "@ai-sdk/vue";
import { Chat as Chat7, useChat } from "ai-vue7";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { effectScope, unref, watchPostEffect } from "vue";
import type { RoomChatTransport } from "../../src/ai-client.js";
import { answersOf, contentOf, eventually, startRoom } from "./chats.js";
import { sdk6, sdk7 } from "./sdks.js";
import { answer, approval, call, result, step, text } from "./streams.js";

type Init = { transport: RoomChatTransport; onData(): void };

describe.each([
  { name: "Chat of version 6", sdk: sdk6, create: (init: Init) => new Chat6(init) },
  { name: "Chat of version 7", sdk: sdk7, create: (init: Init) => new Chat7(init) },
  { name: "useChat of version 7", sdk: sdk7, create: (init: Init) => useChat(init) },
])("$name", ({ sdk, create }) => {
  function openTab(transport: RoomChatTransport, onData = () => {}) {
    const scope = effectScope();
    onTestFinished(() => scope.stop());

    const chat = scope.run(() => {
      const chat = create({ transport, onData });
      watchPostEffect((onCleanup) => onCleanup(transport.follow(chat)));
      return chat;
    });
    return chat ?? expect.fail("the scope has not run");
  }

  it("follows a chat in two tabs, through a denial and an approval", async () => {
    const model = answersOf([
      answer(step({ type: "data-note", data: 1 }, call("a"), approval("a"), call("b"), approval("b"))),
      answer([{ type: "tool-output-denied", toolCallId: "a" }, result("b")], step(text("t"))),
    ]);
    const room = await startRoom(sdk, model.answer);
    const onData = vi.fn();
    const [first, second] = [openTab(room.transport(), onData), openTab(room.transport())];

    async function expectInBothTabs(word: string): Promise<void> {
      await eventually(async () => JSON.stringify(await room.stored())).toContain(word);
      await eventually(room.stored).toMatchObject({ answer: "done" });

      const expected = ["ready", contentOf((await room.stored()).messages)];
      for (const chat of [first, second])
        await eventually(() => [
          unref(chat.status),
          contentOf(unref<{ id: string }[]>(chat.messages)),
        ]).toEqual(expected);
    }

    await first.sendMessage({ text: "Go" });
    await expectInBothTabs("approval-requested");

    // No request carries this decision, so only the effect can tell the transport.
    await second.addToolApprovalResponse({ id: "may-a", approved: false });
    await expectInBothTabs('"approved":false');

    await first.addToolApprovalResponse({ id: "may-b", approved: true });
    await first.sendMessage();
    await expectInBothTabs("Text t ends.");
    expect(onData).toHaveBeenCalledOnce();
  });
});
