/** Publishes through the HTTP API from another process, a worker or an edge function. It needs only `fetch`. */

export type { HistoryPage } from "./history/node-history.js";
export { PublishError } from "./publisher/publish-error.js";
export {
  type AnyApp,
  type BroadcastOptions,
  createPublisher,
  type Publisher,
  type PublisherMessage,
} from "./publisher/publisher.js";
export type { PublisherOptions, RequestOptions } from "./publisher/requests.js";
export type { AnyRoom, RoomHandle } from "./rooms/room-types.js";
export type { Reply } from "./shared/result.js";
