import { FRAME_OVERHEAD_BYTES } from "../../limits/buffer-budget.js";
import { Fifo } from "../../shared/fifo.js";
import type { Reply } from "../../shared/result.js";
import type { Frame } from "../frame.js";
import type { Ref } from "../protocol/message.js";
import type { Vsn } from "../protocol/vsn.js";
import type { BufferTally, Sink } from "../transport.js";
import { Backlog } from "./backlog.js";
import type { Broadcast } from "./broadcast.js";
import type { ChannelSet } from "./channel-set.js";
import { ClientLag, PING_BYTES } from "./client-lag.js";
import { Batch } from "./encoded-frame.js";
import type { Flusher } from "./flusher.js";
import type { FrameFormat } from "./frame-format.js";
import { Refusal } from "./refusal.js";
import { type Address, encodePush, encodeReply, framesOf } from "./serializer.js";
import { type FeedReader, readAll, readMerged } from "./topic-feed.js";

/** Maximum size of one write. Above it, frames are written before the end of the turn. */
const WRITE_BYTES = 64 * 1024;

/** Larger frames and batches are written without copying them. */
const JOINED_BYTES = 16 * 1024;

/** Nothing is written for now. */
interface Hold {
  /** Set if the connection closes afterwards. */
  close?: { readonly code: number; readonly reason: string };
}

/**
 * Everything that one client receives. Messages wait here until the end of the turn, and broadcasts in the feeds of their topics.
 * Each call first takes the broadcasts that precede it, so the order is always that of the calls. `BufferBudget` limits
 * the memory of all connections of the node.
 *
 * If the client is behind, the first message of a `latest` event starts a {@link Backlog}. All messages wait there until the client
 * has caught up.
 */
export class SessionWriter<Channel extends FeedReader = FeedReader> {
  /** The joined channels. Undefined until the first join, to save memory in idle connections. */
  channels: ChannelSet<Channel> | undefined = undefined;
  /** Is told of all frames. Undefined for most connections. */
  observer: { onFramesOut(frames: Frame | Batch): void } | undefined = undefined;
  /** Whether refusals have their `code`. Clients of Phoenix get exactly what Phoenix sends. */
  sendsCodes = false;
  readonly vsn: Vsn;
  readonly sink: Sink;
  /** Bytes of all messages that the sink has been given. */
  writtenBytes = 0;
  readonly #flusher: Flusher;
  /** Undefined for clients that receive little, to save memory. */
  #lag: ClientLag | undefined = undefined;
  /** Follows the frames in `#pending`. */
  #backlog: Backlog | undefined = undefined;
  /** A single item is stored without a queue, because most turns have only one. */
  #pending: Frame | Batch | Fifo<Frame | Batch> | undefined = undefined;
  #pendingBytes = 0;
  /** Whether `flush` will be called, or is running. */
  #isScheduled = false;
  /** Whether the sink is full, until `drained`. */
  #isBlocked = false;
  #state: "open" | "ended" | Hold = "open";
  /** Bytes in the sink at the last call of `sampleStall`. Undefined if the sink was not full then, or has drained since. */
  #unreadBytes: number | undefined = undefined;
  /** Since when data has been waiting without a pause; monotonic milliseconds. */
  blockedSinceMs: number | undefined = undefined;

  constructor(vsn: Vsn, sink: Sink, flusher: Flusher) {
    this.vsn = vsn;
    this.sink = sink;
    this.#flusher = flusher;
  }

  /** Sends an event of a channel. Throws when the payload cannot be encoded. */
  push(from: Address & Pick<FeedReader, "latestKeys">, event: string, payload: object): void {
    const frame = encodePush(this.vsn, from, event, payload);
    const { latestKeys, topic } = from;
    const key = latestKeys !== undefined && this.isBehind ? latestKeys.of(topic, event, payload) : undefined;
    this.send(frame, key);
  }

  reply(from: Address, ref: Ref, reply: Reply): void {
    this.send(this.encodeReply(from, ref, reply));
  }

  /** Throws if the response cannot be sent. */
  encodeReply(from: Address, ref: Ref, reply: Reply): Frame {
    const hasCode = this.sendsCodes && reply instanceof Refusal;
    return encodeReply(this.vsn, from, ref, reply, hasCode ? reply.code : undefined);
  }

  sendBroadcast(broadcast: Broadcast, format: FrameFormat): void {
    for (const frame of framesOf(broadcast, format)) this.send(frame);
  }

  /** `key`: the frame may be replaced by a later one with this key. Only for a client that is behind. */
  send(frame: Frame, key?: string): void {
    this.catchUp();
    this.#put(frame, key);
    if (this.#isWaiting) this.#flusher.budget.enforceIfDue();
  }

  /** Takes the waiting broadcasts of all channels. Feeds call it before the client leaves one, or skips a broadcast. */
  catchUp(): void {
    if (!this.#flusher.hasFeeds || this.channels === undefined) return;

    if (this.isBehind && [...this.channels].some(({ latestKeys }) => latestKeys !== undefined)) {
      for (const { frames, broadcast, reader } of readMerged(this.channels)) {
        this.#put(frames, reader.latestKeys?.ofBroadcast(broadcast));
      }
    } else {
      for (const frames of readAll(this.channels)) this.#put(frames);
    }
  }

  /** Adds frames to the queue. Everything passes through here. */
  #put(frames: Frame | Batch, key?: string): void {
    if (this.#isClosed) return;
    if (key !== undefined || this.#backlog !== undefined) {
      this.#addToBacklog(frames, key);
      return;
    }

    this.observer?.onFramesOut(frames);

    const { counters } = this.#flusher;
    counters.messages_out_total += frames instanceof Batch ? frames.frames.length : 1;
    counters.bytes_out_total += frames.byteLength;

    this.#enqueue(frames);
    if (this.#isBlocked || this.#state !== "open") {
      this.#flusher.budget.add(frames.byteLength + FRAME_OVERHEAD_BYTES);
    } else if (this.#pendingBytes > WRITE_BYTES) {
      this.#write();
    } else if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#flusher.add(this);
    }
  }

  /**
   * Writes everything, unless the client reads slowly. Called at the end of a turn, also by the feed of a `channel`: to look for
   * the others would cost a client with one channel some cache misses.
   */
  flush(channel?: FeedReader): void {
    // The frames that are added here need no further flush.
    this.#isScheduled = true;
    if (channel !== undefined && this.channels?.size === 1 && !this.isBehind) {
      const frames = channel.feed?.read(channel);
      if (frames !== undefined) this.#put(frames);
    } else {
      this.catchUp();
    }
    this.#isScheduled = false;

    this.#write();
  }

  #write(): void {
    this.#flusher.beforeWrite();
    while (this.#pending !== undefined && !this.#isBlocked && this.#state === "open") {
      this.#writeToSink(this.#dequeue(this.#pending));
    }

    if (this.#lag?.isWatched === true && this.#state === "open") this.#lag.pingIfDue();
  }

  #enqueue(frames: Frame | Batch): void {
    this.#pendingBytes += frames.byteLength;

    const pending = this.#pending;
    if (pending === undefined) {
      this.#pending = frames;
    } else if (pending instanceof Fifo) {
      pending.push(frames);
    } else {
      this.#pending = new Fifo();
      this.#pending.push(pending);
      this.#pending.push(frames);
    }
  }

  /** Takes what goes into one write: small items are joined up to `WRITE_BYTES`, and a large one is written alone. */
  #dequeue(pending: Frame | Batch | Fifo<Frame | Batch>): Frame | Batch {
    if (!(pending instanceof Fifo)) {
      this.#pending = undefined;
      this.#pendingBytes = 0;
      return pending;
    }

    const items: (Frame | Batch)[] = [];
    let bytes = 0;
    for (let next = pending.peek(); next !== undefined && bytes < WRITE_BYTES; next = pending.peek()) {
      const isLarge = next.byteLength > JOINED_BYTES;
      if (isLarge && items.length > 0) break;

      pending.shift();
      items.push(next);
      bytes += next.byteLength;
      if (isLarge) break;
    }

    if (pending.length === 0) this.#pending = undefined;
    this.#pendingBytes -= bytes;

    const [first] = items;
    if (first !== undefined && items.length === 1) return first;
    return Batch.join(items);
  }

  #writeToSink(frames: Frame | Batch): void {
    this.writtenBytes += frames.byteLength;
    const hasRoom = frames instanceof Batch ? this.sink.writeAll(frames) : this.sink.write(frames);
    if (hasRoom) return;

    this.#isBlocked = true;
    this.blockedSinceMs ??= this.#flusher.budget.nowMs();
    // The flusher enforces the budget at the end of the turn: not in the middle of a write, and once for all clients.
    this.#flusher.budget.add(frames.byteLength);
  }

  /** The sink has room again. */
  drained(): void {
    this.#isBlocked = false;
    this.#unreadBytes = undefined;
    this.#write();
    this.#resume();
  }

  /** Keeps all frames and the close from the client, until the returned function is called. One hold at a time. */
  hold(): (frames: "send" | "drop") => void {
    const hold: Hold = {};
    if (this.#state === "open") this.#state = hold;

    return (frames) => {
      if (this.#state !== hold) return;

      this.catchUp();
      if (frames === "drop") this.#dropFrames();
      this.#state = "open";

      if (hold.close === undefined) this.#write();
      else this.close(hold.close.code, hold.close.reason);
    };
  }

  // Clients that are behind.

  /** Whether the client has not read what it was sent. Without `watchLag`, this is noticed only when the sink is full. */
  get isBehind(): boolean {
    return this.#isWaiting || this.#lag?.isBehind === true;
  }

  /** Whether frames stay here until the client has read earlier ones. */
  get #isWaiting(): boolean {
    return this.#isBlocked || this.#backlog !== undefined;
  }

  /** The client is at least this far behind. Always 0 without pings. */
  get lagMs(): number {
    return this.#lag?.lagMs ?? 0;
  }

  nowMs(): number {
    return this.#flusher.budget.nowMs();
  }

  /** From here on, pings follow the messages closely enough for `isBehind`. */
  watchLag(): void {
    this.#lag ??= new ClientLag(this);
    this.#lag.watch();
  }

  /** Sends a ping for `lagMs`, if the client has been sent enough to be behind. */
  measureLag(): void {
    if (this.writtenBytes < PING_BYTES) return;

    this.#lag ??= new ClientLag(this);
    this.#lag.pingIfDue();
  }

  /** Asks a silent client for a sign of life. It may answer only its last ping, so this one repeats the id of an unanswered one. */
  ping(): void {
    this.sink.ping(this.#lag?.pingId);
  }

  onPong(id: number): void {
    if (this.#lag?.onPong(id) !== true) return;

    this.#unreadBytes = undefined;
    this.#resume();
  }

  #addToBacklog(frames: Frame | Batch, key: string | undefined): void {
    this.#backlog ??= new Backlog();
    this.blockedSinceMs ??= this.nowMs();

    const hasReplaced = this.#backlog.add(frames, key);
    if (hasReplaced) this.#flusher.counters.replaced_messages_total++;
    this.#flusher.budget.add(hasReplaced ? frames.byteLength : frames.byteLength + FRAME_OVERHEAD_BYTES);
  }

  /** Writes the backlog if the client has caught up. All of it: otherwise a key that changes often would never be written. */
  #resume(): void {
    if (!this.#isBlocked && this.#backlog !== undefined && this.#lag?.isBehind !== true) {
      this.#releaseBacklog();
      this.#write();
    }

    if (!this.#isWaiting) this.blockedSinceMs = undefined;
  }

  #releaseBacklog(): void {
    const backlog = this.#backlog ?? [];
    this.#backlog = undefined;
    for (const frames of backlog) this.#put(frames);
  }

  // Memory, and the end.

  /** Bytes that the client has not read, here and in the sink. */
  get queuedBytes(): number {
    return this.#pendingBytes + (this.#backlog?.byteLength ?? 0) + this.sink.queuedBytes;
  }

  /** Whether the client has read nothing since the last call, although data was waiting all the time. */
  sampleStall(): boolean {
    const before = this.#unreadBytes;
    this.#unreadBytes = this.#isWaiting ? this.sink.queuedBytes : undefined;
    return before !== undefined && before === this.#unreadBytes;
  }

  count(tally: BufferTally): void {
    if (this.#pending instanceof Fifo) {
      for (const item of this.#pending) tally.addFrame(item);
    } else if (this.#pending !== undefined) {
      tally.addFrame(this.#pending);
    }
    for (const item of this.#backlog ?? []) tally.addFrame(item);
    this.sink.countQueue(tally);
  }

  /** Closes the connection after everything that was sent. Nothing is sent afterwards. */
  close(code: number, reason: string): void {
    this.#flusher.beforeWrite();
    this.catchUp();
    this.#releaseBacklog();
    if (typeof this.#state === "object") {
      this.#state.close = { code, reason };
      return;
    }

    // Also into a full sink, which sends the close frame after its queue.
    while (this.#pending !== undefined) this.#writeToSink(this.#dequeue(this.#pending));

    this.discard();
    this.sink.close(code, reason);
  }

  /** Drops the waiting frames: the connection is closed, or the client reads too slowly. */
  discard(): void {
    this.#state = "ended";
    this.#dropFrames();
  }

  /** Whether it takes no more frames. */
  get #isClosed(): boolean {
    return typeof this.#state === "object" ? this.#state.close !== undefined : this.#state === "ended";
  }

  #dropFrames(): void {
    this.#backlog = undefined;
    this.#pending = undefined;
    this.#pendingBytes = 0;
  }
}
