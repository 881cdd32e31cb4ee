/** The typed client for browsers, workers, Node, Bun and React Native. */

export type { ChannelStatus, ClientChannel } from "./client/channel.js";
export { type Client, type ConnectionStatus, connect } from "./client/connect.js";
export { ChannelError, type ConnectError, type Issue } from "./client/errors.js";
export {
  type ConnectOptions,
  type ConnectParams,
  history,
  type PushOptions,
  type RoomPushOptions,
} from "./client/options.js";
export { type PresenceList, type PresenceMeta, type PresentEntry, presenceList } from "./client/presence.js";
export type { HistoryEvent, Received } from "./client/types.js";
