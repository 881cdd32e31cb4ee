/** NATS as the engine between the nodes, and JetStream as their store. */

export type { NatsClientOptions, NatsOptions } from "./edges/nats/connection/nats-driver.js";
export { nats } from "./edges/nats/nats-engine.js";
export { type NatsStoreOptions, natsStore } from "./edges/nats/store/nats-store.js";
export type { BrokerLimits, BrokerOptions, BrokerTiming } from "./edges/servers/broker-options.js";
