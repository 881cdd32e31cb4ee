import type * as released from "simurgh/bindings";
import type { Accepts, Has } from "../type-checks.js";

export { type Binding, type BoundChannel, type ChannelBinding, type Client, type Connectable, type ConnectionState, type EventList, type EventName, type EventPayload, type PresentEntries, type Room, type TypesAt, bindChannel, bindConnection } from "simurgh/bindings";

export type Members = [
  Has<released.Binding<any>, "get" | "initial" | "subscribe">,
  Has<released.BoundChannel<any>, "error" | "hasEnded" | "methods" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
  Has<released.ChannelBinding<any>, "eventList" | "get" | "initial" | "on" | "onHistory" | "presence" | "push" | "rejoin" | "subscribe">,
  Has<released.Client, "channel" | "disconnect" | "error" | "onStatus" | "renewToken" | "status">,
  Has<released.Connectable, "error" | "onStatus" | "status">,
  Has<released.ConnectionState, "error" | "status">,
  Has<released.Room<any>, "error" | "hasEnded" | "methods" | "push" | "rejoin" | "reply" | "state" | "status" | "topic">,
];
