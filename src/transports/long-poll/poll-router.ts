import type { Broadcast } from "../../channels/delivery/broadcast.js";
import type { PubSub, Subscriber } from "../../channels/delivery/pubsub.js";
import { phx } from "../../channels/protocol/message.js";
import type { Cancel, Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import { PauseDetector } from "../../shared/pause-detector.js";
import { type Random, randomText } from "../../shared/random.js";
import {
  type Addressed,
  decodePosted,
  encodePosted,
  type NodeMessage,
  type NodePayloads,
  type Posted,
  topicOf,
} from "./node-messages.js";
import {
  ENDED,
  HANDLED,
  NO_MESSAGES,
  NO_SESSION,
  type PollAnswer,
  REVOKED,
  TOO_LARGE,
  TOO_LATE,
} from "./poll-answer.js";
import type { PollSession } from "./poll-session.js";
import type { SessionPlace, SessionToken } from "./session-tokens.js";

/** Time between two checks for abandoned sessions. */
const SWEEP_MS = 1_000;

/** How long a client that was between two requests can learn that its token is revoked. */
const REVOKED_KEPT_MS = 15_000;

/** How many messages of one request are forwarded at the same time. */
const POSTS_MAX = 8;

export interface PollNode {
  readonly pubsub: PubSub;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

type SendResult = "sent" | "too large" | "failed";

/** A request of this node that waits for the answer of another one. */
interface ForwardedRequest {
  readonly node: string;
  finish(answer: PollAnswer): void;
  /** Tells the other node that nobody waits any longer, and finishes as if the window were over. */
  drop(): void;
}

/** Passes requests to long-poll sessions, which may be on any node. */
export class PollRouter implements Subscriber {
  /** The sessions of this node, by id. */
  readonly sessions = new Map<string, PollSession>();

  readonly #node: PollNode;
  /** The ids of the sessions that a revocation has ended, with the time of that. */
  readonly #revoked = new Map<string, number>();
  readonly #forwarded = new Map<string, ForwardedRequest>();
  /** Polls of other nodes that wait here for messages. */
  readonly #servedPolls = new Map<string, AbortController>();
  #cancels: readonly Cancel[] = [];
  #hasLostNode = false;

  constructor(node: PollNode) {
    this.#node = node;
  }

  async start(): Promise<void> {
    const { pubsub } = this.#node;
    await pubsub.subscribe(topicOf(pubsub.nodeName), this);

    const unwatch = pubsub.watch((event) => {
      if (event.type === "node_down") this.#onNodeDown(event.node);
    });
    this.#cancels = [unwatch, this.#sweepRegularly()];
  }

  /** Ends all requests as if they timed out. The sessions continue, and clients can reach them through other nodes. */
  stop(): void {
    const { pubsub } = this.#node;
    for (const cancel of this.#cancels) cancel();
    pubsub.unsubscribe(topicOf(pubsub.nodeName), this);

    for (const request of [...this.#forwarded.values()]) request.drop();
  }

  createId(): string {
    return randomText(this.#node.random, 18, "base64url");
  }

  sessionEnded(id: string, lastAnswer: PollAnswer): void {
    const wasOpen = this.sessions.delete(id);
    if (wasOpen && lastAnswer === REVOKED) this.#revoked.set(id, this.#node.clock.monotonic());
  }

  #answerWithout(session: string): PollAnswer {
    return this.#revoked.has(session) ? REVOKED : NO_SESSION;
  }

  /** Passes on a poll. Never rejects. */
  poll(token: SessionToken, clientGone: AbortSignal, timeoutMs: number): Promise<PollAnswer> {
    const { received } = token;
    const local = this.sessions.get(token.session);
    if (local !== undefined) return local.poll(received, clientGone);
    if (this.#revoked.has(token.session)) return Promise.resolve(REVOKED);

    const payload = { ...this.#address(token), received };
    return this.#forward(token.node, { event: "poll", payload }, timeoutMs, clientGone);
  }

  /** Passes on messages of a client, in order. Never rejects. */
  async post(
    place: SessionPlace,
    messages: readonly (string | Uint8Array)[],
    timeoutMs: number,
  ): Promise<PollAnswer> {
    if (this.#revoked.has(place.session)) return REVOKED;

    const local = this.sessions.get(place.session);
    if (local !== undefined) return local.post(messages);

    for (let start = 0; start < messages.length; start += POSTS_MAX) {
      const posts = messages.slice(start, start + POSTS_MAX).map(encodePosted);
      const answers = await this.#forwardPosts(place, posts, timeoutMs);

      const failure = answers.find(({ status }) => status !== HANDLED.status);
      if (failure !== undefined) return failure;
    }
    return HANDLED;
  }

  receive(broadcast: Broadcast): void {
    const message = broadcast as unknown as NodeMessage; // Only nodes use these topics.
    const { pubsub } = this.#node;

    switch (message.event) {
      case "answer":
        this.#forwarded.get(message.payload.id)?.finish(message.payload);
        break;
      case "poll":
        pubsub.afterDispatch(() => this.#servePoll(message.payload));
        break;
      case "post":
        pubsub.afterDispatch(() => this.#servePost(message.payload));
        break;
      case "drop":
        pubsub.afterDispatch(() => this.#servedPolls.get(message.payload.id)?.abort());
        break;
    }
  }

  #sweepRegularly(): Cancel {
    const { clock } = this.#node;
    const pauses = new PauseDetector(clock.monotonic());

    return clock.every(SWEEP_MS, () => {
      const wasPaused = pauses.tick(clock.monotonic(), 2 * SWEEP_MS) > 0;

      // After a pause of the event loop, recent polls are not handled yet.
      if (wasPaused) return;
      for (const session of this.sessions.values()) session.endIfAbandoned();
      for (const [id, atMs] of this.#revoked)
        if (clock.monotonic() - atMs > REVOKED_KEPT_MS) this.#revoked.delete(id);
    });
  }

  #onNodeDown(node: string): void {
    this.#hasLostNode = true;

    for (const request of [...this.#forwarded.values()]) {
      if (request.node === node) request.finish(NO_SESSION);
    }
  }

  #mayReach(node: string): boolean {
    const { pubsub } = this.#node;
    if (pubsub.engine === "local" || node === pubsub.nodeName) return false;

    // An engine need not list the nodes. One that has reported a loss does, so its empty list means that this node is alone.
    const listed = pubsub.nodes();
    return listed.includes(node) || (listed.length === 0 && !this.#hasLostNode);
  }

  #address({ session }: SessionPlace): Addressed {
    return { id: this.createId(), from: this.#node.pubsub.nodeName, session };
  }

  /** Sends the posts without waiting in between, so that all have arrived if the session ends meanwhile. */
  #forwardPosts(place: SessionPlace, posts: readonly Posted[], timeoutMs: number): Promise<PollAnswer[]> {
    // Each join may take the whole time.
    const joins = posts.filter(({ text }) => text?.includes(phx.join)).length;
    const timeoutOfAllMs = timeoutMs * Math.max(joins, 1);

    const answers = posts.map((post) => {
      const payload = { ...this.#address(place), ...post };
      return this.#forward(place.node, { event: "post", payload }, timeoutOfAllMs);
    });
    return Promise.all(answers);
  }

  /** Sends a request to the node of its session, and waits for the answer. */
  async #forward(
    node: string,
    request: NodeMessage,
    timeoutMs: number,
    clientGone?: AbortSignal,
  ): Promise<PollAnswer> {
    if (!this.#mayReach(node)) return NO_SESSION;
    const { id } = request.payload;

    return new Promise((resolve) => {
      const finish = (answer: PollAnswer): void => {
        cancelTimeout();
        clientGone?.removeEventListener("abort", drop);
        this.#forwarded.delete(id);
        resolve(answer);
      };

      const drop = (): void => {
        this.#send(node, { event: "drop", payload: { id } });
        finish(request.event === "poll" ? NO_MESSAGES : TOO_LATE);
      };

      const cancelTimeout = this.#node.clock.after(timeoutMs, () => finish(NO_SESSION));
      clientGone?.addEventListener("abort", drop, { once: true });
      this.#forwarded.set(id, { node, finish, drop });

      const result = this.#send(node, request);
      if (result === "too large") finish(TOO_LARGE);
      if (result === "failed") finish(NO_SESSION);
    });
  }

  async #servePost(request: NodePayloads["post"]): Promise<void> {
    const session = this.sessions.get(request.session);
    const answer =
      session === undefined
        ? this.#answerWithout(request.session)
        : await session.post([decodePosted(request)]);
    this.#answer(request, answer);
  }

  async #servePoll(request: NodePayloads["poll"]): Promise<void> {
    const session = this.sessions.get(request.session);
    if (session === undefined) {
      this.#answer(request, this.#answerWithout(request.session));
      return;
    }

    const dropped = new AbortController();
    this.#servedPolls.set(request.id, dropped);
    const answer = await session.poll(request.received, dropped.signal);
    this.#servedPolls.delete(request.id);
    if (dropped.signal.aborted) return;

    const result = this.#answer(request, answer);
    if (result === "sent") return;

    // Each later poll would get the same answer, or skip its messages.
    if (result === "too large")
      this.#node.logger.warn("message too large to be polled on another node", {
        fix: "send smaller messages, or raise the engine's message size limit",
      });
    session.end("server", `answer to another node: ${result}`);
    this.#answer(request, ENDED);
  }

  #answer({ id, from }: Addressed, answer: PollAnswer): SendResult {
    return this.#send(from, { event: "answer", payload: { ...answer, id } });
  }

  #send(node: string, { event, payload }: NodeMessage): SendResult {
    try {
      this.#node.pubsub.broadcast(topicOf(node), event, payload);
      return "sent";
    } catch (cause) {
      if (cause instanceof SimurghError && cause.code === "payload_too_large") return "too large";

      this.#node.logger.warn("long poll cannot reach other nodes", {
        error: String(cause),
        fix: "check this node's connection to the engine",
      });
      return "failed";
    }
  }
}
