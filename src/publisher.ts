/** Publishes through the HTTP API from another process, a worker or an edge function. It needs only `fetch`. */

export { PublishError } from "./publisher/publish-error.js";
export {
  type AnyApp,
  type BroadcastOptions,
  createPublisher,
  type Publisher,
  type PublisherMessage,
} from "./publisher/publisher.js";
export type { PublisherOptions, RequestOptions } from "./publisher/requests.js";
