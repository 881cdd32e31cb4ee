/** Channels as bindings, without a framework. The entries for React, Vue and Svelte are built on them. */

export type { Binding } from "./client/bindings/binding.js";
export {
  type BoundChannel,
  /** @deprecated Use `BoundChannel`. */
  type BoundChannel as Room,
  bindChannel,
  type ChannelBinding,
} from "./client/bindings/channel-binding.js";
export { bindConnection, type ConnectionState } from "./client/bindings/connection-binding.js";
