/** The transport for `useChat` of the AI SDK, on `simurgh/client`. */

export type { FollowedChat } from "./ai/client/chat-view.js";
export type { ChatTransportOptions } from "./ai/client/sender.js";
export { chatTransport, type RoomChatTransport } from "./ai/client/transport.js";
