import { createHmac, timingSafeEqual } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIPv4 } from "node:net";
import { refuseExtra } from "../../options/option-checks.js";
import { checkOptionsOf, readOptions } from "../../options/read-options.js";
import type { Cancel } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { randomText } from "../../shared/random.js";
import { machineRate, ThrottledLogger } from "../../shared/throttled-logger.js";
import { formatHostPort } from "../node-address.js";
import { invalidDiscovery, portNumber } from "./check.js";
import type { DiscoveredNode, DiscoveryHost, DiscoveryStrategy } from "./strategy.js";

/** Timing of {@link gossip}, in milliseconds. */
const defaultTiming = {
  /** Time between two packets of a node, changed by a random amount of up to 25 %. Default: 1,000. */
  periodMs: 1_000,
  /** How long a node stays in the results after its last packet. Default: 15,000. */
  expiryMs: 15_000,
};

/** The option `timing` of `gossip`. */
export type GossipTiming = Readonly<typeof defaultTiming>;

/** Options of `gossip`. */
export interface GossipOptions {
  /** The UDP port. Must be the same on all nodes. Default: 45,893. */
  readonly port?: number;
  readonly timing?: Partial<GossipTiming>;
}

const multicastGroup = "239.255.45.89";

/** What a node sends: its address and, when it stops, that it leaves. */
export interface GossipMessage {
  /** Identifies one start of the node. */
  readonly incarnation: string;
  readonly name: string;
  /** Empty: the source address of the packet. */
  readonly host: string;
  readonly port: number;
  readonly leaving: boolean;
}

/** A node greets a new one after this delay, with one packet for all nodes that appear meanwhile. */
const greetingDelayMs = 20;
/** How long a new node collects greetings. Its start waits for the first report, which should have all nodes. */
const firstReportMs = 250;

/** After this number of periods, a warning is logged if there was no packet from another node. */
const periodsAlone = 30;

/** What to do if a node that listens at `host` receives no packets. */
function aloneFix(host: string): string {
  const why = /^(127\.|::1$|localhost$)/.test(host)
    ? "this node listens only on its own machine: set --host, or the mesh's listen.host, to its address"
    : "this network does not forward multicast, like most clouds and container networks: use dns or peers";
  return `if other nodes are running, ${why}`;
}

const signatureBytes = 32;

function sign(secret: string, body: Uint8Array): Buffer {
  return createHmac("sha256", secret).update("simurgh gossip 1\0").update(body).digest();
}

export function encodePacket(secret: string, message: GossipMessage): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  return Buffer.concat([sign(secret, body), body]);
}

/** Undefined: no node with one of the secrets has sent the packet. */
function decodePacket(secrets: readonly string[], packet: Buffer): GossipMessage | undefined {
  const [signature, body] = [packet.subarray(0, signatureBytes), packet.subarray(signatureBytes)];
  if (signature.length < signatureBytes) return undefined;

  const isSigned = secrets.some((secret) => timingSafeEqual(sign(secret, body), signature));
  return isSigned ? JSON.parse(body.toString()) : undefined;
}

/** Binds the UDP port, which several processes of one machine can share. */
async function openSocket(port: number, networkInterface: string | undefined): Promise<Socket> {
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  try {
    // Workers of `node:cluster` would share one socket otherwise.
    socket.bind({ port, address: "0.0.0.0", exclusive: true });
    await once(socket, "listening");
    if (networkInterface !== undefined) socket.setMulticastInterface(networkInterface);
    socket.setMulticastTTL(1);
    return socket;
  } catch (cause) {
    socket.close();
    const where = networkInterface === undefined ? "" : ` at ${networkInterface}`;
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `gossip cannot use UDP port ${port}${where}: ${reason}`;
    throw new SimurghError("discovery_start_failed", message, { cause });
  }
}

/** Receives packets to the group. Call it often, because the network can appear later, or change. */
function join(socket: Socket, networkInterface: string | undefined): void {
  try {
    socket.addMembership(multicastGroup, networkInterface);
  } catch {
    // The socket has joined, or there is no network. Then a packet cannot be sent, either, which is reported.
  }
}

/**
 * Finds the nodes of the local network. All nodes send UDP packets by multicast, signed with the secret of the mesh. Throws
 * `discovery_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * import { gossip } from "simurgh/discovery";
 *
 * const pubsub = mesh({
 *   secret: process.env.SIMURGH_SECRET,
 *   listen: { host: "10.0.0.1", port: 4500 },
 *   discover: [gossip()],
 * });
 *
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function gossip(options?: GossipOptions): DiscoveryStrategy;
export function gossip(options: GossipOptions = {}, extra?: unknown): DiscoveryStrategy {
  refuseExtra("gossip", extra, invalidDiscovery);
  checkOptionsOf("gossip()", options, { port: true, timing: true }, invalidDiscovery);

  const { port = 45_893, timing: given } = options;
  portNumber("port", port);
  const table = { group: "timing", defaults: defaultTiming };
  const timing = readOptions(table, given, { error: invalidDiscovery });
  const counters = { packets_in: 0, packets_out: 0, packets_refused: 0, send_errors: 0 };
  /** Resolves with a function that stops the node. */
  let running: Promise<() => Promise<void>> | undefined;

  return {
    kind: "gossip",
    start: async (host) => {
      running = run(host, port, timing, counters);
      await running;
    },
    stop: async () => {
      // A start that failed has released everything.
      const started = running?.catch(() => undefined);
      running = undefined;
      const stopNode = await started;
      await stopNode?.();
    },
    stats: () => counters,
  };
}

interface Member extends DiscoveredNode {
  readonly incarnation: string;
  readonly lastPacketMs: number;
}

async function run(
  { clock, random, secrets, ...host }: DiscoveryHost,
  udpPort: number,
  { periodMs, expiryMs }: GossipTiming,
  counters: Record<"packets_in" | "packets_out" | "packets_refused" | "send_errors", number>,
): Promise<() => Promise<void>> {
  const isWildcard = /^(0\.0\.0\.0|::)$/.test(host.address.host);
  const listensAt = isWildcard ? "" : host.address.host;
  const incarnation = randomText(random, 16, "hex");
  const self = { incarnation, name: host.nodeName, host: listensAt, port: host.address.port };
  const log = new ThrottledLogger(host.logger, clock, machineRate);

  const members = new Map<string, Member>();
  let isCollecting = true;
  const report = () => {
    if (!isCollecting) host.update([...members.values()]);
  };

  const networkInterface = isIPv4(listensAt) ? listensAt : undefined;
  const socket = await openSocket(udpPort, networkInterface);
  let periods = 0;
  let hasPackets = false;
  let cancel: Cancel = () => {};
  let cancelGreeting: Cancel | undefined;
  let hasSendFailed = false;
  let isStopped = false;

  const send = async (leaving: boolean): Promise<Error | null> => {
    const packet = encodePacket(secrets[0] ?? "", { ...self, leaving });
    const fault = await new Promise<Error | null>((resolve) => {
      socket.send(packet, udpPort, multicastGroup, resolve);
    });
    counters[fault === null ? "packets_out" : "send_errors"] += 1;
    hasSendFailed = fault !== null;
    return fault;
  };

  const greet = () => {
    cancelGreeting ??= clock.after(greetingDelayMs, () => {
      cancelGreeting = undefined;
      void send(false);
    });
  };

  const onPeriod = async () => {
    cancel = clock.after(periodMs * (0.75 + random.fraction() / 2), () => void onPeriod());

    const hadMembers = members.size > 0;
    for (const [key, { lastPacketMs }] of members)
      if (lastPacketMs < clock.monotonic() - expiryMs) members.delete(key);

    join(socket, networkInterface);
    const fault = await send(false);
    if (isStopped) return;

    periods += 1;
    if (periods === periodsAlone && !hasPackets)
      host.logger.warn("gossip has found no other node", { port: udpPort, fix: aloneFix(listensAt) });
    if (fault !== null) host.failed(`cannot send: ${fault.message}`);
    else if (hadMembers) report();
  };

  // An error of `send` is reported to its callback.
  socket.on("error", () => {});
  socket.on("message", (packet, { address: from }) => {
    if (isStopped) return;
    const message = decodePacket(secrets, packet);
    hasPackets ||= message?.incarnation !== incarnation;
    if (message === undefined) {
      counters.packets_refused += 1;
      log.warn("gossip packet refused", { from, reason: "it has another secret" }, from);
      return;
    }
    if (message.incarnation === incarnation) return;

    counters.packets_in += 1;
    const { name, port, leaving } = message;
    const address = { host: message.host || from, port };
    const key = formatHostPort(address);
    if (leaving) {
      if (members.delete(key)) report();
      return;
    }

    const known = members.get(key);
    members.set(key, { address, name, incarnation: message.incarnation, lastPacketMs: clock.monotonic() });
    if (known?.incarnation !== message.incarnation) greet();
    if (known === undefined) report();
  });

  const cancelFirstReport = clock.after(firstReportMs, () => {
    isCollecting = false;
    // Without a network, silence does not mean that there are no other nodes.
    if (!hasSendFailed || members.size > 0) report();
  });

  void onPeriod();
  return async () => {
    isStopped = true;
    cancel();
    cancelGreeting?.();
    cancelFirstReport();
    await send(true);
    await new Promise<void>((resolve) => socket.close(() => resolve()));
  };
}
