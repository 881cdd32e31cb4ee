import type { AttachedSession, SessionAttachment } from "../channels/attachment.js";
import type { BroadcastEvent } from "../channels/delivery/broadcast.js";
import type { Frame, FrameBatch } from "../channels/frame.js";
import { closeCodes } from "../channels/protocol/close-codes.js";
import { decodeV1, decodeV2 } from "../channels/protocol/json.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import type { FollowParams, FrameLine, FrameLines } from "./protocol.js";

/** A request to follow. It is repeated every second. */
export interface FollowRequest extends FollowParams {
  /** The topic that the frames are sent to. */
  readonly to: string;
}

interface Follow extends FollowRequest {
  readonly renewedAtMs: number;
  /** The lines since the last flush. */
  lines: FrameLine[];
  /** The number of lines since then that did not fit. */
  left: number;
}

const flushMs = 200;
/** Without a repeated request, following ends after this. */
const silenceMsMax = 5_000;
/** Frames that one request is sent in `flushMs`. Further frames are only counted. */
const linesMax = 100;
/** Connections that are followed at the same time. Further clients of a topic are not shown. */
const connectionsMax = 1_000;
const payloadCharsMax = 2_000;
/** Clients choose topics and events, which can be as long as a frame. */
const nameCharsMax = 300;
const tokenCharsMin = 16;

/** Watches the frames of single connections of this node. It is attached only to the connections that are followed. */
export class Follower implements SessionAttachment {
  readonly #core: EndpointCore;
  /** By the topic that their frames are sent to. */
  readonly #follows = new Map<string, Follow>();
  readonly #attached = new Set<AttachedSession>();
  readonly #names = new WeakMap<AttachedSession, string>();
  /** Clients share the frame of a broadcast, which is read once. */
  readonly #readFrames = new WeakMap<Frame, ReadMessage>();
  #lastNameNumber = 0;
  /** Undefined while nothing is followed. */
  #flushTimer: NodeJS.Timeout | undefined = undefined;

  constructor(core: EndpointCore) {
    this.#core = core;
  }

  follow(request: FollowRequest): void {
    const { lines = [], left = 0 } = this.#follows.get(request.to) ?? {};
    this.#follows.set(request.to, { ...request, renewedAtMs: performance.now(), lines, left });

    this.#flushTimer ??= setInterval(() => this.#flush(), flushMs).unref();
    for (const { sessionListeners } of this.#core.mounts) sessionListeners.add(this.#onOpen);
    this.#scan();
  }

  unfollow(to: string): void {
    this.#follows.delete(to);
    this.#scan();
    if (this.#follows.size > 0) return;

    clearInterval(this.#flushTimer);
    this.#flushTimer = undefined;
    for (const { sessionListeners } of this.#core.mounts) sessionListeners.delete(this.#onOpen);
  }

  /** Closes the connections of a client. Returns their number. */
  disconnect(client: string): number {
    const sessions = [...this.#sessions()].filter((session) => this.#belongsTo(client, session));
    for (const session of sessions) session.close(closeCodes.goingAway, "disconnect");
    return sessions.length;
  }

  stop(): void {
    for (const to of [...this.#follows.keys()]) this.unfollow(to);
  }

  // Which connections are followed.

  /** Attaches to every new connection, because it may join a followed topic. The next scan detaches from the others. */
  readonly #onOpen = (session: AttachedSession): void => {
    this.#attach(session);
    this.#record(session, { way: "opened", event: session.transport });
  };

  /** Attaches to the connections that are followed, and detaches from the others. */
  #scan(): void {
    const follows = [...this.#follows.values()];
    for (const session of this.#sessions()) {
      if (follows.some((follow) => this.#concerns(follow, session))) this.#attach(session);
      else this.#detach(session);
    }
  }

  *#sessions(): Iterable<AttachedSession> {
    for (const { connections } of this.#core.mounts) yield* connections;
  }

  #concerns({ kind, name }: Follow, session: AttachedSession): boolean {
    if (kind === "client") return this.#belongsTo(name, session);
    return session.writer.channels?.get(name) !== undefined;
  }

  #belongsTo(client: string, session: AttachedSession): boolean {
    return (session.id ?? this.#names.get(session)) === client;
  }

  /** A connection without an id gets a name by which it can be followed. */
  #nameOf(session: AttachedSession): string {
    const name = session.id ?? this.#names.get(session) ?? `${this.#core.name}#${++this.#lastNameNumber}`;
    this.#names.set(session, name);
    return name;
  }

  #attach(session: AttachedSession): void {
    if (this.#attached.has(session) || this.#attached.size >= connectionsMax) return;

    this.#attached.add(session);
    session.attach(this);
  }

  #detach(session: AttachedSession): void {
    if (this.#attached.delete(session)) session.detach(this);
  }

  // What happens on them.

  onFrameIn(session: AttachedSession, frame: string | Uint8Array, byteLength: number): void {
    const { line } = readMessage(typeof frame === "string" ? frame : undefined);
    this.#record(session, { way: "in", bytes: byteLength, ...line });
  }

  onFramesOut(session: AttachedSession, frames: Frame | FrameBatch): void {
    for (const frame of "frames" in frames ? frames.frames : [frames]) {
      const message = this.#readFrames.get(frame) ?? readMessage(frame.text);
      this.#readFrames.set(frame, message);
      this.#record(session, { way: "out", bytes: frame.byteLength, ...message.line }, message.isBroadcast);
    }
  }

  onClose(session: AttachedSession, code: number, reason: string): void {
    const status = reason === "" ? String(code) : `${code} ${reason}`;
    const closer = session.ended ? "server" : "client";
    this.#record(session, { way: "closed", event: `${status} (by the ${closer})` });
    this.#detach(session);
  }

  #record(session: AttachedSession, line: Omit<FrameLine, "atMs" | "client">, isBroadcast = false): void {
    const client = this.#nameOf(session);
    for (const follow of this.#follows.values()) {
      // The broadcasts of a followed topic come through `addBroadcast`: once, and not for each client.
      const isWanted =
        follow.kind === "client" ? client === follow.name : line.topic === follow.name && !isBroadcast;
      if (isWanted) addLine(follow, () => ({ client, ...line }));
    }
  }

  addBroadcast(to: string, { topic, event, payload }: BroadcastEvent): void {
    const follow = this.#follows.get(to);
    if (follow === undefined) return;

    addLine(follow, () => {
      const text = payload instanceof Uint8Array ? "(binary)" : JSON.stringify(payload, hideToken);
      const bytes =
        payload instanceof Uint8Array ? payload.length : Buffer.byteLength(JSON.stringify(payload));
      return { way: "out", topic, event, bytes, payload: shorten(text) };
    });
  }

  /** Sends the collected lines, and ends the requests that were not repeated. */
  #flush(): void {
    const expiredBeforeMs = performance.now() - silenceMsMax;
    for (const follow of [...this.#follows.values()]) {
      const { to, lines, left, renewedAtMs } = follow;
      const frames: FrameLines = { lines, left };
      if (lines.length > 0) this.#core.pubsub.broadcast(to, "frames", frames);
      follow.lines = [];
      follow.left = 0;

      if (renewedAtMs < expiredBeforeMs) this.unfollow(to);
    }
  }
}

/** Adds a line, or only counts it. */
function addLine(follow: Follow, makeLine: () => Omit<FrameLine, "atMs">): void {
  if (follow.lines.length >= linesMax) {
    follow.left++;
    return;
  }

  const { topic, event, payload, ...line } = makeLine();
  const names = { topic: topic && shorten(topic, nameCharsMax), event: shorten(event, nameCharsMax) };
  follow.lines.push({ atMs: Date.now(), ...line, ...names, ...(follow.payloads && { payload }) });
}

function shorten(text: string, charsMax = payloadCharsMax): string {
  return text.length > charsMax ? `${text.slice(0, charsMax)}…` : text;
}

interface ReadMessage {
  readonly line: Pick<FrameLine, "topic" | "event" | "payload">;
  readonly isBroadcast: boolean;
}

/**
 * Reads a message of V1 or V2, in either direction. `text` is undefined for a binary message. Never throws, because a
 * client can send anything.
 */
function readMessage(text: string | undefined): ReadMessage {
  if (text === undefined) return unreadable("binary");

  try {
    const { joinRef, ref, topic, event, payload } = text.startsWith("[") ? decodeV2(text) : decodeV1(text);
    const shownEvent = event === "phx_reply" ? `${event} ${Object(payload).status}` : event;
    // The decoders leave the topic unchecked.
    const shownTopic = typeof topic === "string" ? topic : "(invalid topic)";
    const line = {
      topic: shownTopic,
      event: shownEvent,
      payload: shorten(JSON.stringify(payload, hideToken)),
    };
    return { line, isBroadcast: joinRef === null && ref === null };
  } catch (fault) {
    return unreadable(fault instanceof Error ? fault.message : String(fault));
  }
}

/** Clients send tokens in renewals and in the params of joins, as `access_token`, `token` or `userToken`. An operator could use them. */
function hideToken(key: string, value: unknown): unknown {
  if (typeof value !== "string") return value;

  // A short `token` is something else, such as a word of an AI answer.
  const isToken = key === "access_token" || (/token$/i.test(key) && value.length >= tokenCharsMin);
  return isToken ? "(hidden)" : value;
}

function unreadable(why: string): ReadMessage {
  return { line: { event: `(${why})` }, isBroadcast: false };
}
