/** Tests of channels, without a port, and of stores. */

export type { RoomStatePayload } from "../channels/protocol/room.js";
export { RefusedError, type TestChannel, type TestClient } from "./client.js";
export { type ConnectOptions, connect } from "./connect.js";
export type { CloseFrame } from "./connection.js";
export {
  type CreateHistoryStores,
  type HistoryStoreCase,
  historyStoreCases,
} from "./history-store.js";
export { type OpenRoomStores, type RoomStoreCase, roomStoreCases } from "./room-store.js";
export { takeErrors } from "./tested-endpoint.js";
export { type WebSocketOptions, webSocketTo } from "./web-socket.js";
