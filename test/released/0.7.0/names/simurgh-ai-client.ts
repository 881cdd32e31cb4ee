import type * as released from "simurgh/ai-client";
import type { Accepts, Has } from "../type-checks.js";

export { type ChatTransportOptions, type FollowedChat, type RoomChatTransport, chatTransport } from "simurgh/ai-client";

export type Members = [
  Has<released.ChatTransportOptions, "body">,
  Has<released.FollowedChat, "messages" | "resumeStream" | "setMessages" | "status">,
  Has<released.RoomChatTransport, "follow" | "reconnectToStream" | "sendMessages">,
];
