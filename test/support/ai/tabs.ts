/** Tabs with a chat of `@ai-sdk/vue`, which needs no document. */
import { Chat as Chat6 } from "@ai-sdk/vue";
import { Chat as Chat7 } from "ai-vue7";
import type { ChatInit, UIMessage } from "ai7";
import { onTestFinished } from "vitest";
import { watchPostEffect } from "vue";
import { type ChatTransportOptions, chatTransport } from "../../../src/ai-client.js";
import { bindChannel } from "../../../src/bindings.js";
import { connect } from "../../../src/client-node.js";
import type { Sdk } from "../../ai/sdks.js";

export type Chat = Chat7<UIMessage>;
export type Init = ChatInit<UIMessage>;

export function createChat({ version }: Sdk, init: Init): Chat {
  // Each version has its own copy of the types, and they differ in nothing that a test uses.
  const chat: unknown = version === 6 ? new Chat6(init as never) : new Chat7(init as never);
  return chat as Chat;
}

/** Follows a room with a client of its own. */
export function openTab(
  sdk: Sdk,
  url: string,
  topic: string,
  init: Init = {},
  options?: ChatTransportOptions,
) {
  const params: Record<string, string> = {};
  const client = connect(url, { params: () => params });
  const transport = chatTransport(client, topic, options);
  const chat = createChat(sdk, { ...init, transport });
  const stopEffect = watchPostEffect((onCleanup) => onCleanup(transport.follow(chat)));

  /** Everything that the room has shown to this client. */
  const states: unknown[] = [];
  const unsubscribe = bindChannel(client, topic).subscribe(({ state }) => state && states.push(state));

  function close(): void {
    stopEffect();
    unsubscribe();
    client.disconnect();
  }
  onTestFinished(close);
  return { chat, client, params, states, close };
}
