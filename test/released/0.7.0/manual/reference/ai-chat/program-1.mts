import type { UIMessage } from "ai"; import { channel, socket } from "simurgh"; import { type ChatState, withAnswers } from "simurgh/ai"; declare const options: Parameters<typeof withAnswers>[1]; const chat = channel().state((): ChatState<UIMessage> => ({ messages: [] })).join(); const app = socket().channel("assistant:*", withAnswers(chat, options)); type App = typeof app;

import { Chat } from "@ai-sdk/vue";
import { chatTransport } from "simurgh/ai-client";
import type { Client } from "simurgh/client";
import { watchPostEffect } from "vue";

export function useRoomChat(client: Client<App>, topic: `assistant:${string}`) {
  const transport = chatTransport(client, topic);
  const chat = new Chat({ id: topic, transport });
  watchPostEffect((onCleanup) => onCleanup(transport.follow(chat)));
  return chat;
}
