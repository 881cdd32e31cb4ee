import { CLOSING_BYTES_MAX } from "../limits/buffer-budget.js";
import { ClientRateLimiter, type RateExceeded } from "../limits/client-rate-limiter.js";
import type { ConnectionPermit } from "../limits/connection-limiter.js";
import { stackOf } from "../shared/errors.js";
import type { Steps } from "../shared/json-in-steps.js";
import { LARGE_FROM_LENGTH } from "../shared/pacer.js";
import { isPromise, OK, type Reply } from "../shared/result.js";
import { type ClassOf, findAttachment, NO_ATTACHMENTS, type SessionAttachment } from "./attachment.js";
import type { SocketInfo } from "./channel-types.js";
import type { Connection } from "./connection.js";
import type { Broadcast } from "./delivery/broadcast.js";
import { ChannelSet } from "./delivery/channel-set.js";
import type { Subscriber } from "./delivery/pubsub.js";
import { Refusal } from "./delivery/refusal.js";
import { DISCONNECT_EVENT } from "./delivery/reserved-names.js";
import { contentOf, decode, decodeInSteps, needsSteps } from "./delivery/serializer.js";
import { SessionWriter } from "./delivery/session-writer.js";
import type { Frame, FrameBatch } from "./frame.js";
import { type HeldFrame, HeldFrames, type HeldLimit, type HoldingSession } from "./held-frames.js";
import { answerHeartbeat } from "./hello.js";
import type { SessionHost } from "./host.js";
import { Join, type JoiningSession, routeJoin } from "./join.js";
import { LOGGED_LENGTH_MAX } from "./joinable-topics.js";
import type { JoinedChannel } from "./joined-channel.js";
import { Liveness, type LivenessSettings } from "./liveness.js";
import { badMessage, closeCodes } from "./protocol/close-codes.js";
import { HISTORY_REQUEST } from "./protocol/internal-events.js";
import { type Message, type ProtocolFault, phx } from "./protocol/message.js";
import type { Vsn } from "./protocol/vsn.js";
import type { BufferTally, ClosedBy, Sink, SinkHandler } from "./transport.js";

/** Maximum bytes of a `phx_leave` above the rate limits. Clients send none with a payload. */
const LEAVE_LENGTH_MAX = 4_096;

/** The close code of a connection that has ended without one. */
const NO_CLOSE_CODE = 1005;

/** What the handshake has decided. */
export interface SessionStart extends SocketInfo {
  readonly assigns: object;
  readonly userId: string | undefined;
  readonly isAnonymous: boolean;
}

/**
 * The connection of one client. It decodes messages and passes them to its channels. Frames that can't be handled yet,
 * as during a join, wait in {@link HeldFrames}.
 *
 * A session ends in two steps. First it has `ended`: nothing is read or written any more. Then it has finished: its channels are ended.
 * In between, it handles the messages that it still holds.
 */
export class Session implements Connection, HoldingSession, JoiningSession, SinkHandler, Subscriber {
  readonly id: string | undefined;
  readonly transport: "websocket" | "longpoll";
  readonly vsn: Vsn;
  readonly assigns: object;
  readonly userId: string | undefined;
  readonly isAnonymous: boolean;
  readonly mount: SessionHost;
  readonly writer: SessionWriter<JoinedChannel>;
  clientName: string | undefined = undefined;
  takesDiffs = false;
  ended = false;
  activeAtMs: number;

  readonly #permit: ConnectionPermit | undefined;
  /** Monotonic milliseconds. A whole number, which takes less memory. */
  readonly #openedAtMs: number;
  #attachments: readonly SessionAttachment[] = NO_ATTACHMENTS;
  /** The join that waits for its reply. `answered` settles when the frames that were held for it are handled. */
  #pending: { readonly join: Join; readonly answered: Promise<void> } | undefined = undefined;
  /** Undefined while frames need not wait, to save memory. */
  #held: HeldFrames | undefined = undefined;
  /** Undefined if the client has sent nothing for some time, to save memory. */
  #rateLimiter: ClientRateLimiter | undefined = undefined;
  /** Undefined until the first check. */
  #liveness: Liveness | undefined = undefined;
  /** When the latest frame arrived; monotonic milliseconds. */
  #frameAtMs = 0;

  /** `permit` is undefined if a limit of connections is reached. The caller then closes the session. */
  constructor(mount: SessionHost, start: SessionStart, sink: Sink, permit: ConnectionPermit | undefined) {
    this.id = start.id;
    this.transport = start.transport;
    this.vsn = start.vsn;
    this.assigns = start.assigns;
    this.userId = start.userId;
    this.isAnonymous = start.isAnonymous;
    this.mount = mount;
    this.writer = new SessionWriter(start.vsn, sink, mount.flusher);
    this.activeAtMs = mount.clock.monotonic();
    this.#openedAtMs = Math.floor(this.activeAtMs);
    this.#permit = permit;

    mount.connections.add(this);
    mount.counters.connections++;
    if (this.id !== undefined) mount.pubsub.subscribe(this.id, this);
  }

  get #sink(): Sink {
    return this.writer.sink;
  }

  /** An application may send `ch.socket` to the client. */
  toJSON(): SocketInfo {
    return { id: this.id, transport: this.transport, vsn: this.vsn };
  }

  // Frames of the client.

  onText(text: string, byteLength = text.length): void {
    this.#onFrame(text, byteLength);
  }

  onBinary(bytes: Uint8Array): void {
    this.#onFrame(bytes, bytes.length);
  }

  #onFrame(frame: string | Uint8Array, byteLength: number): void {
    for (const attachment of this.#attachments) attachment.onFrameIn?.(this, frame, byteLength);
    if (this.ended) return;

    this.mount.counters.bytes_in_total += byteLength;
    this.#frameAtMs = this.mount.clock.monotonic();

    this.#handle(frame, this.rateLimiter.charge(frame.length, this.#frameAtMs));
  }

  /** A frame above a rate does not wait for the frames before it. But its refusal has to parse it, so a large one needs the pacer, too. */
  #handle(frame: string | Uint8Array, exceeded?: RateExceeded): void {
    const isNext = this.#held === undefined;
    if ((isNext || exceeded !== undefined) && !this.needsPacer(frame)) {
      this.handleNow(frame, exceeded);
      return;
    }

    const held = this.#held ?? new HeldFrames(this);
    this.#held = held;
    held.add({ frame, exceeded });
    if (isNext) held.handleWaiting();
  }

  needsPacer(frame: string | Uint8Array): boolean {
    if (!isLarge(frame) || this.#sink.hasBackpressure !== true) return false;
    return !this.mount.pacer.isFree || needsSteps(this.vsn, frame);
  }

  handleNow(frame: string | Uint8Array, exceeded: RateExceeded | undefined): void {
    if (exceeded === undefined && !isLarge(frame)) this.#decodeAndHandle(frame, exceeded);
    else this.mount.pacer.count(() => this.#decodeAndHandle(frame, exceeded));
  }

  #decodeAndHandle(frame: string | Uint8Array, exceeded: RateExceeded | undefined): void {
    if (exceeded !== undefined && this.ended) return;

    let message: Message;
    try {
      message = decode(this.vsn, frame);
    } catch (cause) {
      this.#closeAfterFault(cause, exceeded);
      return;
    }
    this.handleMessage(message, frame, exceeded);
  }

  *decodeInSteps({ frame, exceeded }: HeldFrame): Steps<Message | undefined> {
    if (exceeded !== undefined && this.ended) return undefined;

    try {
      return yield* decodeInSteps(this.vsn, frame);
    } catch (cause) {
      this.#closeAfterFault(cause, exceeded);
      return undefined;
    }
  }

  handleMessage(message: Message, frame: string | Uint8Array, exceeded: RateExceeded | undefined): void {
    if (exceeded !== undefined) {
      this.#handleAboveRate(message, frame, exceeded);
      return;
    }

    this.mount.counters.messages_in_total++;
    try {
      this.#route(message, contentOf(this.vsn, frame));
    } catch (cause) {
      this.closeAfterError(cause);
    }
  }

  /** A frame is not a valid message. */
  #closeAfterFault(cause: unknown, exceeded: RateExceeded | undefined): void {
    const { id, vsn, mount } = this;
    // Decoding throws nothing else.
    const { message: fault } = cause as ProtocolFault;

    mount.counters.messages_in_total++;
    mount.counters.protocol_faults_total++;
    mount.logger.warn("protocol fault", { path: mount.path, fault, vsn, id });
    this.close(closeCodes.crashed, badMessage(fault, vsn));

    // Nothing that follows an invalid message is handled. A frame above a rate may have overtaken the held ones.
    if (exceeded === undefined) this.#held?.discard();
  }

  #route(message: Message, frame: string | Uint8Array): void {
    const { messages, reports } = this.mount.guards;
    const channel = this.writer.channels?.get(message.topic);

    if (messages.isTooLargeToCopy(message, frame, channel)) {
      reports.exceeded("integerKeys", {
        id: this.id,
        fix: "send fewer objects at once, or give their integer keys a prefix",
      });
      this.writer.reply(message, message.ref, new Refusal("payload too large"));
      return;
    }

    if (message.event === phx.join) this.#join(message, channel, frame);
    else if (channel === undefined) this.#answerWithoutChannel(message);
    else this.#passToChannel(message, channel, frame);
  }

  #answerWithoutChannel(message: Message): void {
    const { topic, event, ref } = message;
    const address = { topic, joinRef: null };

    if (topic === phx.topic && event === phx.heartbeat) {
      this.writer.reply(address, ref, answerHeartbeat(this, message.payload));
    } else if (event === phx.leave) {
      this.writer.reply(message, ref, OK);
    } else if (!this.#offer(message, undefined)) {
      this.writer.reply(address, ref, new Refusal("unmatched topic"));
    }
  }

  #passToChannel(message: Message, channel: JoinedChannel, frame: string | Uint8Array): void {
    const { event, joinRef } = message;

    // Without a join_ref in the message or in the join, the message belongs to the current channel.
    const isForEarlierJoin =
      joinRef !== null && channel.sentJoinRef !== null && joinRef !== channel.sentJoinRef;
    if (isForEarlierJoin) return;

    if (event === phx.leave) {
      // Nothing reads its payload, which would take memory while the leave waits.
      channel.post({ ...message, payload: null });
      return;
    }

    this.activeAtMs = this.#frameAtMs;
    if (event === HISTORY_REQUEST && this.clientName !== undefined)
      this.#requestHistory(message, channel, frame);
    else if (!this.#offer(message, channel) && !channel.offer(message, frame))
      channel.postPush(message, frame);
  }

  /** The request costs as much as a join, so the same limit applies. It never reaches the application. */
  #requestHistory(message: Message, channel: JoinedChannel, frame: string | Uint8Array): void {
    const retryAfterMs = this.rateLimiter.chargeJoin(this.mount.clock.monotonic());
    if (retryAfterMs > 0) {
      this.mount.guards.reports.exceeded("joinsPerS", { id: this.id });
      this.refuseForRate(message, "rate limited", retryAfterMs);
    } else if (!channel.offer(message, frame)) {
      this.writer.reply(channel, message.ref, new Refusal("unmatched event"));
    }
  }

  // Rate limits.

  get rateLimiter(): ClientRateLimiter {
    this.#rateLimiter ??= new ClientRateLimiter(this.mount.limits);
    return this.#rateLimiter;
  }

  #handleAboveRate(
    message: Message,
    frame: string | Uint8Array,
    { limit, retryAfterMs }: RateExceeded,
  ): void {
    // Leaves are always accepted. Their number is limited by that of joins, and clients do not expect an error.
    const isLeave = message.event === phx.leave && frame.length <= LEAVE_LENGTH_MAX;
    if (isLeave && this.writer.channels?.get(message.topic) !== undefined) {
      this.#handle(frame);
      return;
    }

    this.mount.counters.messages_in_total++;
    this.mount.guards.reports.exceeded(limit, { id: this.id });
    this.refuseForRate(message, "rate limited", retryAfterMs, frame.length);
  }

  /** Refuses a message that arrived too early. Closes the connection after too many. */
  refuseForRate(message: Message, reason: string, retryAfterMs: number, bytes = 0): void {
    const { clock, guards } = this.mount;

    const backsOff = this.clientName !== undefined;
    if (!this.rateLimiter.chargeRefusal(bytes, retryAfterMs, clock.monotonic(), backsOff)) {
      guards.reports.exceeded("refusalsMax", { id: this.id });
      this.close(closeCodes.policyViolation, "rate limited");
      return;
    }

    const expectsReply = message.ref !== null || message.event === phx.join;
    if (expectsReply)
      this.writer.reply(message, message.ref, new Refusal(reason, { retry_after_ms: retryAfterMs }));
  }

  // Channels and joins.

  get channels(): Iterable<JoinedChannel> {
    return this.writer.channels ?? [];
  }

  get channelCount(): number {
    return this.writer.channels?.size ?? 0;
  }

  addChannel(channel: JoinedChannel): void {
    this.writer.channels ??= new ChannelSet();
    this.writer.channels.add(channel);
    this.mount.counters.channels++;
  }

  removeChannel(channel: JoinedChannel): void {
    this.writer.channels?.delete(channel.topic);
    this.mount.counters.channels--;
  }

  /** Settles when the current join is answered, or a large frame has been handled; undefined if neither is under way. */
  get handling(): Promise<void> | undefined {
    return this.#pending?.answered ?? this.#held?.firstHandled;
  }

  #join(message: Message, replaced: JoinedChannel | undefined, frame: string | Uint8Array): void {
    const route = routeJoin(this, message, replaced !== undefined);
    if (route === undefined) return;

    const join = new Join(this, route, message, replaced);
    const running = join.run(frame);
    if (!isPromise(running)) return;

    const release = this.holdFrames();
    const answered = running.then(
      () => {
        this.#pending = undefined;
        release();
      },
      (cause) => this.closeAfterError(cause),
    );
    this.#pending = { join, answered };
  }

  // Held frames.

  /** Holds all further frames, until the returned function is called. */
  holdFrames(): () => void {
    this.#held ??= new HeldFrames(this);
    return this.#held.hold();
  }

  pauseReading(limit: HeldLimit): void {
    if (this.#pending !== undefined) this.mount.guards.reports.exceeded(limit, { id: this.id });
    this.#sink.pause();
  }

  onHeldHandled(isDone: boolean): void {
    const wasPaused = this.#held?.isPaused === true;
    if (isDone) this.#held = undefined;

    if (this.ended) this.#finishUnlessHolding();
    else if (isDone && wasPaused) this.#sink.resume();
  }

  // Attachments.

  attach(attachment: SessionAttachment): void {
    this.#setAttachments(this.#attachments.concat(attachment));
  }

  detach(attachment: SessionAttachment): void {
    this.#setAttachments(this.#attachments.filter((other) => other !== attachment));
  }

  attachment<Found extends SessionAttachment>(type: ClassOf<Found>): Found | undefined {
    return findAttachment(this.#attachments, type);
  }

  #setAttachments(attachments: readonly SessionAttachment[]): void {
    this.#attachments = attachments;

    // A broadcast to thousands of clients touches their writers. It should not have to load their sessions, too.
    const isObserved = attachments.some((attachment) => attachment.onFramesOut !== undefined);
    this.writer.observer = isObserved ? this : undefined;
  }

  /** For the writer. */
  onFramesOut(frames: Frame | FrameBatch): void {
    for (const attachment of this.#attachments) attachment.onFramesOut?.(this, frames);
  }

  /** Offers a message to the attachments. Returns whether one of them handles it. */
  #offer(message: Message, channel: JoinedChannel | undefined): boolean {
    for (const attachment of this.#attachments) {
      if (attachment.consume?.(this, message, channel) === true) return true;
    }
    return false;
  }

  joinRefusal(topic: string): Reply | undefined {
    for (const attachment of this.#attachments) {
      const refusal = attachment.joinRefusal?.(this, topic);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  pushRefusal(topic: string, event: string): Reply | undefined {
    for (const attachment of this.#attachments) {
      const refusal = attachment.pushRefusal?.(this, topic, event);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  mayTrack(topic: string): boolean {
    return this.#attachments.every((attachment) => attachment.mayTrack?.(this, topic) ?? true);
  }

  // Slow and silent clients.

  onDrain(): void {
    this.writer.drained();
  }

  onPong(id: number): void {
    this.writer.onPong(id);
  }

  watchLag(): void {
    const hasPings = this.transport === "websocket" && this.mount.websocket?.pings === true;
    if (hasPings && !this.ended) this.writer.watchLag();
  }

  checkLiveness(settings: LivenessSettings, periodMs: number): void {
    // Long poll closes its own silent clients.
    if (this.transport !== "websocket" || this.ended) return;

    const nowMs = this.mount.clock.monotonic();
    if (this.#pending === undefined && this.#rateLimiter?.isRefilled(nowMs) === true) {
      this.#rateLimiter = undefined;
    }

    this.#liveness ??= new Liveness();
    const connection = { sink: this.#sink, writer: this.writer, messageAtMs: this.#frameAtMs };
    const fault = this.#liveness.check(connection, settings, periodMs, nowMs);
    if (fault === "stalled") {
      this.#closeSlow("websocket.timeoutMs");
    } else if (fault !== undefined) {
      this.mount.counters.idle_closes_total++;
      this.close(closeCodes.idle, fault === "idle" ? "idle timeout" : "message timeout");
    }
  }

  get queuedBytes(): number {
    return this.writer.queuedBytes;
  }

  get bufferedSinceMs(): number | undefined {
    return this.writer.blockedSinceMs ?? this.#liveness?.incompleteSinceMs;
  }

  get bufferedBytes(): number {
    const heldBytes = this.#held?.bytes ?? 0;
    return this.ended ? heldBytes : this.writer.queuedBytes + this.#sink.incompleteBytes + heldBytes;
  }

  countBuffers(tally: BufferTally): void {
    tally.add(this.#held?.bytes ?? 0);
    if (this.ended) return;

    this.writer.count(tally);
    tally.add(this.#sink.incompleteBytes);
  }

  closeForBuffers(): void {
    this.#held?.discard();
    if (this.ended) {
      this.#finishUnlessHolding();
      return;
    }

    this.#closeSlow("bufferedBytesMax");
    // The close frame waits for the data in the sink, which may take too long.
    if (this.#sink.queuedBytes + this.#sink.incompleteBytes > CLOSING_BYTES_MAX) this.#sink.terminate();
  }

  #closeSlow(limit: string): void {
    this.mount.guards.reports.exceeded(limit, { id: this.id, bytes: this.bufferedBytes });
    this.writer.discard();
    this.close(closeCodes.tooSlow, "too slow");
  }

  // The end.

  /** A broadcast to the id of the socket. `disconnect` closes the connection; other events are ignored. */
  receive(broadcast: Broadcast): void {
    if (broadcast.event === DISCONNECT_EVENT) this.close(closeCodes.goingAway, "disconnect");
  }

  /** Closes the connection. Messages that arrive from now on are ignored; earlier ones are handled. */
  close(code: number, reason: string): void {
    if (this.ended) return;

    this.ended = true;
    this.writer.close(code, reason);
    this.#reportClose("server", code, reason);
    // The sink must still read the close frame of the client.
    if (this.#held?.isPaused === true) this.#sink.resume();

    // Not at once: the caller may be one of the channels, or a dispatch.
    queueMicrotask(() => this.#disconnected());
  }

  /** The state of the connection is unknown after an error of this library, so it is closed. */
  closeAfterError(cause: unknown): void {
    this.mount.logger.error("message could not be handled", { id: this.id, error: stackOf(cause) });
    this.#held?.discard();

    if (this.ended) this.#finishUnlessHolding();
    else this.close(closeCodes.crashed, "server error");
  }

  onClose(code = NO_CLOSE_CODE, reason = "", by: ClosedBy = "client"): void {
    for (const attachment of this.#attachments) attachment.onClose?.(this, code, reason);
    if (this.ended) return;

    this.ended = true;
    this.writer.discard();
    this.#reportClose(by, code, reason);
    this.mount.guards.closings.run(() => this.#disconnected());
  }

  #reportClose(by: ClosedBy, code: number, reason: string): void {
    const { metrics, logger, clock, path } = this.mount;
    metrics.closed(by, code);

    logger.debug("connection closed", {
      path,
      transport: this.transport,
      user: this.userId && cutForLog(this.userId),
      address: this.#permit?.address,
      by,
      code,
      reason: cutForLog(reason),
      durationMs: Math.floor(clock.monotonic()) - this.#openedAtMs,
    });
  }

  #disconnected(): void {
    // First what the client's next connection needs, because this session may stay for its held frames.
    if (this.#permit !== undefined) this.mount.guards.connections.release(this.#permit);
    if (this.id !== undefined) this.mount.pubsub.unsubscribe(this.id, this);
    this.mount.counters.connections--;

    this.#pending?.join.skipPreparation();
    this.#finishUnlessHolding();
  }

  get isFinished(): boolean {
    return this.ended && !this.mount.connections.has(this);
  }

  /**
   * Ends the channels, and abandons a join that waits. But if frames are held, that join continues, and `onHeldHandled` calls this
   * method again: messages that arrived before the disconnect are handled.
   */
  #finishUnlessHolding(): void {
    if (this.#held?.isEmpty === false) return;

    this.#pending?.join.abandon();
    this.#pending = undefined;
    if (this.isFinished) return;

    this.mount.connections.delete(this);
    for (const channel of [...this.channels]) channel.end({ kind: "closed" });
  }
}

/** Copies the beginning of a long text. A mere substring would keep the whole text in memory, as long as a logger keeps the line. */
function cutForLog(text: string): string {
  return text.length > LOGGED_LENGTH_MAX ? structuredClone(text.slice(0, LOGGED_LENGTH_MAX)) : text;
}

/** Binary frames can hold JSON, too. */
function isLarge(frame: string | Uint8Array): boolean {
  return frame.length >= LARGE_FROM_LENGTH;
}
