import type { Clock } from "../../../shared/clock.js";
import { answered } from "../../../shared/connect-error.js";
import type { BrokerConnect, BrokerDriver } from "../../shared/driver.js";
import { SERVER_TIMEOUT_MS, ServerConnection } from "../../shared/server-connection.js";
import { type RedisServers, redisDriver, withAddress } from "../connection/redis-driver.js";
import { errorClassOf, explain, movedTo } from "../connection/redis-errors.js";
import type { RedisLink } from "../connection/redis-link.js";

/** The keys of rooms have the prefix as their hash tag, so that one server of a Redis Cluster has them all. */
export function roomKeys(prefix: string) {
  const base = `{${prefix}}:rooms`;
  return { base, store: `${base}:store`, epoch: `${base}:era`, due: `${base}:due` };
}

type Prepare = (link: RedisLink) => Promise<unknown>;

/** `prepare` runs on each new link. In a Redis Cluster, the link leads to the server that has the keys which `prepare` uses. */
export function ownerDriver(servers: RedisServers, prepare: Prepare): BrokerDriver<RedisLink> {
  async function connectTo(target: RedisServers, request: BrokerConnect): Promise<RedisLink> {
    const link = await redisDriver(target).connect(request);

    try {
      await answered(request.clock, request.timeoutMs, prepare(link));
      return link;
    } catch (cause) {
      link.destroy();
      throw cause;
    }
  }

  async function connect(request: BrokerConnect): Promise<RedisLink> {
    try {
      return await connectTo(servers, request);
    } catch (cause) {
      const address = movedTo(cause);
      if (address === undefined) throw cause;

      const { url, client } = withAddress({ url: servers.urls[0], client: servers.client }, address);
      return connectTo({ urls: [url], client }, request);
    }
  }

  return { ...redisDriver(servers), connect };
}

/** Connects like `ownerDriver`. */
export function connectToStore(
  servers: RedisServers,
  clock: Clock,
  prepare: Prepare,
): ServerConnection<RedisLink> {
  const { connect } = ownerDriver(servers, prepare);
  return new ServerConnection({ connect, errorClassOf, explain, workMs: SERVER_TIMEOUT_MS }, clock);
}

/** In a Redis Cluster, a key without the hash tag may belong to another server. No node uses such a key there. */
export function unlessMoved(request: Promise<unknown>): Promise<unknown> {
  return request.catch((cause: unknown) => {
    if (movedTo(cause) === undefined) throw cause;
  });
}

export async function hasAnyKey(link: RedisLink, keys: readonly string[]): Promise<boolean> {
  const found = await Promise.all(keys.map((key) => unlessMoved(link.command(["EXISTS", key]))));
  return found.includes(1);
}
