import type { Prng } from "../../support/prng.js";
import type { DialFailure, ServerEnd, ServerSide } from "./network.js";
import type { SimulatedWorld } from "./world.js";

/** Milliseconds that the server knows the ids of pushes. */
const idsMs = 120_000;

interface Session {
  readonly end: ServerEnd;
  readonly isPhoenix: boolean;
  readonly user: string;
  /** The join_ref of each joined topic. */
  readonly joined: Map<string, string>;
  /** The messages that wait for a slow join. Undefined: no join is running. */
  held: Request[] | undefined;
}

interface Payload {
  readonly client?: string;
  readonly since?: string;
  readonly n?: number;
  readonly access_token?: string;
}

interface Request {
  readonly session: Session;
  readonly joinRef: string;
  readonly ref: string;
  readonly topic: string;
  readonly event: string;
  readonly payload: Payload;
  readonly arrivedAtMs: number;
}

/** A broadcast of an event that is not kept. */
export interface PlainBroadcast {
  readonly n: number;
  /** When the push reached the server. */
  readonly atMs: number;
}

const hello = { frame_bytes: 1_000_000 };

/** The position of the message with this number. */
const positionOf = (n: number) => `sim-${n.toString(36)}`;

/**
 * A server that refuses, fails and forgets at random. The topic `kept` has history, where `say` is kept and `typing` is not. Only the
 * user `member` may join `members`. A token is the name of its user.
 */
export class SimulatedServer implements ServerSide {
  isUp = true;
  dialFailure: DialFailure = "close";
  /** Whether it refuses and fails. */
  isFaulty = true;
  /** Whether new connections reach Phoenix. It sends no codes, renews no token, and has no history, so its join of `kept` crashes. */
  isPhoenix = false;
  /** Milliseconds that each join takes. Later messages of the connection wait for it. */
  joinMs = 0;
  /** The messages in `kept`. */
  readonly log: number[] = [];
  readonly plainBroadcasts: PlainBroadcast[] = [];
  /** The user as whom each push was handled. */
  readonly handledAs = new Map<number, Set<string>>();
  /** The topic of each join that has arrived. */
  readonly joins: string[] = [];
  connects = 0;
  readonly #world: SimulatedWorld;
  readonly #prng: Prng;
  readonly #sessions = new Map<ServerEnd, Session>();
  readonly #ids = new Map<string, number>();

  constructor(world: SimulatedWorld, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
  }

  get ends(): readonly ServerEnd[] {
    return [...this.#sessions.keys()];
  }

  /** Shuts down the servers that run Phoenix. */
  finishMigration(): void {
    this.isPhoenix = false;
    for (const { end, isPhoenix } of [...this.#sessions.values()]) if (isPhoenix) end.cut(1012);
  }

  opened(end: ServerEnd, user: string): void {
    this.connects++;
    this.#sessions.set(end, { end, isPhoenix: this.isPhoenix, user, joined: new Map(), held: undefined });
  }

  closed(end: ServerEnd): void {
    this.#sessions.delete(end);
  }

  received(end: ServerEnd, data: string): void {
    const session = this.#sessions.get(end);
    if (session === undefined) return;

    const [joinRef, ref, topic, event, payload] = JSON.parse(data);
    this.#route({ session, joinRef, ref, topic, event, payload, arrivedAtMs: this.#world.now() });
  }

  #route(request: Request): void {
    const { session, joinRef, topic, event, payload } = request;
    if (session.held) session.held.push(request);
    else if (event === "heartbeat") reply(request, "ok", payload.client && !session.isPhoenix ? hello : {});
    else if (event === "access_token") this.#renew(request);
    else if (event === "phx_join") this.#beginJoin(request);
    else if (session.joined.get(topic) === joinRef) this.#handleInChannel(request);
  }

  #fails(probability: number): boolean {
    return this.isFaulty && this.#prng.chance(probability);
  }

  #renew(request: Request): void {
    if (request.session.isPhoenix) refuse(request, "unmatched topic");
    else if (this.#fails(0.2)) refuse(request, "token unavailable");
    else if (request.payload.access_token !== request.session.user) refuse(request, "token other subject");
    else reply(request, "ok", {});
  }

  #beginJoin(request: Request): void {
    const { session } = request;
    this.joins.push(request.topic);
    const joinMs = this.#fails(0.03) ? this.#prng.between(1_000, 25_000) : this.joinMs;
    if (joinMs === 0) {
      this.#join(request);
      return;
    }

    const held: Request[] = [];
    session.held = held;
    this.#world.after(joinMs, () => {
      session.held = undefined;
      this.#join(request);
      for (const next of held) this.#route(next);
    });
  }

  #join(request: Request): void {
    const { session, joinRef, topic, payload } = request;
    // As when an answer of long polling is lost.
    if (this.#fails(0.02)) return;
    if (!session.isPhoenix && this.#fails(0.1)) {
      refuse(request, "too many joins", 200);
      return;
    }

    const before = session.joined.get(topic);
    session.joined.delete(topic);
    const failures = session.isPhoenix ? ["join crashed"] : ["join crashed", "join timeout"];
    const fails = this.#fails(0.15) || (session.isPhoenix && topic === "kept");
    if (fails) refuse(request, this.#prng.pick(failures) ?? "");
    else if (topic === "members" && session.user !== "member")
      reply(request, "error", { reason: "join not allowed" });
    else {
      session.joined.set(topic, joinRef);
      reply(request, "ok", {});
    }
    if (before !== undefined) session.end.send([before, before, topic, "phx_close", {}]);

    if (topic === "kept" && session.joined.has(topic)) this.#replay(session, payload.since);
  }

  #handleInChannel(request: Request): void {
    const { session, joinRef, ref, topic, event, payload } = request;

    if (event === "phx_leave") {
      session.joined.delete(topic);
      reply(request, "ok", {});
      session.end.send([joinRef, joinRef, topic, "phx_close", {}]);
    } else if (event === "phx_history") {
      if (this.#fails(0.2)) refuse(request, "history not available");
      else this.#replay(session, payload.since, ref);
    } else if (!session.isPhoenix && this.#fails(0.02)) {
      refuse(request, "rate limited", 300);
    } else if (this.#fails(0.03)) {
      refuse(request, "channel crashed");
      session.joined.delete(topic);
      session.end.send([joinRef, joinRef, topic, "phx_error", {}]);
    } else {
      this.#handlePush(request);
    }
  }

  #handlePush(request: Request): void {
    const { session, ref, topic, event } = request;
    const { n = 0 } = request.payload;
    this.handledAs.set(n, (this.handledAs.get(n) ?? new Set<string>()).add(session.user));

    const isLate = ref.startsWith("late:");
    const id = ref.slice(ref.indexOf(":") + 1);

    if (topic === "kept" && event === "say") this.#append(id, n, request.arrivedAtMs);
    else if (!isLate) this.plainBroadcasts.push({ n, atMs: request.arrivedAtMs });
    reply(request, "ok", { n });
  }

  /** Its time is that of the arrival, because the timer of a slow join stands still while the client's computer sleeps. */
  #append(id: string, n: number, nowMs: number): void {
    const knownMs = this.#ids.get(id);
    if (knownMs !== undefined && nowMs - knownMs < idsMs) return;
    this.#ids.set(id, nowMs);

    this.log.push(n);
    const message = [null, positionOf(this.log.length), "kept", "new_msg", { n }];
    for (const [end, { joined }] of this.#sessions) if (joined.has("kept")) end.send(message);
  }

  /** Sends the messages after a position, or the latest ones. */
  #replay({ end }: Session, since = "", request?: string): void {
    const isPosition = since.startsWith("sim-");
    const from = Math.max(
      0,
      isPosition ? Number.parseInt(since.slice(4), 36) : this.log.length + Number(since),
    );

    const notice = { recovered: true, count: this.log.length - from, for: request };
    end.send([null, positionOf(from), "kept", "phx_history", notice]);
    for (let at = from; at < this.log.length; at++) {
      end.send([null, positionOf(at + 1), "kept", "new_msg", { n: this.log[at] }]);
    }
  }
}

function reply(
  { session, joinRef, ref, topic }: Request,
  status: string,
  response: object,
  code?: string,
): void {
  session.end.send([joinRef, ref, topic, "phx_reply", { status, response, code }]);
}

/** A refusal of the server itself. */
function refuse(request: Request, reason: string, retryAfterMs?: number): void {
  const code = request.session.isPhoenix ? undefined : reason.replaceAll(" ", "_");
  reply(request, "error", { reason, retry_after_ms: retryAfterMs }, code);
}
