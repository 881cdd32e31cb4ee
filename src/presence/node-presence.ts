import type { FrameFormat } from "../channels/delivery/frame-format.js";
import { asJson, shared, toJson } from "../channels/delivery/payload.js";
import type { SessionWriter } from "../channels/delivery/session-writer.js";
import { presenceDiff, presenceEvents, presenceMeta } from "../channels/protocol/presence.js";
import type { PresenceMemory } from "../limits/presence-memory.js";
import type { ReportError } from "../shared/error-hook.js";
import { stackOf } from "../shared/errors.js";
import { randomText } from "../shared/random.js";
import { andThen, isPromise, type MaybePromise, onRejection, requireSync } from "../shared/result.js";
import { ChangeThrottle, type ThrottledSession } from "./change-throttle.js";
import { type ClientUpdate, Delivery, listBytesMax } from "./delivery.js";
import { type Fetched, type FetchedDiff, Fetcher } from "./fetcher.js";
import { ListFeeds, type TopicSource } from "./list-feeds.js";
import { ListSnapshot } from "./list-snapshot.js";
import type {
  PresenceFault,
  PresenceNode,
  PresencePage,
  PresencePageRequest,
  PresenceResult,
} from "./presence-types.js";
import { Replacements } from "./replacements.js";
import type { PresenceSettings } from "./settings.js";
import { sendSharedState } from "./shared-state.js";
import type { Entry, KeyedEntries } from "./state/entry.js";
import { copyMeta } from "./state/meta.js";
import { heapBytesOf } from "./state/text-entry.js";
import type { Count, PresenceDiff, TopicDiff, TopicIndex } from "./state/topic-index.js";
import { TopicMetas } from "./topic-metas.js";
import { PRESENCE_PREFIX, Tracker, type TrackerContext } from "./tracker.js";

const KEY_BYTES_MAX = 512;
const TOPIC_CHARS_MAX = 4_096;
const PAGE_KEYS = 100;
const PAGE_KEYS_MAX = 1_000;

/** What to change after a mistake of the application. The other refusals also happen without one. */
const fixes: { readonly [Fault in PresenceFault]?: string } = {
  key_invalid: "the key must be a string, such as String(user.id)",
  key_too_long: `the key must be at most ${KEY_BYTES_MAX} bytes`,
  topic_too_long: `the topic must be at most ${TOPIC_CHARS_MAX} characters`,
  meta_invalid: "the meta must be a JSON object, without values such as NaN or a Map",
  meta_too_large: "track less data, or increase metaBytesMax in presence()",
  too_many_presences: "increase presencesPerChannelMax of presence()",
};

export interface TrackedChannel {
  readonly topic: string;
  readonly alive: boolean;
  readonly session?: ThrottledSession;
  /** Whether the client has the permission `presence` in a topic. */
  mayTrack(topic: string): boolean;
  push(event: string, payload: object): void;
  readonly writer: Pick<SessionWriter, "sendBroadcast">;
  readonly format: FrameFormat;
}

export type PresenceRegistry = ReadonlyMap<object, NodePresence>;

/** The presences in the `stats()` of a node. */
export interface PresenceStats {
  /** Topics with at least one presence on any node. */
  readonly topics: number;
  /** Channels of this node with at least one presence. */
  readonly channels: number;
  /** Known trackers of other nodes. */
  readonly replicas: number;
  /** Changes that were not sent to clients yet. */
  readonly waiting: number;
}

export interface PresenceContext extends TrackerContext {
  readonly reportError: ReportError;
}

/** One presence on one node: checks the calls of channels, and sends the changes of all nodes to the clients of this one. */
export class NodePresence {
  readonly settings: PresenceSettings;
  readonly fetcher: Fetcher;
  /** Has readers only if clients set the metas. */
  readonly feeds: ListFeeds;
  /** Undefined unless clients set the metas. */
  readonly replacements: Replacements | undefined;
  /** Undefined unless clients set the metas. */
  readonly #memory: PresenceMemory | undefined;
  readonly #context: PresenceContext;
  readonly #tracker: Tracker;
  readonly #delivery: Delivery;
  readonly #throttle = new ChangeThrottle();
  readonly #metas = new TopicMetas();
  /** The presences of each channel that ever had one, until it ends. */
  readonly #channels = new Map<TrackedChannel, readonly Entry[]>();
  /** Results of `#inOrder` that were not applied yet. */
  #waiting = 0;
  /** For each topic whose results wait for a promise: settles when the last of them is applied. */
  readonly #lastByTopic = new Map<string, Promise<void>>();

  constructor(settings: PresenceSettings, context: PresenceContext, memory?: PresenceMemory) {
    this.#memory = settings.isSetByClients ? memory : undefined;
    this.settings = settings;
    this.#context = context;
    this.#tracker = new Tracker(settings.name, settings.tracker, context, (diff) => this.#changed(diff));
    this.#delivery = new Delivery(
      this.topics,
      settings.policyOf,
      context.clock,
      (update) => this.#sendUpdate(update),
      settings.isSetByClients ? listBytesMax.setByClients : listBytesMax.tracked,
    );
    this.fetcher = new Fetcher(settings, context);

    const takeSnapshot = (topic: string): ListSnapshot => {
      const { entries, count } = this.#delivery.stateFor(topic);
      return new ListSnapshot(entries, count ?? this.count(topic), count !== undefined);
    };
    this.feeds = new ListFeeds(context.clock, takeSnapshot, this.#sourceOfMoves());
    this.replacements = settings.isSetByClients
      ? new Replacements(context.pubsub, `${PRESENCE_PREFIX}${settings.name}:replaced`)
      : undefined;
  }

  #sourceOfMoves(): TopicSource | undefined {
    const subscriptions = this.#tracker.moveSubscriptions;
    if (subscriptions === undefined) return undefined;

    return {
      open: (topic, onCurrent) =>
        subscriptions.open(topic, () => {
          this.#delivery.flush(topic);
          onCurrent();
        }),
      close: (topic) => subscriptions.close(topic),
    };
  }

  get topics(): TopicIndex {
    return this.#tracker.topics;
  }

  /** Resolves when the other nodes know that this one has subscribed. */
  async start(): Promise<void> {
    await Promise.all([this.#tracker.start(), this.replacements?.start()]);
  }

  /** Tells the other nodes that this one stops. MUST be called after its channels have ended. */
  stop(): void {
    this.#tracker.stop();
    this.#delivery.stop();
    this.fetcher.stop();
    this.replacements?.stop();
  }

  /** Adds a presence, which is removed when the channel ends. */
  track(channel: TrackedChannel, topic: string, key: string, meta: unknown): PresenceResult {
    const { presencesPerChannelMax } = this.settings;
    const tracked = this.presencesOf(channel);

    if (topic.length > TOPIC_CHARS_MAX) return this.#refuse(topic, "topic_too_long");
    if (typeof key !== "string") return this.#refuse(topic, "key_invalid");
    if (Buffer.byteLength(key) > KEY_BYTES_MAX) return this.#refuse(topic, "key_too_long");
    if (!channel.alive) return this.#refuse(topic, "channel_ended");
    if (this.#context.pubsub.names.isInternal(topic)) return this.#refuse(topic, "unauthorized");
    if (!channel.mayTrack(topic)) return this.#refuse(topic, "unauthorized");
    if (this.find(channel, topic, key) !== undefined) return this.#refuse(topic, "already_tracked");
    if (tracked.length >= presencesPerChannelMax) return this.#refuse(topic, "too_many_presences");

    const copy = this.#copyMeta(topic, meta);
    if (typeof copy === "string") return this.#refuse(topic, copy);

    const entry = this.#tracker.own.add(topic, key, copy);
    // Before the clients receive the diff, which may end the channel. Not a spread: its list has room for 17 entries.
    this.#channels.set(channel, tracked.concat(entry));
    this.#settleChange(channel, topic);
    return { ok: true, ref: entry.ref };
  }

  /** Replaces the meta of a presence. `change`: the new meta, or a function that computes it from the current one. */
  update(channel: TrackedChannel, topic: string, key: string, change: unknown): PresenceResult {
    if (!channel.alive) return this.#refuse(topic, "channel_ended");
    let current = this.find(channel, topic, key);
    if (current === undefined) return this.#refuse(topic, "nopresence");

    const isFunction = typeof change === "function";
    const meta = isFunction
      ? requireSync("the function passed to update", change(presenceMeta(current)))
      : change;

    // The function may have changed the presence itself.
    current = this.find(channel, topic, key);
    if (current === undefined) return this.#refuse(topic, "nopresence");

    const copy = this.#copyMeta(topic, meta);
    if (typeof copy === "string") return this.#refuse(topic, copy);

    const replace = (before: Entry, after: Entry): void => {
      const entries = this.presencesOf(channel).map((entry) => (entry === before ? after : entry));
      this.#channels.set(channel, entries);
    };
    const updated = this.#tracker.update(current, copy, replace);
    replace(current, updated);

    this.#settleChange(channel, topic);
    return { ok: true, ref: updated.ref };
  }

  #copyMeta(topic: string, meta: unknown): ReturnType<typeof copyMeta> {
    const report = (cause: unknown): void => this.#context.reportError(cause, { kind: "presence", topic });
    return copyMeta(meta, this.settings.metaBytesMax, report);
  }

  #settleChange({ session }: TrackedChannel, topic: string): void {
    this.#tracker.settle();

    const resume = session && this.#throttle.count(session, this.#waiting);
    if (resume === undefined) return;

    // Not at once, because the client's next message must not run within this one.
    this.#inOrder(
      topic,
      () => {},
      () => queueMicrotask(resume),
    );
    this.#context.pubsub.runDeferred();
  }

  /** Adds or replaces a presence in the channel's own topic. */
  set(channel: TrackedChannel, key: string, meta: object): PresenceResult {
    const { topic } = channel;
    const isTracked = this.find(channel, topic, key) !== undefined;
    return isTracked ? this.update(channel, topic, key, meta) : this.track(channel, topic, key, meta);
  }

  createKey(): string {
    return randomText(this.#context.random, 16, "base64url");
  }

  untrack(channel: TrackedChannel, topic: string, key: string): void {
    const tracked = this.find(channel, topic, key);
    this.#untrack(channel, (entry) => entry === tracked);
  }

  /** Removes all presences of a channel. MUST be called when it ends. */
  untrackAll(channel: TrackedChannel): void {
    this.#untrack(channel, () => true);
    this.#channels.delete(channel);
  }

  /** Removes the presences that the client's current permissions do not allow. */
  applyPermissions(channel: TrackedChannel): void {
    this.#untrack(channel, ({ topic }) => !channel.mayTrack(topic));
  }

  /** Pushes the state of the channel's topic to its client, in order with the diffs. */
  pushState(channel: TrackedChannel): void {
    const { topic } = channel;
    const { entries, count } = this.#delivery.stateFor(topic);
    const isLarge = count !== undefined;
    this.#inOrder(
      topic,
      () => (isLarge ? this.fetcher.sharedState(topic, entries) : this.fetcher.state(topic, entries)),
      (fetched) => {
        const state = this.#encoded(topic, fetched);
        if (isLarge) sendSharedState(channel, state);
        else channel.push(presenceEvents.state, state);

        if (isLarge) channel.push(presenceEvents.count, count);
      },
    );
    this.#context.pubsub.runDeferred();
  }

  /** Another presence has metas in the same topic. */
  warnOfOther(topic: string): void {
    const fix = "track each one in its own topic: clients cannot distinguish their events";
    this.#context.logger.warn("two presences in one topic", { presence: this.settings.name, topic, fix });
  }

  list(topic: string): MaybePromise<Fetched> {
    return this.fetcher.entries(topic, this.topics.list(topic));
  }

  getByKey(topic: string, key: string): MaybePromise<object | undefined> {
    const entries = this.topics.getByKey(topic, key);
    const found: KeyedEntries = entries.length === 0 ? new Map() : new Map([[key, entries]]);
    return andThen(this.fetcher.entries(topic, found), (presences) => presences[key]);
  }

  page(
    topic: string,
    { after, limit = PAGE_KEYS }: PresencePageRequest = {},
  ): MaybePromise<PresencePage<Fetched>> {
    const wantedKeys = Number.isFinite(limit) ? Math.trunc(limit) : PAGE_KEYS;
    const keysMax = Math.min(Math.max(wantedKeys, 1), PAGE_KEYS_MAX);

    const { entries, next, count } = this.topics.page(topic, keysMax, after);
    return andThen(this.fetcher.entries(topic, entries), (presences) => ({ presences, next, count }));
  }

  count(topic: string): Count {
    return this.topics.count(topic);
  }

  stats(): PresenceStats {
    return {
      topics: this.topics.topicCount,
      channels: [...this.#channels.values()].filter(({ length }) => length > 0).length,
      replicas: this.#tracker.replicaCount,
      waiting: this.#delivery.waiting + this.feeds.waiting + this.#waiting,
    };
  }

  /** A client doesn't wait for the reply to its value. */
  warnOfInvalid(topic: string, issue: string): void {
    const fix = "correct the client's value or the presence's schema";
    this.#context.logger.warn("invalid presence", { topic, issue, fix });
  }

  /** Logs mistakes of the application, which often ignores the result: the user would be missing without a trace. */
  #refuse(topic: string, reason: PresenceFault): PresenceResult {
    const { name, isSetByClients } = this.settings;
    const fix = fixes[reason];
    if (fix !== undefined && !isSetByClients)
      this.#context.logger.warn("presence refused", { presence: name, topic, reason, fix });

    return { ok: false, reason };
  }

  presencesOf(channel: TrackedChannel): readonly Entry[] {
    return this.#channels.get(channel) ?? [];
  }

  find(channel: TrackedChannel, topic: string, key: string): Entry | undefined {
    return this.presencesOf(channel).find((entry) => entry.key === key && entry.topic === topic);
  }

  #untrack(channel: TrackedChannel, isEnded: (entry: Entry) => boolean): void {
    const tracked = this.presencesOf(channel);
    const ended = tracked.filter(isEnded);
    if (ended.length === 0) return;

    for (const entry of ended) this.#tracker.own.remove(entry);
    const remaining = tracked.filter((entry) => !isEnded(entry));
    this.#channels.set(channel, remaining);
    this.#tracker.settle();
  }

  /** Sends a diff to the clients, and calls `handleMetas` for each topic. */
  #changed(diff: PresenceDiff): void {
    const { handleMetas, isSetByClients } = this.settings;
    for (const [topic, changes] of diff) {
      if (this.#memory !== undefined)
        this.#memory.bytes += heapBytesOf(changes.joins) - heapBytesOf(changes.leaves);

      // Now, because the delivery reads the presences, which must match the diffs that it has received.
      const isSent = this.#delivery.push(topic, changes);
      if (isSent && isSetByClients) this.feeds.changed(topic);
      if (isSetByClients || (!isSent && handleMetas === undefined)) continue;

      this.#inOrder(
        topic,
        () => this.fetcher.diff(topic, changes),
        (fetched) => {
          if (isSent) this.#sendDiff(topic, changes, fetched);
          return handleMetas?.(topic, fetched, this.#metas.apply(topic, changes), this.#node);
        },
      );
    }
    this.#context.pubsub.runDeferred();
  }

  /** Sends what has changed in a large topic during one window. */
  #sendUpdate({ topic, diff, count, isFirstCut }: ClientUpdate): void {
    if (isFirstCut) this.#warnOfCut(topic);

    if (this.settings.isSetByClients) {
      this.feeds.changed(topic);
      return;
    }

    const { pubsub } = this.#context;
    this.#inOrder(
      topic,
      () => diff && this.fetcher.diff(topic, diff),
      (fetched) => {
        if (diff !== undefined && fetched !== undefined) this.#sendDiff(topic, diff, fetched);
        if (count !== undefined) pubsub.localBroadcast(topic, presenceEvents.count, count);
      },
    );
    pubsub.runDeferred();
  }

  /** phoenix.js ignores the count, so its users can't tell that some are missing. */
  #warnOfCut(topic: string): void {
    const { name, isSetByClients } = this.settings;
    const { keys } = this.count(topic);
    const listed = this.#delivery.stateFor(topic).entries.size;
    const fix = isSetByClients
      ? "show the total from the presence's count, or split the topic"
      : "set keysMax for this topic in presence({ topics }), or show the total from presence_count";

    this.#context.logger.warn("presence list cut", { presence: name, topic, keys, listed, fix });
  }

  /** As with a view, a field of `fetch` that JSON changes is sent all the same. Without those fields, clients could see more than they may. */
  #encoded(topic: string, fetched: object): object {
    const onLoss = (cause: unknown): void => this.reportCrash(cause, topic);
    if (this.settings.fetch === undefined) return asJson(fetched);
    return asJson(fetched, () => toJson(fetched, { root: "presences", onLoss }));
  }

  #sendDiff(topic: string, diff: TopicDiff, fetched: FetchedDiff): void {
    const { pubsub } = this.#context;
    try {
      pubsub.localBroadcast(topic, presenceEvents.diff, this.#encoded(topic, fetched));
    } catch (cause) {
      // `fetch` added a value that is not JSON. Clients need the diff to keep their lists correct.
      this.reportCrash(cause, topic);
      pubsub.localBroadcast(topic, presenceEvents.diff, shared(presenceDiff(diff)));
    }
  }

  /**
   * Calls `prepare`, and then `apply` with the result, both outside of a dispatch. They may call the application. Results
   * are prepared concurrently and applied in the order of their topic. The caller MUST call `pubsub.runDeferred` afterwards.
   */
  #inOrder<T>(topic: string, prepare: () => MaybePromise<T>, apply: (result: T) => unknown): void {
    const { pubsub } = this.#context;
    const finish = (result: T): void => {
      this.#waiting -= 1;
      try {
        onRejection(apply(result), (cause) => this.reportCrash(cause, topic));
      } catch (cause) {
        this.reportCrash(cause, topic);
      }
    };

    this.#waiting += 1;
    pubsub.defer(() => {
      const result = prepare();
      const previous = this.#lastByTopic.get(topic);
      if (previous === undefined && !isPromise(result)) {
        finish(result);
        return;
      }

      const applied = Promise.all([result, previous]).then(([settled]) =>
        pubsub.afterDispatch(() => {
          // A later result may wait behind this one.
          if (this.#lastByTopic.get(topic) === applied) this.#lastByTopic.delete(topic);
          finish(settled);
        }),
      );
      this.#lastByTopic.set(topic, applied);
    });
  }

  get #node(): PresenceNode {
    const { pubsub } = this.#context;
    return {
      name: pubsub.nodeName,
      broadcast: (topic, event, payload) => pubsub.publish(topic, event, payload),
      localBroadcast: (topic, event, payload) => pubsub.publishLocally(topic, event, payload),
    };
  }

  reportCrash(cause: unknown, topic: string, user?: string): void {
    const fields = { presence: this.settings.name, error: stackOf(cause) };
    this.#context.logger.error("presence callback crashed", fields);
    this.#context.reportError(cause, { kind: "presence", topic, user });
  }
}
