import type { PubSubAdapter } from "../../cluster/pubsub-adapter.js";
import { refuseExtra } from "../../options/option-checks.js";
import { BrokerEngine } from "../broker/engine.js";
import { resolveBrokerOptions } from "../shared/broker-options.js";
import { type NatsOptions, natsDriver } from "./connection/nats-driver.js";

/**
 * Sends messages through a NATS server or cluster. Suitable for many machines or several data centres. Needs the
 * package `@nats-io/transport-node`. Throws `engine_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { nats } from "simurgh/nats";
 *
 * const pubsub = nats({ servers: ["nats://10.0.0.1:4222", "nats://10.0.0.2:4222"] });
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function nats(options?: NatsOptions): PubSubAdapter;
export function nats(options: NatsOptions = {}, extra?: unknown): PubSubAdapter {
  refuseExtra("nats", extra);

  const { servers, client } = options;
  return new BrokerEngine(natsDriver(options), resolveBrokerOptions(options, "nats()", { servers, client }));
}
