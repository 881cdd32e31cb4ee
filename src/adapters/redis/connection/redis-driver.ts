import { isIP } from "node:net";
import { connectFirst } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import { splitAddresses } from "../../shared/address-list.js";
import { type BrokerOptions, invalidOption, parseAddress } from "../../shared/broker-options.js";
import type { BrokerDriver } from "../../shared/driver.js";
import { RedisHistory } from "../history/redis-history.js";
import { isClusterError } from "../history/stream-script.js";
import type { RedisAccess, RedisOwnOptions } from "./redis-client.js";
import { createPublisherId, RedisLink } from "./redis-link.js";
import { ReplicaError } from "./server-role.js";

/** Options of {@link redis}. */
export interface RedisOptions extends BrokerOptions {
  /**
   * `redis://[user:pass@]host:6379`, or `rediss://` for TLS. Several URLs are servers of one Redis Cluster, or a
   * primary and its replicas; the first that can be used is used. Default: 127.0.0.1:6379.
   */
  readonly url?: string | readonly string[];
  /** Options of the client library, such as credentials and TLS. */
  readonly client?: RedisOwnOptions;
}

function parseUrl(given: string): string {
  const url = given.trim();
  return url.startsWith("unix://") ? url : parseAddress(url, ["redis:", "rediss:"], 6379).href;
}

type Target = Pick<RedisAccess, "url" | "client">;

/** Another server at `host:port`, with the same credentials. A certificate must still be valid for the configured name. */
export function withAddress({ url, client }: Target, address: string): Target {
  const next = new URL(url?.startsWith("redis") ? url : "redis://127.0.0.1");
  const name = next.hostname;
  next.host = address;

  const isTls = next.protocol === "rediss:" || (client.socket !== undefined && "tls" in client.socket);
  if (!isTls) return { url: next.href, client };

  next.protocol = "rediss:";
  const socket = isIP(name) === 0 ? { servername: name, ...client.socket } : client.socket;
  // The library's union of socket options does not accept a spread.
  return { url: next.href, client: { ...client, socket: socket as NonNullable<typeof client.socket> } };
}

/** The address in a URL, without credentials. */
function whereOf(url: string | undefined): string {
  return url === undefined || url.startsWith("unix:") ? "redis" : new URL(url).host;
}

/** The servers to try, and how to connect to them. An undefined URL leaves the address to `client`. */
export interface RedisServers {
  readonly urls: readonly (string | undefined)[];
  readonly client: RedisOwnOptions;
}

/** Throws `engine_config_invalid`. */
export function parseServers({ url, client = {} }: RedisOptions): RedisServers {
  const given = typeof url === "string" ? splitAddresses(url) : url;
  const urls = given?.map(parseUrl) ?? [undefined];
  if (urls.length === 0) throw invalidOption("url is an empty list");

  return { urls, client };
}

export function redisDriver({ urls, client }: RedisServers): BrokerDriver<RedisLink> {
  /** The same for all links: a slow server may still send the messages of a lost one. */
  let publisher: Uint8Array | undefined;
  const driver: BrokerDriver<RedisLink> = {
    engine: "redis",
    separator: ":",
    async connect({ handler, nodeName, timeoutMs, clock, random }) {
      publisher ??= createPublisherId(random);
      const id = publisher;

      const targets: Target[] = urls.map((url) => ({ url, client }));
      return connectFirst(targets, async (target) => {
        const access = { ...target, where: whereOf(target.url), nodeName, timeoutMs, clock };
        try {
          return await RedisLink.connect(access, id, handler);
        } catch (error) {
          // After a failover, the old primary names the new one.
          const { primary } = error instanceof ReplicaError ? error : {};
          if (primary !== undefined && !targets.some(({ url }) => whereOf(url) === primary))
            targets.push(withAddress(target, primary));
          throw error;
        }
      });
    },
    // A server keeps the messages in streams. In a Redis Cluster, these keys belong to several servers.
    async createHistory(request) {
      const history = new RedisHistory(driver, request);
      try {
        await history.start();
        return history;
      } catch (error) {
        if (error instanceof SimurghError && isClusterError(error.cause)) return undefined;
        throw error;
      }
    },
  };
  return driver;
}
