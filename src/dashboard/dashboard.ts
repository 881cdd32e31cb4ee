import { createHash, timingSafeEqual } from "node:crypto";
import { BlockingWatch } from "../channels/blocking.js";
import { channel } from "../channels/channel-definition.js";
import type { BroadcastEvent } from "../channels/delivery/broadcast.js";
import { Flusher } from "../channels/delivery/flusher.js";
import { DASHBOARD_PREFIX } from "../channels/delivery/reserved-names.js";
import { isJoinable } from "../channels/joinable-topics.js";
import type { NodeReport } from "../cluster/node-report.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { ApiFailure, badBody } from "../http-api/failure.js";
import { readMessages } from "../http-api/messages.js";
import { Counters } from "../metrics/counters.js";
import { NodeMetrics } from "../metrics/node-metrics.js";
import { invalid } from "../options/option-checks.js";
import { SimurghError } from "../shared/errors.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { copyJson, isRecord } from "../shared/json.js";
import { Pacer } from "../shared/pacer.js";
import { error, type Sendable } from "../shared/result.js";
import { type Mount, mountSocket } from "../sockets/mount.js";
import { refuse, socket } from "../sockets/socket-definition.js";
import { systemClock } from "../system/clock.js";
import { coreWaitMs } from "../system/core-wait.js";
import { systemLoad } from "../system/process-load.js";
import { Follower, type FollowRequest } from "./follower.js";
import { nodeReporter } from "./node-details.js";
import { pageHtml } from "./page.js";
import {
  type FleetFigures,
  FOLLOW_PREFIX,
  type FollowParams,
  type FrameLines,
  type NodeDetails,
  type Reached,
  VIEW_TOPIC,
  type Welcome,
} from "./protocol.js";

/** Where the page is; its socket is below. */
export const DASHBOARD_PATH = "/simurgh/dashboard";

/** The topic for requests of a dashboard to all nodes. */
const NODES_TOPIC = `${DASHBOARD_PREFIX}nodes`;

const tokenBytesMin = 20;
const periodMs = 1_000;
/** Periods between two samples of the history. */
const samplePeriods = 5;
const samplesMax = 60;
/** The longest that it takes to close the connections of a revoked user. */
const revokeMs = 500;

/** The dashboard of a fleet, as one node serves it. Nodes report to it only while a page is open. */
export class Dashboard {
  readonly #core: EndpointCore;
  readonly #follower: Follower;
  readonly #report: ReturnType<typeof nodeReporter>;
  readonly #load = systemLoad();
  readonly #history: FleetFigures[] = [];
  readonly #mount: Mount;
  /** What the open pages follow, by channel. */
  readonly #follows = new Map<object, FollowRequest>();
  /** Whether only a dashboard has requested the current drain of this node. */
  #canResume = false;
  #reportedAtMs = 0;
  #cleanups: readonly (() => void)[] = [];

  /** Adds the page and its socket to an endpoint that has not started. Throws `endpoint_config_invalid` for a short token. */
  constructor(core: EndpointCore, token: string) {
    if (typeof token !== "string" || Buffer.byteLength(token) < tokenBytesMin) {
      throw invalid(`dashboardToken must have at least ${tokenBytesMin} bytes`);
    }

    this.#core = core;
    this.#follower = new Follower(core);
    this.#report = nodeReporter(core);
    core.pagesByPath.set(DASHBOARD_PATH, readPage());

    const digest = digestOf(token);
    const operators = socket({
      connect: ({ authToken = "" }) => (timingSafeEqual(digestOf(authToken), digest) ? {} : refuse()),
    });
    const channels = operators.channel(VIEW_TOPIC, this.#view()).channel(`${FOLLOW_PREFIX}*`, this.#follow());

    const { pubsub, presences, guards, logger } = core;
    // Open pages are no clients, so they are counted separately.
    const [counters, metrics] = [new Counters(), new NodeMetrics(systemClock)];
    const flusher = new Flusher(systemClock, guards.buffers, counters);
    const parts = {
      pubsub,
      presences,
      guards,
      logger,
      // Its channels are no code of the application.
      reportError: () => {},
      counters,
      metrics,
      identityKeys: core.identityKeys,
      disconnects: core.disconnects,
      flusher,
      pacer: new Pacer(systemClock),
      blocking: new BlockingWatch(systemClock, logger, coreWaitMs),
      clock: systemClock,
    };

    const options = { socket: channels, checkOrigin: true } as const;
    this.#mount = mountSocket(DASHBOARD_PATH, options, undefined, parts, core.auth);
    core.mounts.push(this.#mount);
  }

  /** Call it when the endpoint has started. */
  start(): void {
    let periods = 0;
    const timer = setInterval(() => {
      periods += 1;
      if (periods % samplePeriods === 0) this.#history.push(this.#figures());
      if (this.#history.length > samplesMax) this.#history.shift();
      this.#refresh();
    }, periodMs).unref();

    this.#cleanups = [
      () => clearInterval(timer),
      this.#core.pubsub.listen(NODES_TOPIC, (event) => this.#onRequest(event)),
      // The page shows immediately that a node is gone.
      this.#core.pubsub.watch(() => this.#sendFigures()),
    ];
  }

  /** Call it before a drain that no dashboard has started, because the node may stop after it. No dashboard can resume the node. */
  giveUpDrain(): void {
    this.#canResume = false;
  }

  stop(): void {
    for (const cleanup of this.#cleanups) cleanup();
    this.#follower.stop();
  }

  /** Sends new figures to the open pages, and repeats their requests to all nodes. */
  #refresh(): void {
    this.#sendFigures();
    if (this.#isOpen) this.#askNodes("report");
    for (const request of this.#follows.values()) this.#askNodes("follow", request);
  }

  #figures(): FleetFigures {
    const { name, state, statuses, counters } = this.#core;
    const monotonicMs = performance.now();

    /** A single node has no statuses. */
    const measure = (): readonly NodeReport[] => {
      const [eventLoop, rssBytes] = [this.#load.eventLoop(), this.#load.rssBytes()];
      const values = { connections: counters.connections, eventLoop, rssBytes };
      return [{ name, stage: state === "ready" ? state : "draining", measuredAtMs: monotonicMs, values }];
    };
    return { atMs: Date.now(), monotonicMs, nodes: statuses?.all() ?? measure() };
  }

  /** Whether this node serves an open page. */
  get #isOpen(): boolean {
    return this.#mount.connections.size > 0;
  }

  #sendFigures(): void {
    if (this.#isOpen) this.#core.pubsub.localBroadcast(VIEW_TOPIC, "fleet", this.#figures());
  }

  #askNodes(event: string, payload: object = {}): void {
    this.#core.pubsub.broadcast(NODES_TOPIC, event, payload);
  }

  /** Handles a request of a dashboard, which any node may serve. */
  #onRequest({ event, payload }: BroadcastEvent): void {
    const core = this.#core;
    // Clients cannot send to this topic, and the node of the dashboard has checked the types.
    const request = payload as unknown as FollowRequest & Reached;

    switch (event) {
      case "report":
        this.#answerReport();
        break;
      case "follow":
        this.#follower.follow(request);
        break;
      case "unfollow":
        this.#follower.unfollow(request.to);
        break;
      case "disconnect":
        this.#core.disconnects.note(request.name);
        this.#reportReached(request, this.#follower.disconnect(request.name));
        break;
      case "publish":
        this.#reportReached(request, this.#clientsIn(request.name));
        break;
      case "revoke":
        this.#reportRevoked(request);
        break;
      case "drain":
        if (request.node === core.name) this.#startDrain();
        break;
      case "resume":
        if (request.node === core.name) this.#resume();
        break;
    }
  }

  /** Tells the open pages how many clients of this node an action has reached. */
  #reportReached({ request }: Reached, clients: number): void {
    const reached: Reached = { request, node: this.#core.name, clients };
    this.#core.pubsub.broadcast(VIEW_TOPIC, "reached", reached);
  }

  #clientsIn(topic: string): number {
    const sizes = this.#core.mounts.flatMap(({ feeds }) => [...feeds.sizes()]);
    return sizes.reduce((sum, [name, clients]) => sum + (name === topic ? clients : 0), 0);
  }

  #reportRevoked(request: Reached): void {
    const { counters } = this.#core;
    const before = counters.revoked_closes_total;
    setTimeout(() => this.#reportReached(request, counters.revoked_closes_total - before), revokeMs).unref();
  }

  #startDrain(): void {
    if (this.#core.state !== "ready") return;

    // The call also ends the dashboard's own drain.
    void this.#core.drain();
    this.#canResume = true;
    this.#sendReport();
  }

  #resume(): void {
    if (!this.#canResume) return;
    this.#canResume = !this.#core.cancelDrain();
    this.#sendReport();
  }

  /** Sends one report per second, however many dashboards request it. */
  #answerReport(): void {
    if (performance.now() - this.#reportedAtMs >= periodMs * 0.9) this.#sendReport();
  }

  #sendReport(): void {
    this.#reportedAtMs = performance.now();
    const report: NodeDetails = { ...this.#report(), canResume: this.#canResume };
    this.#core.pubsub.broadcast(VIEW_TOPIC, "report", report);
  }

  #view() {
    return channel()
      .join((ch): Welcome => {
        ch.afterJoin(() => this.#refresh());
        return { node: this.#core.name, history: copyJson(this.#history) };
      })
      .onOther((_ch, action, payload): Sendable => {
        const fields = isRecord(payload) ? payload : {};
        try {
          this.#act(action, fields);
        } catch (cause) {
          if (!(cause instanceof ApiFailure || cause instanceof SimurghError)) throw cause;
          return error({ reason: cause.message });
        }

        const { id, user, node, topic } = fields;
        this.#core.logger.info("dashboard action", { action, target: String(id ?? user ?? node ?? topic) });
        return {};
      });
  }

  /** Does what a button of the page is for. Throws an `ApiFailure` or a `SimurghError`. */
  #act(action: string, fields: Readonly<Record<string, unknown>>): void {
    const request = String(fields.request ?? "");

    switch (action) {
      case "disconnect":
        this.#askNodes(action, { name: nameOf(fields.id), request });
        break;
      case "revoke": {
        const user = nameOf(fields.user);
        // First, so that the nodes count the connections that the revocation closes.
        this.#askNodes(action, { request });
        const missed = this.#core.auth.signOuts.revoke({ user });
        if (missed !== undefined) throw missed;
        break;
      }
      case "drain":
        this.#requestDrain(nameOf(fields.node));
        break;
      case "resume":
        this.#askNodes(action, { node: nameOf(fields.node) });
        break;
      case "publish":
        for (const { topic, event, payload } of readMessages({ messages: [fields] })) {
          this.#askNodes(action, { name: topic, request });
          void this.#core.broadcast(topic, event, payload);
        }
        break;
      default:
        throw badBody(`unknown action: ${action}`);
    }
  }

  #requestDrain(node: string): void {
    const isAnotherReady = this.#figures().nodes.some(
      ({ name, stage }) => name !== node && stage === "ready",
    );
    if (!isAnotherReady) throw new SimurghError("drain_failed", "no other node is ready to take the clients");

    this.#askNodes("drain", { node });
  }

  #follow() {
    return channel<{ readonly frames: FrameLines }>()
      .join((ch, params) => {
        const { kind, name, payloads }: Partial<Record<keyof FollowParams, unknown>> = Object(params);
        const isKind = kind === "client" || kind === "topic";
        if (!isKind || typeof name !== "string" || name === "" || !isJoinable(name))
          return error({ reason: "invalid name" });

        ch.afterJoin(() => {
          this.#follows.set(ch, { to: ch.topic, kind, name, payloads: payloads === true });
          this.#refresh();
        });
        if (kind === "topic") ch.subscribe(name);
        return {};
      })
      .on("payloads", (ch, payload) => {
        const request = this.#follows.get(ch);
        if (request === undefined) return error({ reason: "not following" });

        const changed: FollowRequest = { ...request, payloads: Object(payload).payloads === true };
        this.#follows.set(ch, changed);
        this.#askNodes("follow", changed);
        return {};
      })
      .info((ch, message) => {
        this.#follower.addBroadcast(ch.topic, message as BroadcastEvent); // Nothing else is sent to this channel.
      })
      .terminate((ch) => {
        this.#follows.delete(ch);
        this.#askNodes("unfollow", { to: ch.topic });
      });
  }
}

const digestOf = (token: string): Buffer => createHash("sha256").update(token).digest();

/** A text that names something. Throws an `ApiFailure`. */
function nameOf(value: unknown): string {
  if (typeof value === "string" && value !== "" && isJoinable(value)) return value;
  throw badBody("a name is missing");
}

function readPage(): HttpAnswer {
  const headers = {
    "content-type": "text/html; charset=utf-8",
    "cache-control": "no-store",
    "content-security-policy": "frame-ancestors 'none'",
    "referrer-policy": "no-referrer",
    "x-content-type-options": "nosniff",
  };
  return { status: 200, headers, body: pageHtml() };
}
