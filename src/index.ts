/** Phoenix Channels for TypeScript, built to scale out. */

export { type FileStoreOptions, fileStore } from "./adapters/files/file-store.js";
export { local } from "./adapters/memory/local-engine.js";
export { memoryStore } from "./adapters/memory/memory-store.js";
export type { MeshTls } from "./adapters/mesh/certificates.js";
export { type MeshAdapter, type MeshPeer, mesh } from "./adapters/mesh/mesh.js";
export type { MeshLimits, MeshOptions, MeshTiming } from "./adapters/mesh/options.js";
export type {
  PermissionSource,
  Revocation,
  SocketAuth,
  TokenLifeOptions,
} from "./auth/auth-options.js";
export type { Permission, Permissions, PermissionsOfTopic } from "./auth/permissions.js";
export type {
  PhoenixToken,
  PhoenixTokenOptions,
  PhoenixTokenResult,
  SignOptions,
  VerifyOptions,
} from "./auth/phoenix-token/phoenix-token.js";
export {
  type PhoenixTokenVerifierOptions,
  phoenixTokenVerifier,
} from "./auth/phoenix-token/verifier.js";
export type { TokenRefusal, TokenVerifier, Verification, VerifiedToken } from "./auth/token.js";
export type { ChannelsOf, EventOf, PatternOf, PayloadOf, RoomAt } from "./channels/channel-contract.js";
export {
  type AnyChannel,
  type Channel,
  type ChannelTypes,
  channel,
  type PushTypes,
} from "./channels/channel-definition.js";
export type {
  ChannelContext,
  EventMap,
  EventPayload,
  SocketInfo,
  SocketRef,
  TerminateReason,
} from "./channels/channel-types.js";
export type { CheckedTopic, TopicsOf } from "./channels/checked-topic.js";
export type { BroadcastEvent, Payload } from "./channels/delivery/broadcast.js";
export type {
  AutoscalePolicy,
  AutoscalePolicyInput,
  Signals,
  SignalTarget,
} from "./cluster/autoscale/policy.js";
export type { HealthPort } from "./cluster/health.js";
export type { Address, Link, LinkHandler, Listener, Network } from "./cluster/network.js";
export type { NodeReport, NodeStage, SignalName, SignalValues } from "./cluster/node-report.js";
export type { PubSubAdapter, PubSubEvent, PubSubHost } from "./cluster/pubsub-adapter.js";
export type { NodeStatus } from "./cluster/status-message.js";
export type { App, AppEndpoint, NodeContext } from "./endpoint/app-host.js";
export { createEndpoint } from "./endpoint/create-endpoint.js";
export type {
  Endpoint,
  EndpointOptions,
  EndpointStats,
  Listening,
  ListenOptions,
  SocketsByPath,
  TypedEndpoint,
} from "./endpoint/endpoint-types.js";
export type { Resumed } from "./history/log/replay.js";
export type { HistoryPage } from "./history/node-history.js";
export type { HistoryListener, HistoryStore, KeptMessage } from "./history/store.js";
export type { ApiAction } from "./http-api/caller.js";
export type { ApiKey } from "./http-api/keys.js";
export type { PublicApiOptions } from "./http-api/public-api.js";
export type { ApiLimits } from "./http-api/user-limits.js";
export type { ApiRights, Authorize } from "./http-api/users.js";
export type { Counters } from "./metrics/counters.js";
export type { HistoryLimits } from "./options/history-limits.js";
export type { NodeLimits } from "./options/node-limits.js";
export type {
  DrainOptions,
  EndpointAuthOptions,
  FleetOptions,
  FrontBalancer,
  LongPollOptions,
  WebSocketOptions,
} from "./options/option-groups.js";
export type { RoomOptions } from "./options/room-options.js";
export type { SocketLimits } from "./options/socket-limits.js";
export type { PresenceStats } from "./presence/node-presence.js";
export { presence } from "./presence/presence.js";
export type {
  AnyPresence,
  AsyncPresenceOptions,
  LikeList,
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
} from "./presence/presence-types.js";
export type { Count } from "./presence/state/topic-index.js";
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
  SaveChoice,
  SetStateOptions,
  StoredRooms,
} from "./rooms/admin/stored-rooms-types.js";
export type { RoomStats } from "./rooms/node-rooms.js";
export type { RoomCounters } from "./rooms/room-context.js";
export type {
  ActionCaller,
  ActionReply,
  ActionTypes,
  AnyRoom,
  CallOptions,
  GivenUp,
  LeaveOptions,
  Member,
  MemberRoom,
  RetryOptions,
  Room,
  RoomHandle,
  RoomTypes,
  Save,
  StateOptions,
  Task,
  TaskOptions,
  Viewer,
} from "./rooms/room-types.js";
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
} from "./rooms/store.js";
export type { Cancel, Clock } from "./shared/clock.js";
export type { CallbackKind, ErrorContext, OnError } from "./shared/error-hook.js";
export { type ErrorCode, SimurghError } from "./shared/errors.js";
export type { HttpAnswer, SessionSource } from "./shared/http-answer.js";
export type { Json, JsonObject } from "./shared/json.js";
export type { LogFields, Logger } from "./shared/logger.js";
export type { Random } from "./shared/random.js";
export {
  error,
  type HandlerResult,
  type MaybePromise,
  type Refuse,
  type Reply,
  type ReplyOf,
  reply,
  type Sendable,
  type Stop,
  stop,
} from "./shared/result.js";
export type { CheckOrigin } from "./sockets/check-origin.js";
export type {
  AuthenticatedRequest,
  ConnectInfo,
  ConnectRequest,
  Params,
  Peer,
} from "./sockets/connect-request.js";
export type { MountOptions } from "./sockets/mount-options.js";
export type { OriginParts } from "./sockets/origin.js";
export {
  type AnySocket,
  type AuthenticatedSocketOptions,
  type RefuseOptions,
  refuse,
  type Socket,
  type SocketOptions,
  socket,
} from "./sockets/socket-definition.js";
export { type LineLoggerOptions, type LogFormat, type LogLevel, lineLogger } from "./system/logger.js";
export { phoenixToken, type SystemPhoenixTokenOptions } from "./system/phoenix-token.js";
