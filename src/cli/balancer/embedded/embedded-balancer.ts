import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { Address } from "../../../cluster/network.js";
import { SimurghError } from "../../../shared/errors.js";
import type { Logger } from "../../../shared/logger.js";
import { ThrottledLogger } from "../../../shared/throttled-logger.js";
import { openFilesForClients } from "../../../system/open-files.js";
import { type Balancer, type BalancerServer, failedChecksMax } from "../balancer.js";
import { type Member, Pool } from "./pool.js";

export interface EmbeddedBalancerOptions {
  readonly listen: readonly Address[];
  readonly logger: Logger;
  /** Maximum number of clients on all servers. Any more get HTTP 503. Default: the servers' own limits. */
  readonly connectionsMax?: number | undefined;
  /** Time in which a new server, or one that was down, reaches its weight, in milliseconds. Default 5,000. */
  readonly slowStartMs?: number;
  /** Interval of the health checks, in milliseconds. Default 1,000. */
  readonly checkIntervalMs?: number;
}

/**
 * Length of the system's queue for new connections; the system can have a lower limit. When the queue is full, clients retry
 * after 1, 3 and 7 s.
 */
const backlog = 65_535;

/** Time for a server to take over a client. A server that does not respond is killed earlier, if there is another one. */
const takeOverMsMax = 60_000;

/** Time for a refused client to read the answer and close. */
const lingerMs = 1_000;

const body = "no node is ready\n";
const unavailable = `HTTP/1.1 503 Service Unavailable\r
content-type: text/plain; charset=utf-8\r
content-length: ${body.length}\r
retry-after: 1\r
cache-control: no-store\r
connection: close\r
\r
${body}`;

export interface EmbeddedBalancer extends Balancer {
  readonly members: readonly Member[];
}

/**
 * A load balancer in this process, for machines without HAProxy. It accepts connections and passes them to the processes of
 * the servers, which then communicate with their clients directly.
 */
export function embeddedBalancer(options: EmbeddedBalancerOptions): EmbeddedBalancer {
  const { logger, connectionsMax = Number.POSITIVE_INFINITY, slowStartMs = 5_000 } = options;
  const { checkIntervalMs = 1_000 } = options;

  const listeners: Server[] = [];
  const pool = new Pool(slowStartMs, ({ server, health, failures }) => {
    if (failures < failedChecksMax)
      logger.info("server state changed", { server: server.name, state: health });
    else
      logger.warn("server does not respond", { server: server.name, fix: "check that node's log and load" });
  });

  const throttled = new ThrottledLogger(logger, { monotonic: () => performance.now() });
  const warn = (reason: string, fix: string) => throttled.warn("connections refused", { reason, fix });

  const onClient = async (client: Socket) => {
    client.on("error", () => {}).setTimeout(takeOverMsMax, () => client.destroy());
    if (pool.connections >= connectionsMax) {
      warn(`limit of ${connectionsMax} clients reached`, "raise --connections-max");
      return refuse(client);
    }

    const tried = new Set<Member>();
    while (!client.destroyed) {
      const member = pool.pick(tried);
      if (member === undefined) return refuse(client);
      tried.add(member);
      if (await member.server.process.takeOver(client)) return;
    }
  };

  const update = async (servers: readonly BalancerServer[]) => {
    for (const member of [...pool.members]) {
      const server = servers.find(({ name }) => name === member.server.name);
      if (server === undefined) pool.remove(member);
      else member.server = server;
    }

    const known = pool.members.map(({ server }) => server);
    for (const server of servers)
      if (!known.includes(server)) void pool.check(pool.add(server), checkIntervalMs);
  };

  const stop = async () => {
    // Not awaited: they end when the servers have closed all connections.
    for (const listener of listeners.splice(0)) listener.close();
    await update([]);
  };

  return {
    kind: "embedded",
    members: pool.members,
    start: async (servers) => {
      await update(servers);
      // The first servers share the clients equally at once.
      for (const member of pool.members) member.sinceMs = Number.NEGATIVE_INFINITY;

      try {
        for (const address of options.listen) listeners.push(await listen(address, onClient, warn));
      } catch (error) {
        await stop();
        throw error;
      }
    },
    update,
    stop,
  };
}

async function listen(
  { host, port }: Address,
  onClient: (client: Socket) => unknown,
  warn: (reason: string, fix: string) => void,
): Promise<Server> {
  const fix = "allow more open files (ulimit -n)";
  const server = createServer({ pauseOnConnect: true }, onClient);
  // Clients that no server has taken over yet.
  server.maxConnections = openFilesForClients();
  server.on("drop", () => warn("too many open files", fix));

  server.listen({ host, port, backlog, ipv6Only: false });
  await once(server, "listening").catch((cause: Error) => {
    const message = `cannot listen on ${host} port ${port}: ${cause.message}`;
    throw new SimurghError("balancer_bind_failed", message, { cause });
  });

  // Later errors affect a single connection.
  return server.on("error", ({ message }) => warn(message, fix));
}

/**
 * Answers with HTTP 503 and closes the connection. Reads and discards the data of the client: with unread data, the system
 * would reset the connection and the client could lose the answer.
 */
function refuse(client: Socket): void {
  const timer = setTimeout(() => client.destroy(), lingerMs);
  client.on("close", () => clearTimeout(timer)).end(unavailable);
  client.resume();
}
