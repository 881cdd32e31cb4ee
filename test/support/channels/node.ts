import type { Session } from "../../../src/channels/session.js";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { EndpointCore, type EndpointCoreOptions } from "../../../src/endpoint/endpoint.js";
import type { GuardOptions } from "../../../src/limits/node-guards.js";
import type { Clock } from "../../../src/shared/clock.js";
import type { Json } from "../../../src/shared/json.js";
import type { LogFields, Logger } from "../../../src/shared/logger.js";
import type { MaybePromise } from "../../../src/shared/result.js";
import { admitHandshake, openSession } from "../../../src/sockets/connect.js";
import type { ConnectDecision } from "../../../src/sockets/connect-decision.js";
import type { Handshake } from "../../../src/sockets/connect-request.js";
import type { Mount } from "../../../src/sockets/mount.js";
import type { MountOptions } from "../../../src/sockets/mount-options.js";
import type { AnySocket } from "../../../src/sockets/socket-definition.js";
import { turn } from "../../../src/testing/connection.js";
import type { LongPollParts } from "../../../src/transports/long-poll/long-poll.js";
import { FakeAdapter } from "../engines/fake-adapter.js";
import { FakeClock } from "../fake-clock.js";
import { FakeSink } from "./fake-sink.js";

export { turn };

/** Formats V2 messages as "join_ref ref topic event", with the status of replies. */
export function heads(messages: readonly unknown[]): string[] {
  return messages.map((message) => {
    const [joinRef, ref, topic, event, payload] = message as [
      string,
      string,
      string,
      string,
      { status?: string },
    ];
    const status = event === "phx_reply" ? ` ${payload.status}` : "";
    return `${joinRef} ${ref} ${topic} ${event}${status}`;
  });
}

export interface LogLine {
  readonly level: keyof Logger;
  readonly message: string;
  readonly fields: LogFields;
}

/** A logger that records its lines. */
export class MemoryLogger implements Logger {
  readonly lines: LogLine[] = [];

  debug(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: "debug", message, fields });
  }

  info(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: "info", message, fields });
  }

  warn(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: "warn", message, fields });
  }

  error(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: "error", message, fields });
  }

  at(level: keyof Logger): string[] {
    return this.lines.filter((line) => line.level === level).map(({ message }) => message);
  }
}

/** Tokens without a real signature. */
export const signerFor: LongPollParts["signerFor"] = (purpose) => ({
  sign: (data) => JSON.stringify([purpose, ...data]),
  verify(token) {
    const [signed, ...data] = JSON.parse(token);
    return signed === purpose ? { ok: true, data } : { ok: false };
  },
});

export function handshake(overrides: Partial<Handshake> = {}): Handshake {
  return {
    transport: "websocket",
    method: "GET",
    target: "/socket/websocket?vsn=2.0.0",
    headers: { host: "app.example:4000" },
    peer: { address: "192.0.2.7", port: 5678 },
    secure: false,
    gone: new AbortController().signal,
    pathParams: {},
    ...overrides,
  };
}

/** A client with a {@link FakeSink}. It uses V2 by default. */
export class FakeClient {
  readonly sink: FakeSink;
  readonly session: Session;

  constructor(session: Session, sink: FakeSink) {
    this.session = session;
    this.sink = sink;
  }

  /** Sends a message: an array for V2, an object for V1, or text. */
  send(message: readonly Json[] | object | string): void {
    this.session.onText(typeof message === "string" ? message : JSON.stringify(message));
  }

  /** Joins and returns the messages that the server sends. */
  async join(topic: string, ref = "1", params: Json = {}): Promise<unknown[]> {
    this.send([ref, ref, topic, "phx_join", params]);
    return this.received();
  }

  /** Returns the messages since the last call, at the end of this turn. */
  async received(): Promise<unknown[]> {
    // Messages of a handler are flushed in the next turn.
    await turn();
    await turn();
    const messages = this.sink.messages;
    this.sink.writes.length = 0;
    return messages;
  }

  /** Simulates a disconnect. */
  hangUp(): void {
    this.session.onClose(1006);
  }
}

/** Opens a connection. Rejects if it is refused. */
export async function openClient(
  mount: Mount | undefined,
  overrides?: Partial<Handshake>,
): Promise<FakeClient> {
  if (mount === undefined) throw new Error("the node has no socket");
  const decision = await admitHandshake(mount, handshake(overrides));
  if (decision.kind === "refused") throw new Error(`refused with ${decision.answer.status}`);
  const sink = new FakeSink();
  return new FakeClient(openSession(mount, decision, sink), sink);
}

/** Sends a handshake without opening a connection. */
export function tryConnect(
  { mount }: Pick<FakeNode, "mount">,
  request: Handshake,
): MaybePromise<ConnectDecision> {
  return admitHandshake(mount, request);
}

/** A node with one socket and fake parts. */
export interface FakeNode<Adapter extends PubSubAdapter = FakeAdapter> {
  readonly core: EndpointCore;
  readonly mount: Mount;
  readonly clock: FakeClock;
  readonly logger: MemoryLogger;
  readonly adapter: Adapter;
  /** Opens a connection. Throws if it is refused. */
  connect(overrides?: Partial<Handshake>): Promise<FakeClient>;
}

/** Starts a node with one socket at `/socket`. */
export async function startNode(
  socket: AnySocket,
  options: Omit<MountOptions, "socket"> &
    Pick<Partial<EndpointCoreOptions>, "drain" | "host" | "auth" | "onError"> & {
      readonly guards?: GuardOptions;
    } = {},
): Promise<FakeNode> {
  return startNodeOn(new FakeAdapter(), socket, options);
}

/** Like {@link startNode}, with a given adapter and clock. */
export async function startNodeOn<Adapter extends PubSubAdapter>(
  adapter: Adapter,
  socket: AnySocket,
  options: Omit<MountOptions, "socket"> &
    Pick<
      Partial<EndpointCoreOptions>,
      "drain" | "host" | "auth" | "name" | "presence" | "fleet" | "store" | "random" | "onError"
    > & {
      readonly guards?: GuardOptions;
      /** Milliseconds that the clock of this node is ahead of the others. */
      readonly aheadMs?: () => number;
    } = {},
  clock = new FakeClock(),
): Promise<FakeNode<Adapter>> {
  const {
    drain = {},
    host,
    auth,
    guards,
    presence,
    fleet,
    store,
    onError,
    random: givenRandom,
    name = "n1@test",
    aheadMs = () => 0,
    ...mounted
  } = options;
  const nodeClock: Clock = {
    now: () => clock.now() + aheadMs(),
    monotonic: () => clock.monotonic(),
    after: (delayMs, callback) => clock.after(delayMs, callback),
    every: (periodMs, callback) => clock.every(periodMs, callback),
  };
  const logger = new MemoryLogger();
  let draws = 0;
  const random = givenRandom ?? {
    fraction: () => 0.5,
    bytes: (length: number) => new Uint8Array(length).fill(draws++),
  };
  const sockets = { "/socket": { ...mounted, socket } };
  const parts = { adapter, drain, auth, presence, fleet, store, clock: nodeClock, random, logger, signerFor };
  const core = new EndpointCore({ name, host, sockets, ...parts, ...guards, ...(onError && { onError }) });
  await core.start();
  const mount = core.mounts[0];
  if (mount === undefined) throw new Error("the node has no socket");
  return { core, mount, clock, logger, adapter, connect: (overrides) => openClient(mount, overrides) };
}
