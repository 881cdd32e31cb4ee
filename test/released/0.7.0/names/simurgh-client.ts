import type * as released from "simurgh/client";
import type { Accepts, Has } from "../type-checks.js";

export { type AnyChannels, type ChannelAt, ChannelError, type ChannelStatus, type ChannelsOf, type Client, type ClientChannel, type ConnectError, type ConnectOptions, type ConnectParams, type ConnectionStatus, type HistoryEvent, type Issue, type JoinArguments, type Joined, type OtherPresence, type OtherPresences, type PresenceList, type PresenceMeta, type PresenceOf, type PresenceValue, type PresentEntry, type PushArguments, type PushOptions, type PushTypes, type Pushes, type Received, type RejoinArguments, type ReplyTo, type RoomPushOptions, type Sends, type StateOf, type TopicOf, connect, history, otherPresences, presenceList, setPresence } from "simurgh/client";

export type Members = [
  Has<released.ChannelError, "code" | "issues" | "reason" | "response" | "status">,
  Accepts<released.ChannelStatus, "closed" | "errored" | "joined" | "joining">,
  Has<released.Client, "channel" | "disconnect" | "error" | "onStatus" | "renewToken" | "status">,
  Has<released.ClientChannel, "error" | "hasEnded" | "join" | "leave" | "on" | "onHistory" | "onState" | "onStatus" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.ConnectError, "isRefused" | "reason">,
  Has<released.ConnectOptions, "history" | "longPollFallbackMs" | "params" | "token" | "transport">,
  Accepts<released.ConnectionStatus, "closed" | "connecting" | "open">,
  Has<released.HistoryEvent, "count" | "recovered">,
  Has<released.Issue, "message" | "path">,
  Has<released.OtherPresence<any>, "key" | "meta">,
  Has<released.OtherPresences<any>, "count" | "entries" | "onChange">,
  Has<released.PresenceList, "count" | "entries" | "onChange">,
  Has<released.PresenceMeta, "phx_ref">,
  Has<released.PresentEntry, "key" | "metas">,
  Has<released.PushOptions, "latest" | "signal" | "timeoutMs">,
  Has<released.PushTypes<any, any>, "payload" | "reply">,
  Has<released.RoomPushOptions<any>, "latest" | "optimistic" | "signal" | "timeoutMs">,
];
