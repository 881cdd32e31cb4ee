/** Channels as bindings, without a framework. The entries for React, Vue and Svelte are built on them. */

export type { Binding } from "./bindings/binding.js";
export {
  type BoundChannel,
  /** @deprecated Use `BoundChannel`. */
  type BoundChannel as Room,
  bindChannel,
  type ChannelBinding,
} from "./bindings/channel-binding.js";
export { bindConnection, type ConnectionState } from "./bindings/connection-binding.js";
