import type * as released from "simurgh/client";
import type { Accepts, Has } from "../type-checks.js";

export { ChannelError, type ChannelStatus, type Client, type ClientChannel, type ConnectOptions, type ConnectionStatus, type HistoryEvent, type Issue, type PresenceList, type PresenceMeta, type PresentEntry, type PushOptions, type Received, type RoomPushOptions, connect, history, presenceList } from "simurgh/client";

export type Members = [
  Has<released.ChannelError, "code" | "issues" | "reason" | "response" | "status">,
  Accepts<released.ChannelStatus, "closed" | "errored" | "joined" | "joining">,
  Has<released.Client, "channel" | "disconnect" | "error" | "onStatus" | "renewToken" | "status">,
  Has<released.ClientChannel, "error" | "hasEnded" | "join" | "leave" | "on" | "onHistory" | "onState" | "onStatus" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.ConnectOptions, "history" | "longPollFallbackMs" | "params" | "token" | "transport">,
  Accepts<released.ConnectionStatus, "closed" | "connecting" | "open">,
  Has<released.HistoryEvent, "count" | "recovered">,
  Has<released.Issue, "message" | "path">,
  Has<released.PresenceList, "count" | "entries" | "onChange">,
  Has<released.PresenceMeta, "phx_ref">,
  Has<released.PresentEntry, "key" | "metas">,
  Has<released.PushOptions, "signal" | "timeoutMs">,
  Has<released.RoomPushOptions<any>, "optimistic" | "signal" | "timeoutMs">,
];
