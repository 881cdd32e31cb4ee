import type { Link, LinkHandler } from "../../cluster/network.js";
import { parseNodeAddress } from "../../cluster/node-address.js";
import type { Cancel } from "../../shared/clock.js";
import { forLastRelease } from "../../shared/for-last-release.js";
import { PauseDetector } from "../../shared/pause-detector.js";
import { randomText } from "../../shared/random.js";
import type { MeshContext } from "./context.js";
import type { Target } from "./dialer.js";
import { FrameReader } from "./frame-reader.js";
import { decodeRefusal, Handshake, type Hello, type Refusal } from "./handshake.js";
import { decodeInterest, type InterestedPeer } from "./interest-sync.js";
import { logFault, logRefusal } from "./link-log.js";
import { SendQueue } from "./send-queue.js";
import { copiesVersion, encodeFrame, handshakeFrameBytesMax, kinds, wireVersion } from "./wire.js";

/** A peer without a health port may be silent for this many times `heartbeatTimeoutMs`, because it may be busy. */
const timeoutFactorWithoutHealthPort = 5;

/** Another node may take this many times `handshakeTimeoutMs`: when many start together, a new attempt would only add work. */
const handshakeTimeoutFactor = 4;

/** A timer that is late by more than its delay divided by this number shows that this process is busy. */
const busyDivisor = 10;

/** How long the last frame of a connection may take. */
const lingerMs = 1_000;

/**
 * - handshake: the peer is not authenticated.
 * - proven: authenticated, but the other node has not accepted the connection yet.
 * - open: this is the link to the peer.
 * - moved: a direct connection continues this relayed one, on which the last frames still arrive.
 * - closed: nothing more is read, but the last frame may still be sent.
 */
export type Phase = "handshake" | "proven" | "open" | "moved" | "closed";

export interface LinkOwner {
  /** The peer of an incoming connection is authenticated. */
  onProven(link: PeerLink): void;
  /** The peer has accepted the connection. `offeredRelay`: the id of the relayed link that it would continue, or empty. */
  onAccepted(link: PeerLink, offeredRelay: string): void;
  /** Both sides know each other's interest. */
  onUp(link: PeerLink): void;
  /** The peer has a new link to the node with this name. */
  onPeerUp(name: string): void;
  /** `wasOpen`: it was the link to the peer. */
  onClosed(link: PeerLink, reason: string, wasOpen: boolean): void;
  readonly relays: { receive(link: PeerLink, kind: number, body: Buffer): boolean };
}

/** One connection with another node, from its handshake until it is closed. */
export class PeerLink implements LinkHandler, InterestedPeer {
  readonly sendQueue: SendQueue;
  readonly topics = new Set<string>();
  /** The peer that was dialled. Undefined for an incoming connection. */
  readonly target: Target | undefined;
  /** Resolves when the connection is closed on both sides. */
  readonly gone: Promise<void>;
  phase: Phase = "handshake";
  /** Both sides know each other's interest, so no message is missed. */
  up = false;
  upAtMs = 0;
  frameBytesMax = 0;
  /** Whether the peer has offered to replicate the history. */
  replicates = false;
  readonly #context: MeshContext;
  readonly #owner: LinkOwner;
  readonly #link: Link;
  /** The direct link that continues this relayed one. */
  #replacement: PeerLink | undefined;
  /** The peer has sent its last frame on this relayed link. */
  #hasPeerMoved = false;
  /** Frames that wait for the last ones of the relayed link. */
  #heldFrames: (() => void)[] | undefined;
  #heldBytes = 0;
  readonly #reader: FrameReader;
  readonly #handshake: Handshake;
  #onGone = () => {};
  #cancelTimeout: Cancel;
  #lastReceivedMs: number;
  /** The peer's health port has answered. A firewall may allow only the port of the mesh. */
  #hasHealthPort = false;
  /** The last number of the first interest that this node has sent. */
  #firstInterest = 0;

  constructor(context: MeshContext, owner: LinkOwner, link: Link, target: Target | undefined) {
    const { settings, clock, counters, random, health, nodeName, incarnation } = context;
    this.#context = context;
    this.#owner = owner;
    this.#link = link;
    this.target = target;
    this.gone = new Promise((resolve) => {
      this.#onGone = resolve;
    });

    this.sendQueue = new SendQueue(context.turn, link, settings.limits.queueBytesMax, counters);
    this.#reader = new FrameReader(handshakeFrameBytesMax, (buffer, start, end) =>
      this.#onFrame(buffer, start, end),
    );
    this.#handshake = new Handshake({
      role: target === undefined ? "acceptor" : "dialer",
      self: {
        version: wireVersion,
        nonce: randomText(random, 16, "hex"),
        incarnation,
        frameBytesMax: settings.limits.frameBytesMax,
        name: nodeName,
        healthPort: health?.port ?? 0,
      },
      secrets: settings.secrets,
      expectedNames: target?.names ?? [],
    });

    this.#lastReceivedMs = clock.monotonic();
    this.#cancelTimeout = this.#limitHandshake();
    if (target !== undefined) this.#sendNow(this.#handshake.hello);
  }

  /** An unknown client has `handshakeTimeoutMs` to say hello. A node has longer. */
  #limitHandshake(): Cancel {
    const { clock, counters, settings } = this.#context;
    const { handshakeTimeoutMs } = settings.timing;
    const pauses = new PauseDetector(clock.monotonic());
    const gapMsMax = handshakeTimeoutMs + handshakeTimeoutMs / busyDivisor;

    return clock.after(handshakeTimeoutMs, () => {
      // In a busy process, the hello of the peer may wait behind this timer.
      const isBusy = pauses.tick(clock.monotonic(), gapMsMax) > 0;
      const isNode = this.target !== undefined || this.#handshake.peer !== undefined;
      const extraMs = isNode || isBusy ? (handshakeTimeoutFactor - 1) * handshakeTimeoutMs : 0;

      this.#cancelTimeout = clock.after(extraMs, () => {
        counters.handshakes_timed_out += 1;
        this.#fault("handshake timeout");
      });
    });
  }

  get remote(): string {
    return this.#link.remote;
  }

  /** Defined if another node passes the bytes on. */
  get relay(): string | undefined {
    return this.#link.relay;
  }

  /** The peer's hello, once it is authenticated. */
  get peer(): Hello | undefined {
    return this.#handshake.isProven ? this.#handshake.peer : undefined;
  }

  /** The peer's name, if known. Not authenticated during the handshake. */
  get peerName(): string {
    return this.#handshake.peer?.name ?? "";
  }

  /** With version 3, a copy looks like any message, so a peer with history would deliver it twice. */
  get copyKind(): number | undefined {
    if ((this.peer?.version ?? 0) >= copiesVersion) return kinds.copy;
    return this.replicates ? undefined : kinds.message;
  }

  get #silentMs(): number {
    return this.#context.clock.monotonic() - this.#lastReceivedMs;
  }

  /** Whether the peer may have crashed. An authenticated connection of a node with the same name replaces this link. */
  get isSilent(): boolean {
    return this.#silentMs >= this.#context.settings.timing.heartbeatTimeoutMs;
  }

  /** Sends a heartbeat, or closes the link if the peer has crashed or does not read. `wasPaused` is about this process. */
  tick(wasPaused: boolean): void {
    const { clock, counters, settings } = this.#context;
    const { heartbeatTimeoutMs, heartbeatPeriodMs } = settings.timing;
    if (wasPaused) this.#lastReceivedMs = clock.monotonic();
    if (this.#silentMs >= 2 * heartbeatPeriodMs) this.#checkHealth(heartbeatTimeoutMs / 2);

    const factor = this.#hasHealthPort ? 1 : timeoutFactorWithoutHealthPort;
    if (this.#silentMs >= factor * heartbeatTimeoutMs) {
      counters.links_silent += 1;
      this.close("silent");
      return;
    }

    // Messages are dropped at the limit, but not control frames. If these fill the queue again, the peer does not read.
    if (this.sendQueue.queuedBytes > 2 * settings.limits.queueBytesMax && this.sendQueue.isStalled()) {
      this.close("queue overflow");
      return;
    }

    counters.heartbeats_out += 1;
    this.sendFrame(encodeFrame(kinds.heartbeat));
  }

  /** Asks the health port of the peer whether its event loop is busy, so that heartbeats are missing. */
  #checkHealth(timeoutMs: number): void {
    const { clock, health, settings } = this.#context;
    const port = this.peer?.healthPort ?? 0;
    const host = parseNodeAddress(this.remote)?.host;
    if (port === 0 || host === undefined) return;

    const askedMs = clock.monotonic();
    void health?.ask({ host, port }, timeoutMs).then((loopSilentMs) => {
      if (loopSilentMs === undefined) return;
      this.#hasHealthPort = true;

      // A peer with a running event loop sends heartbeats. If none arrive, the connection is dead.
      if (loopSilentMs >= settings.timing.heartbeatPeriodMs)
        this.#lastReceivedMs = Math.max(this.#lastReceivedMs, askedMs);
    });
  }

  /** Accepts the connection. `relay`: the id of the relayed link that it can continue, or empty. */
  accept(relay: string): void {
    this.#sendNow(encodeFrame(kinds.accept, relay));
  }

  /** Makes this connection the link to its peer. `relayed`: the link that it continues, so that no message is lost or overtaken. */
  open(relayed?: PeerLink): void {
    this.#cancelTimeout();
    this.phase = "open";
    this.frameBytesMax = this.peer?.frameBytesMax ?? 0;
    this.#checkHealth(timeoutFactorWithoutHealthPort * this.#context.settings.timing.heartbeatTimeoutMs);

    if (relayed === undefined) this.#firstInterest = this.#context.interest.addPeer(this);
    else this.#continue(relayed);
  }

  #continue(relayed: PeerLink): void {
    const { interest, remote, logger } = this.#context;
    relayed.sendFrame(encodeFrame(kinds.moved));
    relayed.phase = "moved";
    relayed.#replacement = this;
    this.#heldFrames = [];

    interest.movePeer(relayed, this);
    remote.move(relayed, this);
    this.#firstInterest = relayed.#firstInterest;
    this.up = relayed.up;
    this.upAtMs = relayed.upAtMs;
    this.replicates = relayed.replicates;

    logger.info("mesh link replaced", { node: this.peerName, from: relayed.remote, remote: this.remote });
    if (relayed.#hasPeerMoved) this.#endRelayed(relayed);
  }

  /** Both nodes have sent their last frames on the relayed link. Handles those that have waited for them. */
  #endRelayed(relayed: PeerLink): void {
    relayed.sendQueue.flush(true);
    relayed.#finish("moved");

    const held = this.#heldFrames ?? [];
    this.#heldFrames = undefined;
    for (const handle of held) handle();
  }

  /** Queues a control frame. It is sent at the end of the turn, after earlier messages. */
  sendFrame(frame: Uint8Array): void {
    if (this.phase === "open") this.sendQueue.add(frame);
  }

  refuse(refusal: Refusal): void {
    this.#sendNow(encodeFrame(kinds.refuse, refusal));
    logRefusal(this.#context, this, "this node", refusal);
    this.#finish(refusal);
  }

  /** Closes the connection after a leave frame and all queued data. */
  leave(reason: string): void {
    if (this.phase !== "open") {
      this.close(reason);
      return;
    }

    this.sendFrame(encodeFrame(kinds.leave));
    this.sendQueue.flush(true);
    this.#finish(reason);
  }

  /** Closes the connection at once. */
  close(reason: string): void {
    this.#link.destroy();
    this.#release(reason);
  }

  onData(bytes: Uint8Array): void {
    if (this.phase === "closed") return;
    this.#lastReceivedMs = this.#context.clock.monotonic();
    this.#context.counters.bytes_in += bytes.length;

    if (this.#reader.push(bytes)) return;
    this.#fault(this.phase === "handshake" ? "not a mesh peer" : "invalid frame length");
  }

  onDrain(): void {
    this.sendQueue.onDrain();
  }

  onClose(reason: string): void {
    this.#release(reason);
    this.#cancelTimeout();
    this.#onGone();
  }

  /** Handles one frame. Returns false to stop reading. */
  #onFrame(buffer: Buffer, start: number, end: number): boolean {
    const kind = buffer[start] ?? 0;
    if (kind === kinds.moved) this.#onPeerMoved();
    else if (this.#heldFrames !== undefined) this.#holdFrame(kind, buffer, start, end);
    // The last frames of a relayed link belong to the link that continues it.
    else (this.#replacement ?? this).#handle(kind, buffer, start, end);

    // The frame may have closed the connection.
    return this.phase !== "closed";
  }

  /** The peer's last frame on this relayed link can arrive before this node has opened the direct one. */
  #onPeerMoved(): void {
    this.#hasPeerMoved = true;
    if (this.#replacement !== undefined) this.#replacement.#endRelayed(this);
  }

  #holdFrame(kind: number, buffer: Buffer, start: number, end: number): void {
    this.#heldFrames?.push(() => this.#handle(kind, buffer, start, end));
    this.#heldBytes += end - start;
    if (this.#heldBytes > this.#context.settings.limits.queueBytesMax) this.close("queue overflow");
  }

  #handle(kind: number, buffer: Buffer, start: number, end: number): void {
    const isMessage = kind === kinds.message || kind === kinds.copy;
    if (isMessage && this.phase === "open") this.#onMessage(buffer, start + 1, end, kind === kinds.copy);
    else this.#onControl(kind, buffer.subarray(start + 1, end));
  }

  #onMessage(buffer: Buffer, start: number, end: number, isCopy: boolean): void {
    const topicStart = start + 2;
    const topicEnd = topicStart <= end ? topicStart + buffer.readUInt16BE(start) : topicStart;
    if (topicEnd > end) {
      this.#fault("malformed message");
      return;
    }

    const { counters, interest, deliver } = this.#context;
    counters.messages_in += 1;
    counters.message_bytes_in += end - topicEnd;

    const topic = buffer.toString("utf8", topicStart, topicEnd);
    // A plain view is created three times faster than a Buffer.
    const data = new Uint8Array(buffer.buffer, buffer.byteOffset + topicEnd, end - topicEnd);
    if (interest.topics.has(topic)) deliver(topic, data, isCopy ? () => true : undefined);
    else counters.messages_unwanted += 1;
  }

  #onControl(kind: number, body: Buffer): void {
    if (this.phase === "closed") return;

    if (kind === kinds.refuse) this.#onRefused(decodeRefusal(body));
    else if (this.phase === "handshake") this.#onHandshake(kind, body);
    else if (this.phase === "proven") this.#onAnswer(kind, body);
    else this.#onLinkControl(kind, body);
  }

  #onRefused(refusal: Refusal): void {
    logRefusal(this.#context, this, "the peer", refusal);
    this.#finish(refusal);
  }

  /** Handles the first frame after the handshake. */
  #onAnswer(kind: number, body: Buffer): void {
    if (kind === kinds.accept) this.#owner.onAccepted(this, body.toString());
    else this.#fault(`frame kind ${kind} before the connection was accepted`);
  }

  #onLinkControl(kind: number, body: Buffer): void {
    switch (kind) {
      case kinds.heartbeat:
        this.#context.counters.heartbeats_in += 1;
        break;
      case kinds.interest:
        this.#onInterest(body);
        break;
      case kinds.interestAck:
        this.#onInterestAck(Number(body.toString()));
        break;
      case kinds.history:
        this.#onHistory(body);
        break;
      case kinds.relay:
      case kinds.relayOpen:
        if (!this.#owner.relays.receive(this, kind, body)) this.#fault("malformed relay");
        break;
      case kinds.peerUp:
        this.#owner.onPeerUp(body.toString());
        break;
      case kinds.leave:
        this.close("left");
        break;
      default:
        this.#fault(`unknown frame kind ${kind}`);
    }
  }

  /** Declines the replication, so that the peer doesn't wait for this node. */
  #onHistory(body: Buffer): void {
    if (body.length === 0) return;

    this.replicates = true;
    this.sendFrame(encodeFrame(kinds.history));
    if (this.#context.history !== undefined)
      this.sendFrame(encodeFrame(kinds.history, forLastRelease.historyFrame));
  }

  #onHandshake(kind: number, body: Buffer): void {
    const answer = this.#handshake.receive(kind, body);
    if (typeof answer === "string") {
      this.refuse(answer);
      return;
    }

    if (answer !== undefined) this.#sendNow(answer);
    if (!this.#handshake.isProven) return;

    this.phase = "proven";
    this.#reader.frameBytesMax = this.#context.settings.limits.frameBytesMax;
    if (this.target === undefined) this.#owner.onProven(this);
  }

  #onInterest(body: Buffer): void {
    const { counters, remote } = this.#context;
    const change = decodeInterest(body);
    if (change === undefined) {
      this.#fault("malformed interest");
      return;
    }

    counters.interest_in += 1;
    remote.apply(this, change);

    this.sendFrame(encodeFrame(kinds.interestAck, String(change.sequence)));
  }

  #onInterestAck(sequence: number): void {
    if (!Number.isInteger(sequence)) {
      this.#fault("malformed acknowledgement");
      return;
    }

    this.#context.interest.onAck(this, sequence);
    // The peer has sent its own interest before its first acknowledgement.
    if (this.up || sequence < this.#firstInterest) return;

    this.up = true;
    this.upAtMs = this.#context.clock.monotonic();
    this.#owner.onUp(this);
  }

  #fault(reason: string): void {
    logFault(this.#context, this, reason);
    this.close(`protocol fault: ${reason}`);
  }

  /** Frames of the handshake are sent at once, not at the end of the turn. */
  #sendNow(frame: Buffer): void {
    this.sendQueue.add(frame);
    this.sendQueue.flush(true);
  }

  /** Closes the connection after the last frame was sent, or after `lingerMs`. */
  #finish(reason: string): void {
    this.#link.end();
    this.#release(reason);
    this.#cancelTimeout = this.#context.clock.after(lingerMs, () => this.#link.destroy());
  }

  #release(reason: string): void {
    const { phase } = this;
    if (phase === "closed") return;

    this.phase = "closed";
    this.#cancelTimeout();
    this.sendQueue.drop();

    // A link that was continued has given everything to its replacement, which cannot go on without the last frames.
    if (this.#replacement !== undefined) {
      if (!this.#hasPeerMoved) this.#replacement.close("frames lost");
      return;
    }

    this.#context.remote.clear(this);
    this.#context.interest.removePeer(this);
    this.#owner.onClosed(this, reason, phase === "open");
  }
}
