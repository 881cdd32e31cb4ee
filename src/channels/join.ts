import type { ClientRateLimiter } from "../limits/client-rate-limiter.js";
import type { JoinResult } from "../metrics/route-metrics.js";
import { traced, traces } from "../metrics/tracing.js";
import { andThen, isPromise, type MaybePromise, type Reply } from "../shared/result.js";
import { reportCrash } from "./channel-calls.js";
import type { Subscriber } from "./delivery/pubsub.js";
import { Refusal } from "./delivery/refusal.js";
import { CLOSED, sendEndMessage } from "./end-message.js";
import type { Frame } from "./frame.js";
import type { Route } from "./host.js";
import { joinableRoute, joinFault } from "./joinable-topics.js";
import { type ChannelSession, JoinedChannel } from "./joined-channel.js";
import type { Message } from "./protocol/message.js";
import { type Checked, check } from "./schema.js";

/** What a join needs of its session. */
export interface JoiningSession extends ChannelSession {
  readonly channelCount: number;
  readonly rateLimiter: ClientRateLimiter;
  /** Whether the connection is closed, and its channels have ended. */
  readonly isFinished: boolean;
  refuseForRate(message: Message, reason: string, retryAfterMs: number): void;
}

interface JoinOutcome {
  readonly result: JoinResult;
  /** The encoded reply. An encoding error is a crashed join. */
  readonly frame: Frame;
}

/**
 * The route for a `phx_join`, if the topic has one and the client is within its limits. Otherwise it sends the error reply, and
 * returns undefined. A channel that the client has in the topic then stays as it is.
 */
export function routeJoin(session: JoiningSession, message: Message, isRejoin: boolean): Route | undefined {
  const { mount, writer } = session;
  const { topic, ref } = message;

  const route = joinableRoute(mount, topic);
  if (route === undefined) {
    writer.reply({ topic, joinRef: null }, ref, new Refusal("unmatched topic"));
    return undefined;
  }

  const fault = joinFault(message, mount.limits, isRejoin ? 0 : session.channelCount);
  if (fault !== undefined) {
    route.metrics.joins.add("limited");
    mount.guards.reports.exceeded(fault.limit, { id: session.id });
    writer.reply(message, ref, new Refusal(fault.reason));
    return undefined;
  }

  const retryAfterMs = session.rateLimiter.chargeJoin(mount.clock.monotonic());
  if (retryAfterMs > 0) {
    route.metrics.joins.add("limited");
    mount.guards.reports.exceeded("joinsPerS", { id: session.id });
    session.refuseForRate(message, "too many joins", retryAfterMs);
    return undefined;
  }

  return route;
}

/**
 * One join, from `phx_join` to its reply:
 *
 * 1. If the client has joined the topic before, that channel ends. The join does not wait for its callbacks: if one is running, the
 *    messages behind it and `terminate` follow the new `join`.
 * 2. The join waits for a permit of the node.
 * 3. The client's permission and params are checked.
 * 4. The application's `join` decides.
 * 5. The other nodes learn that this one needs the topic, and the attachments prepare.
 * 6. The client gets the reply, then `phx_close` for its earlier channel. The new channel starts.
 *
 * It creates a promise only if a step is asynchronous. The session holds the client's other messages meanwhile.
 *
 * If the client disconnects, it gets no reply. A `join` that accepts it is still followed by `afterJoin`, by the handlers of the
 * messages that the session holds, and by `terminate`. Without such messages, the session calls `abandon`.
 */
export class Join implements Subscriber {
  readonly #session: JoiningSession;
  readonly #route: Route;
  readonly #message: Message;
  /** The client's earlier channel in the topic. */
  readonly #replaced: JoinedChannel | undefined;
  #startedMs = 0;
  /** Undefined before step 3. */
  #channel: JoinedChannel | undefined = undefined;
  #isAbandoned = false;
  /** The reply of the application, while step 5 waits. */
  #accepted: JoinOutcome | undefined = undefined;
  /** Skips the rest of steps 3 to 5. Undefined until one of them waits. */
  #answerEarly: ((outcome: JoinOutcome) => void) | undefined = undefined;

  constructor(session: JoiningSession, route: Route, message: Message, replaced: JoinedChannel | undefined) {
    this.#session = session;
    this.#route = route;
    this.#message = message;
    this.#replaced = replaced;
  }

  /** Returns a promise if the reply has to wait. An error of the application is a reply, too. */
  run(frame: string | Uint8Array): MaybePromise<void> {
    this.#replaced?.end({ kind: "rejoined" });

    this.#startedMs = this.#session.mount.clock.monotonic();
    const outcome = andThen(this.#acquirePermit(frame), (isGranted) => this.#withPermit(isGranted));
    return andThen(outcome, (settled) => this.#answer(settled));
  }

  /** The client has disconnected. It needs no broadcasts, so the join does not wait for step 5. */
  skipPreparation(): void {
    if (this.#accepted !== undefined) this.#answerEarly?.(this.#accepted);
  }

  /**
   * Gives up a join that takes too long, or whose session has finished, and frees its permit. A running `join` of the application
   * cannot be stopped: step 6 ends the channel, whose state `abandoned` then waits for the result. The metrics count both cases as
   * `timeout`.
   */
  abandon(): void {
    this.#isAbandoned = true;
    this.#answerEarly?.(this.#timedOut());
  }

  /** This join only holds the subscription to the topic, until the channel's feed has its own. */
  receive(): void {}

  #acquirePermit(frame: string | Uint8Array): MaybePromise<boolean> {
    const { joins, messages, reports } = this.#session.mount.guards;
    if (!messages.takes(this.#session, frame)) {
      reports.exceeded("messageMemory", { topic: this.#message.topic });
      return false;
    }

    messages.hold(this.#session, this.#message, frame);
    return joins.acquire();
  }

  #withPermit(isGranted: boolean): MaybePromise<JoinOutcome> {
    const { joins, limits, messages } = this.#session.mount.guards;

    // The client may have disconnected while the join waited for the permit.
    const outcome =
      isGranted && !this.#isAbandoned
        ? this.#decideOrCrash()
        : this.#outcome(new Refusal("too many joins", { retry_after_ms: limits.joinWaitMs }), "limited");

    // The steps keep the params in memory, even if the join is answered early.
    void andThen(outcome, () => messages.release(this.#message));
    if (isPromise(outcome)) return this.#inTime(outcome).finally(() => joins.release());

    if (isGranted) joins.release();
    return outcome;
  }

  async #inTime(outcome: Promise<JoinOutcome>): Promise<JoinOutcome> {
    const { clock, guards, joinTimeoutMs } = this.#session.mount;
    const cancelTimeout = clock.after(joinTimeoutMs, () => {
      guards.reports.exceeded("joinTimeoutMs", { topic: this.#message.topic });
      this.abandon();
    });
    const early = new Promise<JoinOutcome>((resolve) => {
      this.#answerEarly = resolve;
    });

    const first = await Promise.race([outcome, early]);
    cancelTimeout();
    return first;
  }

  /** Steps 3 to 5. Never throws or rejects. */
  #decideOrCrash(): MaybePromise<JoinOutcome> {
    try {
      const outcome = this.#denial() ?? this.#checkParams();
      return isPromise(outcome) ? outcome.catch((cause: unknown) => this.#crashed(cause)) : outcome;
    } catch (cause) {
      return this.#crashed(cause);
    }
  }

  /** Asked again after each step that may wait, because the client can renew its token meanwhile. */
  #denial(): JoinOutcome | undefined {
    const refusal = this.#session.joinRefusal(this.#message.topic);
    return refusal === undefined ? undefined : this.#outcome(refusal, "denied");
  }

  #checkParams(): MaybePromise<JoinOutcome> {
    const channel = new JoinedChannel(this.#session, this.#route, this.#message);
    this.#channel = channel;

    const params = channel.takeParams(this.#message.payload);
    const checking = check(this.#route.callbacks.join?.schema, params);
    return andThen(checking, (checked) => this.#denial() ?? this.#ask(channel, checked));
  }

  #ask(channel: JoinedChannel, checked: Checked): MaybePromise<JoinOutcome> {
    if ("refusal" in checked) return this.#outcome(checked.refusal);
    if (this.#isAbandoned) return this.#timedOut();

    const { topic, payload } = this.#message;
    const trace = { topic, route: this.#route.pattern, carrier: payload };
    const decision = traced(traces.join, trace, () => channel.askApplication(checked.value));
    return andThen(decision, (reply) => this.#prepare(channel, this.#outcome(reply)));
  }

  #prepare(channel: JoinedChannel, decided: JoinOutcome): MaybePromise<JoinOutcome> {
    if (decided.result !== "ok" || this.#session.ended || this.#isAbandoned) return decided;

    // A broadcast that another node starts after the reply must reach the client, so the reply waits until they all know the topic.
    const announced = this.#session.mount.pubsub.subscribe(channel.topic, this);
    const prepared = channel.prepareJoin();
    const conclude = (refusal: Reply | undefined) =>
      refusal === undefined ? decided : this.#outcome(refusal);
    if (announced === undefined && !isPromise(prepared)) return conclude(prepared);

    this.#accepted = decided;
    return Promise.all([prepared, announced]).then(([refusal]) => conclude(refusal));
  }

  #crashed(cause: unknown): JoinOutcome {
    const { mount, userId } = this.#session;
    const { topic } = this.#message;

    reportCrash(mount, "join crashed", topic, cause);
    mount.reportError(cause, { kind: "join", topic, user: userId });
    this.#channel?.crashJoin(cause);
    return this.#outcome(new Refusal("join crashed"), "crashed");
  }

  #timedOut(): JoinOutcome {
    return this.#outcome(new Refusal("join timeout"), "timeout");
  }

  #outcome(reply: Reply, result: JoinResult = reply.status === "ok" ? "ok" : "refused"): JoinOutcome {
    return { result, frame: this.#session.writer.encodeReply(this.#message, this.#message.ref, reply) };
  }

  /** Step 6. */
  #answer(decided: JoinOutcome): void {
    const { clock, pubsub } = this.#session.mount;
    const outcome = decided.result === "ok" ? (this.#denial() ?? decided) : decided;
    const fanOutBytesBefore = pubsub.fanOutBytes;

    try {
      this.#replyAndStart(outcome);
    } finally {
      const nowMs = clock.monotonic();
      this.#route.metrics.joins.add(outcome.result);
      this.#route.metrics.joinTimes.observe(nowMs - this.#startedMs);
      pubsub.unsubscribe(this.#message.topic, this);
      // What `afterJoin` has sent to other clients, such as a presence diff, counts against the join rate of this one.
      this.#session.rateLimiter.chargeFanOut(pubsub.fanOutBytes - fanOutBytesBefore, nowMs);
    }
  }

  #replyAndStart({ result, frame }: JoinOutcome): void {
    const { mount, writer, isFinished } = this.#session;
    const isAdmitted = result === "ok";

    // The channel still lives if `join` runs or has accepted the client. It gets `terminate` in the latter case.
    if (isFinished || !isAdmitted) this.#channel?.end({ kind: "closed" });
    // A closed session that has not finished goes on: it holds messages of the client for this channel.
    if (isFinished) return;

    mount.counters[isAdmitted ? "joins_total" : "refused_joins_total"]++;
    writer.send(frame);
    if (this.#replaced !== undefined) sendEndMessage(this.#replaced, CLOSED);
    if (isAdmitted) this.#channel?.admit();
  }
}
