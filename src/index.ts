/** Phoenix Channels for TypeScript, built to scale out. */

export type { App, AppEndpoint, NodeContext } from "./app-host.js";
export type {
  PhoenixToken,
  PhoenixTokenResult,
  SignOptions,
  VerifyOptions,
} from "./auth/phoenix-token/phoenix-token.js";
export {
  type PhoenixTokenVerifierOptions,
  phoenixTokenVerifier,
} from "./auth/phoenix-token/verifier.js";
export type { HandoverMark, HistoryListener, HistoryStore } from "./contracts/history-store.js";
export type { LogFields, Logger } from "./contracts/logger.js";
export type { PubSubAdapter, PubSubEvent, PubSubHost } from "./contracts/pubsub-adapter.js";
export type {
  DueRoom,
  RoomNames,
  RoomNamesRequest,
  RoomStore,
  RoomStoreHost,
  RoomWrite,
  Store,
  StoredRoom,
  StoreHistoryHost,
} from "./contracts/store.js";
export type { TokenRefusal, TokenVerifier, Verification, VerifiedToken } from "./contracts/token.js";
export type { Permission, Permissions, PermissionsOfTopic } from "./core/auth/permissions.js";
export type { AutoscalePolicyInput, SignalTarget } from "./core/autoscale/policy.js";
export type { NodeReport, NodeStage, SignalName, SignalValues } from "./core/cluster/node-report.js";
export type { KeptMessage } from "./core/history/host.js";
export type { Resumed } from "./core/history/replay.js";
export type { Json, JsonObject } from "./core/shared/json.js";
export { createEndpoint } from "./create-endpoint.js";
export type { ApiAction } from "./edges/api/caller.js";
export type { ApiKey } from "./edges/api/keys.js";
export type { PublicApiOptions } from "./edges/api/public-api.js";
export type { ApiLimits } from "./edges/api/user-limits.js";
export type { ApiRights } from "./edges/api/users.js";
export { local } from "./edges/pubsub/local.js";
export { type MeshAdapter, type MeshPeer, mesh } from "./edges/pubsub/mesh/mesh.js";
export type { MeshLimits, MeshOptions, MeshTiming } from "./edges/pubsub/mesh/options.js";
export { type FileStoreOptions, fileStore } from "./edges/stores/files/file-store.js";
export { memoryStore } from "./edges/stores/memory.js";
export { type LineLoggerOptions, type LogFormat, type LogLevel, lineLogger } from "./edges/system/logger.js";
export { phoenixToken, type SystemPhoenixTokenOptions } from "./edges/system/phoenix-token.js";
export type {
  Endpoint,
  EndpointOptions,
  EndpointStats,
  ListenOptions,
  TypedEndpoint,
} from "./endpoint-types.js";
export type {
  PermissionSource,
  Revocation,
  SocketAuth,
  TokenLifeOptions,
} from "./runtime/auth/auth-options.js";
export type { BroadcastEvent, Payload } from "./runtime/delivery/broadcast.js";
export { type ErrorCode, SimurghError } from "./runtime/errors.js";
export type { NodeStatus } from "./runtime/fleet/status-message.js";
export type {
  AuthenticatedRequest,
  ConnectInfo,
  ConnectRequest,
  Params,
  Peer,
} from "./runtime/handshake/connect-request.js";
export type { HttpAnswer, SessionSource } from "./runtime/http-answer.js";
export type { MountOptions } from "./runtime/mount-options.js";
export type { NodeLimits } from "./runtime/options/node-limits.js";
export type {
  DrainOptions,
  EndpointAuthOptions,
  FleetOptions,
  FrontBalancer,
  LongPollOptions,
  WebSocketOptions,
} from "./runtime/options/option-groups.js";
export type { RoomOptions } from "./runtime/options/room-options.js";
export type { SocketLimits } from "./runtime/options/socket-limits.js";
export type { PresenceStats } from "./runtime/presence/node-presence.js";
export { presence } from "./runtime/presence/presence.js";
export type {
  AnyPresence,
  AsyncPresenceOptions,
  MetaUpdate,
  Presence,
  PresenceChannel,
  PresenceEntry,
  PresenceFault,
  PresenceNode,
  PresenceOptions,
  PresencePage,
  PresencePageRequest,
  PresenceReader,
  PresenceResult,
  PresenceSetup,
  Presences,
  PresenceTopicOptions,
  TrackedMeta,
} from "./runtime/presence/presence-types.js";
export {
  error,
  type HandlerResult,
  type MaybePromise,
  type Refuse,
  type Reply,
  reply,
  type Sendable,
  type Stop,
  stop,
} from "./runtime/result.js";
export type {
  ImportInput,
  ImportOptions,
  ImportResult,
  JobDetails,
  MemberDetails,
  RetryJobsOptions,
  RoomDetails,
  RoomPage,
  RoomPageOptions,
  RoomSummary,
  SetStateOptions,
  StoredRooms,
} from "./runtime/rooms/admin/stored-rooms-types.js";
export type { RoomStats } from "./runtime/rooms/node-rooms.js";
export {
  type AnyChannel,
  type Channel,
  channel,
  type PushTypes,
} from "./runtime/session/channel-definition.js";
export type {
  ChannelContext,
  EventPayload,
  SocketInfo,
  SocketRef,
  TerminateReason,
} from "./runtime/session/channel-types.js";
export type {
  ActionCaller,
  ActionReply,
  ActionTypes,
  CallOptions,
  GivenUp,
  LeaveOptions,
  Member,
  MemberRoom,
  RetryOptions,
  Room,
  RoomHandle,
  RoomTypes,
  StateOptions,
  Task,
  Viewer,
} from "./runtime/session/room-types.js";
export {
  type AnySocket,
  type AuthenticatedSocketOptions,
  refuse,
  type Socket,
  type SocketOptions,
  socket,
} from "./runtime/socket-definition.js";
