import { isIP } from "node:net";
import type { createClient, RedisClientOptions } from "redis";
import type { Clock } from "../../../shared/clock.js";
import { connectError, reasonOf } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import { settlesWithin } from "../../../shared/settles-within.js";
import { errorClassOf } from "./redis-errors.js";
import { loadRedis, redisPackage } from "./redis-package.js";

export type RedisClient = ReturnType<typeof createClient>;

/** Options of the client library, without those that the engine sets. */
export type RedisOwnOptions = Omit<
  RedisClientOptions,
  | "url"
  | "RESP"
  | "commandOptions"
  | "disableOfflineQueue"
  | "maintNotifications"
  | "clientSideCache"
  | "emitInvalidate"
  | "keyPrefix"
  | "pingInterval"
> & {
  /** Protocol version. Default: 3, or 2 if the server does not know 3. */
  readonly RESP?: 2 | 3;
};

export interface RedisAccess {
  readonly url: string | undefined;
  readonly where: string;
  readonly client: RedisOwnOptions;
  readonly nodeName: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** The answers of servers before Redis 6, and of some proxies, to version 3 of the protocol. */
const lacksVersion3 = /(unknown|unsupported) command.*HELLO|NOPROTO/i;

/** The password is missing, or the server has ignored it: version 3 sends the password inside HELLO, which some servers do not know. */
const lacksPassword = /^NOAUTH/;

/** What helps against an error. */
const hints: readonly (readonly [error: RegExp, hint: string])[] = [
  [/ECONNRESET|no answer/, "the server may need TLS (rediss://), or may not support it"],
  [
    lacksPassword,
    "add the password to the url, as redis://:password@host; if it is there, set client.RESP to 2",
  ],
  [lacksVersion3, "set client.RESP to 2"],
  [/mismatch with protocol/, "a url with rediss:// uses TLS"],
  [
    /self.signed|unable to (verify|get)/i,
    "set NODE_EXTRA_CA_CERTS to a file with its CA certificate. To accept any certificate, set " +
      "SIMURGH_REDIS_VERIFY=false for a command, or client.socket.rejectUnauthorized to false in a program",
  ],
];

function explain(reason: string): string {
  const [, hint] = hints.find(([known]) => known.test(reason)) ?? [];
  return hint === undefined ? reason : `${reason}; ${hint}`;
}

/** Node sends no server name by itself, and proxies in front of hosted servers route by it. TLS allows no IP address there. */
function serverNameOf(url: string | undefined): { readonly servername?: string } {
  if (!url?.startsWith("rediss:")) return {};

  const { hostname } = new URL(url);
  const isAddress = hostname.startsWith("[") || isIP(hostname) !== 0;
  return isAddress ? {} : { servername: hostname };
}

function optionsFor({ url, client, nodeName, timeoutMs }: RedisAccess) {
  return {
    ...client,
    ...(url === undefined ? {} : { url }),
    // Redis does not allow spaces in names.
    name: client.name ?? `simurgh-${nodeName.replace(/[^!-~]/g, "_")}`,
    // The engine reconnects. The client library would queue commands in the meantime.
    disableOfflineQueue: true,
    socket: {
      ...serverNameOf(url),
      ...client.socket,
      reconnectStrategy: false as const,
      connectTimeout: timeoutMs,
    },
    // No timer per command, because the engine sends pings.
    commandOptions: { timeout: 0 },
    maintNotifications: "disabled" as const,
  };
}

/** Reuses the library's client class. `createClient` rebuilds that class whenever the address changes, which blocks the node for 50 ms. */
function createClientFor(access: RedisAccess): RedisClient {
  const create = redisPackage.RedisClient.factory({ RESP: access.client.RESP ?? 3 });
  // The library's union of socket options does not accept a spread, and its types do not know that the version is a variable.
  return create(optionsFor(access) as RedisClientOptions) as unknown as RedisClient;
}

/**
 * Connects a client. The first error after that closes it and calls `onLost`. Rejects after `timeoutMs`, and then
 * releases everything.
 */
export async function connectClient(
  access: RedisAccess,
  onLost: (reason: string) => void,
): Promise<RedisClient> {
  await loadRedis();

  try {
    return await connectOnce(access, onLost);
  } catch (error) {
    const reason = reasonOf(error instanceof Error ? error.cause : error);
    const mayNeedVersion2 = lacksVersion3.test(reason) || lacksPassword.test(reason);
    if (access.client.RESP !== undefined || !mayNeedVersion2) throw error;

    return connectOnce({ ...access, client: { ...access.client, RESP: 2 } }, onLost);
  }
}

async function connectOnce(access: RedisAccess, onLost: (reason: string) => void): Promise<RedisClient> {
  const { clock, timeoutMs, where } = access;
  let connected = false;

  let client: RedisClient;
  try {
    client = createClientFor(access);
  } catch (error) {
    // The library rejects some combinations of options, such as TLS in only one of two places. The error can have the password.
    const reason = reasonOf(error).replace(access.url ?? where, where);
    throw new SimurghError("engine_refused", explain(reason));
  }

  client.on("error", (error: unknown) => {
    if (connected) onLost(reasonOf(error));
  });

  try {
    if (!(await settlesWithin(clock, timeoutMs, client.connect()))) throw new Error("no answer");
  } catch (error) {
    client.destroy();
    const reason = reasonOf(error);
    // Redis repeats the arguments of an unknown command, and those of HELLO have the password.
    const cause = error instanceof redisPackage.ErrorReply ? new Error(reason) : error;
    throw connectError(cause, errorClassOf(error, "login") === "refused", `${where}: ${explain(reason)}`);
  }

  connected = true;
  return client;
}
