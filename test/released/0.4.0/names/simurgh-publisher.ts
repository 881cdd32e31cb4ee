import type * as released from "simurgh/publisher";
import type { Accepts, Has } from "../type-checks.js";

export { PublishError, type Publisher, type PublisherMessage, type PublisherOptions, type RequestOptions, createPublisher } from "simurgh/publisher";

export type Members = [
  Has<released.PublishError, "code" | "name" | "status">,
  Has<released.Publisher, "broadcast" | "broadcastAll" | "disconnect" | "history" | "revoke" | "room">,
  Has<released.PublisherOptions, "fetch" | "key" | "retries" | "timeoutMs" | "url">,
  Has<released.RequestOptions, "signal">,
];
