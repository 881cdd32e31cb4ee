import type { DiscoveryStrategy } from "../../cluster/discovery/strategy.js";
import type { Address, Network } from "../../cluster/network.js";
import { formatHostPort, parseNodeAddress } from "../../cluster/node-address.js";
import { checkNames, checkOptionsOf, readOptions } from "../../options/read-options.js";
import { SimurghError } from "../../shared/errors.js";
import { fitQueueToMemory } from "../../system/queue-limit.js";
import { Certificates, type MeshTls } from "./certificates.js";
import { topicBytesMax } from "./wire.js";

/** A node to dial: its address and the names that it may have. */
export interface PeerAddress {
  /** Different for each address and name. */
  readonly key: string;
  readonly address: Address;
  /** `host:port`, for the log. */
  readonly remote: string;
  /**
   * Empty: any name. `n1@10.0.0.1:7000` accepts the names `n1` and `n1@10.0.0.1`, because Erlang-style names
   * contain the host.
   */
  readonly names: readonly string[];
}

export function peerAddress(address: Address, name: string | undefined): PeerAddress {
  const remote = formatHostPort(address);
  const names = name === undefined ? [] : [name, `${name}@${address.host}`];
  return { key: `${name ?? ""}@${remote}`, address, remote, names };
}

/** Parses `name@host:port`, `host:port` or `[ipv6]:port`. Throws `mesh_config_invalid` for anything else. */
export function parsePeer(text: string): PeerAddress {
  const parsed = parseNodeAddress(text.trim());
  if (parsed === undefined) {
    throw new SimurghError(
      "mesh_config_invalid",
      `a peer must be name@host:port or host:port, not "${text}"`,
    );
  }
  return peerAddress({ host: parsed.host, port: parsed.port }, parsed.name);
}

/** Shortest secret accepted, in bytes. Use random bytes, not a password. */
export const secretBytesMin = 16;

export const defaultLimits = {
  /** Largest frame, in bytes. Publishing a larger message throws `payload_too_large`. Default: 4 MiB. */
  frameBytesMax: 4 * 1_048_576,
  /** Bytes queued for one peer. Further messages to this peer are dropped and counted. Default: 16 MiB, or 1/32 of the memory. */
  queueBytesMax: 16 * 1_048_576,
  /** Open links. Further nodes are refused. Default: 1,024. */
  linksMax: 1_024,
  /** Incoming connections that are not links yet. A further connection closes the oldest one. Default: 128. */
  handshakesMax: 128,
};

/** The option `limits` of `mesh`. */
export type MeshLimits = Readonly<typeof defaultLimits>;

/**
 * Timeouts and periods of a mesh node, in milliseconds. With the defaults, a frozen or unreachable peer is detected within
 * 2.5 s if it has a health port, otherwise within 10.5 s.
 */
export const defaultTiming = {
  /** Time between two heartbeats. Default: 500. */
  heartbeatPeriodMs: 500,
  /**
   * How long a link stays open without data from the peer and without an answer from its health port. A busy
   * peer still answers there, a frozen one does not. A peer without a health port has five times as long. Default:
   * 2,000.
   */
  heartbeatTimeoutMs: 2_000,
  /** Time until an incoming connection has introduced itself. Another node has four times as long to link. Default: 3,000. */
  handshakeTimeoutMs: 3_000,
  /** Time to connect to a peer. Default: 1,500. */
  dialTimeoutMs: 1_500,
  /** Base of the backoff between dials. Retry n waits a random time up to `backoffBaseMs * 2^n`. Default: 100. */
  backoffBaseMs: 100,
  /** Longest wait between two dials. Default: 2,000. */
  backoffMaxMs: 2_000,
  /** The longest that `subscribe` waits for the other nodes. Default: 3,000. */
  interestTimeoutMs: 3_000,
  /** The longest that `start` waits for links to the listed and discovered peers. Default: 2,000. */
  startTimeoutMs: 2_000,
  /** The longest that `stop` waits for queued data to be sent. Default: 1,000. */
  stopTimeoutMs: 1_000,
  /** Time before a peer that left the cluster is dialled again. Default: 10,000. */
  redialAfterLeaveMs: 10_000,
  /** How long a peer may be unreachable before a warning is logged, because nodes may start together. Default: 5,000. */
  unreachableGraceMs: 5_000,
  /**
   * How long a node that may be cut off waits for an answer from the others. Then it is ready again, because it may be
   * the last one. Also the longest that `start` waits for the first answer of discovery. Default: 10,000.
   */
  aloneAfterMs: 10_000,
};

/** The option `timing` of `mesh`. */
export type MeshTiming = Readonly<typeof defaultTiming>;

/** Options of `mesh`. */
export interface MeshOptions {
  /**
   * The secret that all nodes of the cluster share. With several, the first creates proofs and all verify them,
   * which allows rotation.
   */
  readonly secret: string | readonly string[] | undefined;
  /** The address that other nodes reach this node at. Default: 127.0.0.1 and a free port. */
  readonly listen?: { readonly host?: string; readonly port?: number };
  /** Nodes to link with, as `name@host:port` or `host:port`. More can be added at run time. */
  readonly peers?: readonly string[];
  /** Discovery strategies that find further nodes. */
  readonly discover?: readonly DiscoveryStrategy[];
  /**
   * Certificates for TLS between the nodes. A function is called again for new links, so that renewed files are used. Default: no
   * TLS.
   */
  readonly tls?: MeshTls | (() => MeshTls);
  readonly limits?: Partial<MeshLimits>;
  readonly timing?: Partial<MeshTiming>;
  /** The network implementation. Default: TCP, or TLS if `tls` is set. */
  readonly network?: Network;
  /** Runs `flush` at the end of the current turn. The simulator replaces it. Default: `setImmediate`. */
  readonly defer?: (flush: () => void) => void;
}

/** The smallest `frameBytesMax` that fits the longest topic: in JSON, a byte can become six. */
const frameBytesMin = 8 * topicBytesMax;

function invalid(message: string): SimurghError {
  return new SimurghError("mesh_config_invalid", message);
}

/** Accepts any value, because a secret from the environment may be missing. */
function checkedSecrets(secret: unknown): readonly string[] {
  const secrets: unknown[] = Array.isArray(secret) ? secret : [secret];
  const isSecret = (one: unknown): one is string =>
    typeof one === "string" && Buffer.byteLength(one) >= secretBytesMin;
  if (secrets.length > 0 && secrets.every(isSecret)) return secrets;
  throw invalid(
    `secret is missing or shorter than ${secretBytesMin} bytes: give all nodes the same output of "openssl rand -base64 32"`,
  );
}

function readCertificates(given: MeshTls | (() => MeshTls)): Certificates {
  try {
    const certificates = new Certificates(given);
    const names = { cert: true, key: true, ca: true, mutual: true, serverName: true } as const;
    checkOptionsOf("tls", certificates.current, names, invalid);
    return certificates;
  } catch (cause) {
    if (cause instanceof SimurghError) throw cause;
    throw new SimurghError("mesh_config_invalid", `tls: ${String(cause)}`, { cause });
  }
}

/** Validates the options and applies the defaults. Throws `mesh_config_invalid`. */
export function resolveOptions(options: MeshOptions) {
  const { secret, tls, network } = options;
  const [peers, discover] = [options.peers ?? [], options.discover ?? []];
  const defer = options.defer ?? ((flush: () => void) => void setImmediate(flush));

  const reading = { error: invalid };
  const ranges = { frameBytesMax: [frameBytesMin, 2 ** 31 - 1] } as const;
  const read = readOptions({ group: "limits", defaults: defaultLimits, ranges }, options.limits, reading);
  const limits = fitQueueToMemory(read, options.limits, read.frameBytesMax);
  const timing = readOptions({ group: "timing", defaults: defaultTiming }, options.timing, reading);
  if (read.queueBytesMax < read.frameBytesMax)
    throw invalid("limits.queueBytesMax must not be smaller than limits.frameBytesMax");
  if (timing.heartbeatTimeoutMs < 2 * timing.heartbeatPeriodMs)
    throw invalid("timing.heartbeatTimeoutMs must be at least twice timing.heartbeatPeriodMs");

  for (const [name, list] of Object.entries({ peers, discover }))
    if (!Array.isArray(list)) throw invalid(`${name} must be a list`);
  if (tls !== undefined && network !== undefined) throw invalid("set either tls or network, not both");

  const listen = { host: options.listen?.host ?? "127.0.0.1", port: options.listen?.port ?? 0 };
  if (!Number.isInteger(listen.port) || listen.port < 0 || listen.port > 65_535)
    throw invalid("listen.port must be between 0 and 65535");

  const secrets = checkedSecrets(secret);

  const known = { secret, listen, peers, discover, tls, limits, timing, network, defer };
  const defaults: Record<keyof MeshOptions, unknown> = known;
  checkNames({ group: "mesh", defaults }, options, reading);
  checkNames({ group: "mesh.listen", defaults: listen }, options.listen, reading);

  return {
    secrets,
    listen,
    peers: peers.map((peer) => parsePeer(peer)),
    certificates: tls && readCertificates(tls),
    limits,
    timing,
    network,
    defer,
  };
}

export type MeshSettings = ReturnType<typeof resolveOptions>;
