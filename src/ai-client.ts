/** The transport for `useChat` of the AI SDK, on `simurgh/client`. */

export { chatTransport, type RoomChatTransport } from "./ai/client/transport.js";
