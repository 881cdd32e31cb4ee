import type * as released from "simurgh/publisher";
import type { Accepts, Has } from "../type-checks.js";

export { type AnyApp, type AnyRoom, type BroadcastOptions, type HistoryPage, PublishError, type Publisher, type PublisherMessage, type PublisherOptions, type Reply, type RequestOptions, type RoomHandle, createPublisher } from "simurgh/publisher";

export type Members = [
  Has<released.AnyApp, "types">,
  Has<released.AnyRoom, "actions" | "state" | "view">,
  Has<released.BroadcastOptions, "idempotencyKey" | "signal">,
  Has<released.HistoryPage, "messages" | "position" | "recovered">,
  Has<released.PublishError, "code" | "name" | "status">,
  Has<released.Publisher, "broadcast" | "broadcastAll" | "disconnect" | "history" | "revoke" | "room">,
  Has<released.PublisherOptions, "fetch" | "key" | "retries" | "timeoutMs" | "url">,
  Has<released.Reply, "response" | "status">,
  Has<released.RequestOptions, "signal">,
  Has<released.RoomHandle, "call" | "state">,
];
