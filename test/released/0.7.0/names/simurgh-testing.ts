import type * as released from "simurgh/testing";
import type { Accepts, Has } from "../type-checks.js";

export { type CloseFrame, type ConnectOptions, type CreateHistoryStores, type HistoryStoreCase, type OpenRoomStores, RefusedError, type RoomStatePayload, type RoomStoreCase, type TestChannel, type TestClient, type WebSocketOptions, connect, historyStoreCases, roomStoreCases, takeErrors, webSocketTo } from "simurgh/testing";

export type Members = [
  Has<released.CloseFrame, "code" | "reason">,
  Has<released.ConnectOptions, "headers" | "params" | "path" | "token">,
  Has<released.HistoryStoreCase, "name" | "run">,
  Has<released.RefusedError, "name" | "response" | "status">,
  Has<released.RoomStatePayload, "epoch" | "recovered" | "state" | "version">,
  Has<released.RoomStoreCase, "name" | "run">,
  Has<released.TestChannel, "join" | "leave" | "push" | "received" | "setPresence" | "state">,
  Has<released.TestClient, "channel" | "closed" | "disconnect">,
  Has<released.WebSocketOptions, "headers">,
];
