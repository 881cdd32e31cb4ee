import { isIP } from "node:net";
import type { NodeConnectionOptions } from "@nats-io/transport-node";
import { connectError, connectFirst, reasonOf } from "../../../shared/connect-error.js";
import { loadPackage } from "../../../shared/load-package.js";
import { splitAddresses } from "../../shared/address-list.js";
import type { BrokerOptions } from "../../shared/broker-options.js";
import { parseAddress } from "../../shared/broker-options.js";
import type { BrokerConnect, BrokerDriver } from "../../shared/driver.js";
import { tlsIdentity } from "../../shared/tls-identity.js";
import { errorClassOf } from "./nats-errors.js";
import { NatsLink } from "./nats-link.js";
import { probeServer } from "./probe.js";

/** Options of the client library, without those that the engine sets. */
export type NatsClientOptions = Omit<
  NodeConnectionOptions,
  | "servers"
  | "port"
  | "noEcho"
  | "reconnect"
  | "maxReconnectAttempts"
  | "waitOnFirstConnect"
  | "timeout"
  | "verbose"
  | "pedantic"
>;

/** Options of `nats`. */
export interface NatsOptions extends BrokerOptions {
  /**
   * Servers of one cluster, as `nats://[user:pass@]host:4222`. One is enough, because servers report the others.
   * Default: 127.0.0.1:4222.
   */
  readonly servers?: string | readonly string[];
  /** Options of the client library, such as credentials and TLS. */
  readonly client?: NatsClientOptions;
}

/** Loads the client library. Rejects with `engine_not_installed`. */
export const loadNats = (): Promise<typeof import("@nats-io/transport-node")> =>
  loadPackage("@nats-io/transport-node", () => import("@nats-io/transport-node"));

const probeTimeoutMinMs = 250;

/** What helps if the server does not accept the login. */
const loginHint =
  "check the credentials in the address; a credentials file requires the option client.authenticator";

/** Parses `host`, `host:port`, `nats://[user:pass@]host:port` or `nats://token@host:port`. `tls://` requires TLS. */
export function parseServer(text: string): URL {
  return parseAddress(text, ["nats:", "tls:"], 4222);
}

/** The host without the brackets of an IPv6 address. */
function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, "$1");
}

/** Client options that the addresses contain: the first credentials, and TLS if any address requires it. */
export function clientOptionsOf(servers: readonly URL[]) {
  const first = servers.find(({ username }) => username !== "");
  const user = decodeURIComponent(first?.username ?? "");
  const pass = decodeURIComponent(first?.password ?? "");
  const login = pass === "" ? { token: user } : { user, pass };

  return {
    ...(first && login),
    ...(servers.some(({ protocol }) => protocol === "tls:") && { tls: {} }),
  };
}

/** Throws `engine_config_invalid` for an invalid address. */
export function natsDriver({
  servers: given = "127.0.0.1:4222",
  client,
}: NatsOptions): BrokerDriver<NatsLink> {
  const configured = (typeof given === "string" ? splitAddresses(given) : given).map(parseServer);
  const options: NatsClientOptions = { ...clientOptionsOf(configured), ...client };
  /** Servers that the last server reported. */
  let discovered: readonly string[] = [];

  const connectTo = async (
    server: URL,
    { handler, nodeName, timeoutMs, clock }: BrokerConnect,
    probeMs: number,
  ): Promise<NatsLink> => {
    // Servers that require TLS first do not answer.
    const isTlsFirst = options.tls?.handshakeFirst === true;
    const host = hostOf(server);
    const hasTls = isTlsFirst || (await probeServer(host, Number(server.port), probeMs, clock));
    const needsIdentity = hasTls && options.tls !== null && isIP(host) > 0;

    const { connect } = await loadNats();
    const connection = await connect({
      name: `simurgh ${nodeName}`,
      // Otherwise the client library records two stack traces for each request, which costs more than the request.
      noAsyncTraces: true,
      ...options,
      // The client library passes all TLS options to Node.
      ...(needsIdentity ? { tls: { ...tlsIdentity(host, configured.map(hostOf)), ...options.tls } } : {}),
      servers: [server.host],
      noEcho: true,
      // The engine reconnects. The client library would queue messages in the meantime.
      reconnect: false,
      timeout: timeoutMs,
    });

    discovered = connection.getServers().map(({ listen }) => listen);
    return new NatsLink(connection, handler);
  };

  return {
    engine: "nats",
    separator: ".",
    async connect(request) {
      const { AuthorizationError } = await loadNats();

      // The order is random, which distributes the nodes.
      const servers = [...new Set([...configured.map(({ host }) => host), ...discovered])]
        .map((text) => ({ text, order: options.noRandomize ? 0 : request.random.fraction() }))
        .sort((a, b) => a.order - b.order);
      const probeMs = Math.max(probeTimeoutMinMs, request.timeoutMs / servers.length);

      return connectFirst(servers, async ({ text }) => {
        try {
          return await connectTo(parseServer(text), request, probeMs);
        } catch (error) {
          if (errorClassOf(error) !== "refused") throw error;
          const hint = error instanceof AuthorizationError ? `; ${loginHint}` : "";
          throw connectError(error, true, `${text}: ${reasonOf(error)}${hint}`);
        }
      });
    },
  };
}
