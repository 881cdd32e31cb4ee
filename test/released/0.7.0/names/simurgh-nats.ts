import type * as released from "simurgh/nats";
import type { Accepts, Has } from "../type-checks.js";

export { type BrokerLimits, type BrokerOptions, type BrokerTiming, type NatsClientOptions, type NatsOptions, type NatsStoreOptions, nats, natsStore } from "simurgh/nats";

export type Members = [
  Has<released.BrokerLimits, "messageBytesMax" | "queueBytesMax">,
  Has<released.BrokerOptions, "limits" | "prefix" | "secret" | "timing">,
  Has<released.BrokerTiming, "announcePeriodMs" | "connectTimeoutMs" | "idlePeriodMs" | "interestTimeoutMs" | "startTimeoutMs" | "stopTimeoutMs">,
  Has<released.NatsOptions, "client" | "limits" | "prefix" | "secret" | "servers" | "timing">,
  Has<released.NatsStoreOptions, "client" | "prefix" | "servers">,
];
