import { FULL_HEADER, SERVING_HEADER } from "../../../cluster/health.js";
import type { Address } from "../../../cluster/network.js";
import { formatHostPort } from "../../../cluster/node-address.js";
import { nodesMax } from "../../control/messages.js";
import { type BalancerServer, failedChecksMax } from "../balancer.js";

/** Number of servers in the config: some more than a fleet has nodes, because old ones can drain while new ones start. */
export const serversMax = nodesMax + 8;

export interface ConfigSettings {
  readonly listen: readonly Address[];
  readonly socketPath: string;
  /** Maximum number of clients; more wait in the system's queue. */
  readonly connectionsMax: number;
  /** Time in which a new server, or one that was down, reaches its weight. */
  readonly slowStartMs: number;
}

/**
 * The backends. WebSockets are open for hours, polls for seconds and other requests for milliseconds, so they are balanced separately.
 * `unlinked` gets all of them while no server is connected to the others.
 */
export const pools = ["web", "longpoll", "websocket", "unlinked"] as const;

/** Open files that are not for clients: two for the health checks of each server, and some for logs. */
const otherFiles = 2 * pools.length * serversMax + 256;

/** The nodes by the number of their server. Undefined: not in use. */
export type Servers = readonly (BalancerServer | undefined)[];

const serverLine = (server: BalancerServer | undefined, number: number): string => {
  if (server === undefined) return `server s${number} 127.0.0.1:1 port 1 disabled`;
  const { address, healthPort = address.port, weight } = server;
  return `server s${number} ${formatHostPort(address)} port ${healthPort} weight ${weight}`;
};

/** The config with the current nodes, which HAProxy uses at once. Later changes go through the runtime socket. */
export function haproxyConfig(
  { listen, socketPath, connectionsMax, slowStartMs }: ConfigSettings,
  nodes: Servers,
): string {
  const servers = nodes.map(serverLine).join("\n    ");
  return `global
    # Each client needs two open files. HAProxy accepts as many clients as the system allows it to open files for.
    fd-hard-limit ${2 * connectionsMax + otherFiles}
    # Without this, a second HAProxy could listen on the same port.
    noreuseport
    stats socket "${socketPath.replace(/["\\$]/g, "\\$&")}" mode 600 level admin

defaults
    mode http
    timeout connect 2s
    timeout client 60s
    timeout server 60s
    timeout check 1s
    # Time for a client to send the headers of a request. Limits slow clients.
    timeout http-request 10s
    timeout http-keep-alive 30s
    # Maximum silence on a WebSocket: longer than two heartbeats of 30 s.
    timeout tunnel 120s
    # Connections that only one side has closed.
    timeout client-fin 5s
    timeout server-fin 5s
    option forwardfor
    # A node sees when a client gives up during its handshake. HAProxy 2.6 needs this option in the frontend, too.
    # The other backends turn it off, so that a client that has closed only its own side still gets its response.
    option abortonclose
    balance leastconn
    # 200: the node gets new connections. Another status (starting, draining): it keeps its connections and gets no new
    # ones. No answer: the check has failed.
    option httpchk GET /ready
    http-check expect error-status L7OKC status 200
    # If a node fails, try one other node. Not more: the request itself may have crashed the first one.
    retries 1
    option redispatch 1
    retry-on conn-failure empty-response
    http-error status 503 content-type text/plain string "no node is ready\\n" hdr retry-after 1 hdr cache-control no-store

    # A refused connection starts a check at once.
    default-server check inter 1s fastinter 200ms downinter 500ms rise 1 fall ${failedChecksMax}
    default-server observe layer4 error-limit 1 on-error fastinter
    default-server slowstart ${slowStartMs}ms

frontend clients
    maxconn ${connectionsMax}
${listen.map((address) => `    bind ${formatHostPort(address)}${address.host === "::" ? " v4v6" : ""}`).join("\n")}
    # Retry only GET requests, because they are safe to repeat.
    http-request disable-l7-retry unless METH_GET
    # The number of ready nodes, including full ones.
    http-request set-var(txn.ready) nbsrv(longpoll)
    use_backend unlinked if { req.hdr(Upgrade) -i websocket } { nbsrv(websocket) eq 0 }
    use_backend websocket if { req.hdr(Upgrade) -i websocket }
    # While some nodes are full, new long-poll sessions go to the nodes that accept WebSockets.
    acl has_session url_param(token) -m found
    # Newer clients send the token of their session in a header.
    acl has_session req.hdr(x-phoenix-longpoll-token) -m found
    # Full nodes are missing in the backend websocket, but not in longpoll.
    acl some_full nbsrv(websocket),sub(txn.ready) lt 0
    # The request that opens a long-poll session.
    use_backend websocket if { url_param(vsn) -m found } !has_session some_full { nbsrv(websocket) gt 0 }
    # Phoenix clients send the version of their protocol with each poll.
    use_backend longpoll if { url_param(vsn) -m found } { nbsrv(longpoll) gt 0 }
    use_backend unlinked if { nbsrv(web) eq 0 }
    default_backend web

backend web
    no option abortonclose
    # Without shutdown-sessions, which would also close a request that is about to be retried at another server.
    ${servers}

backend longpoll
    no option abortonclose
    # When a server is down, its connections are closed, so that the clients reconnect to other servers.
    default-server on-marked-down shutdown-sessions
    ${servers}

backend websocket
    # Replaces the health check of the defaults.
    option httpchk GET /ready
    # The node must be ready.
    http-check expect error-status L7OKC status 200
    # A full node keeps its connections and gets no new ones.
    http-check expect error-status L7OKC ! hdr name ${FULL_HEADER}
    default-server on-marked-down shutdown-sessions
    ${servers}

backend unlinked
    no option abortonclose
    # Used when no node is connected to the others, for example because the broker is down.
    option httpchk GET /ready
    http-check expect error-status L7OKC hdr name ${SERVING_HEADER} value yes
    default-server on-marked-down shutdown-sessions
    ${servers}
`;
}
