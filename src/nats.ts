/** NATS as the engine between the nodes, and JetStream as their store. */

export type { NatsClientOptions, NatsOptions } from "./adapters/nats/connection/nats-driver.js";
export { nats } from "./adapters/nats/nats-engine.js";
export { type NatsStoreOptions, natsStore } from "./adapters/nats/store/nats-store.js";
export type { BrokerLimits, BrokerOptions, BrokerTiming } from "./adapters/shared/broker-options.js";
