import type { ChannelContext } from "../channels/channel-types.js";
import type { JsonObject } from "../shared/json.js";
import type { Count } from "./state/topic-index.js";

/** A meta as it is listed and sent, with its unique ref and the ref that it replaced. */
export type TrackedMeta<Meta> = Meta & { readonly phx_ref: string; readonly phx_ref_prev?: string };

/** The metas of one key, and the fields that `fetch` added. */
export type PresenceEntry<Meta, Extra = object> = { readonly metas: readonly TrackedMeta<Meta>[] } & Extra;

/** Presences by key. An object without a prototype, so that a key such as `__proto__` is safe. */
export type Presences<Meta, Extra = object> = { readonly [key: string]: PresenceEntry<Meta, Extra> };

/** Why `track` or `update` was refused. A refused call has no effect. */
export type PresenceFault =
  | "already_tracked"
  | "nopresence"
  | "meta_invalid"
  | "meta_too_large"
  /** The key is not a string. */
  | "key_invalid"
  | "key_too_long"
  | "topic_too_long"
  | "too_many_presences"
  /** The client's token does not grant the permission `presence` in this topic, or the topic belongs to the nodes. */
  | "unauthorized"
  | "channel_ended";

/** The ref of the new meta, or the reason for the refusal. */
export type PresenceResult =
  | { readonly ok: true; readonly ref: string }
  | { readonly ok: false; readonly reason: PresenceFault };

/** A channel with any types. */
export type PresenceChannel = Pick<ChannelContext<object, object>, "topic" | "socket">;

/** How clients of a topic receive presences. */
export interface PresenceTopicOptions {
  /**
   * Keys that clients receive. In a topic with at most this many metas, they receive every change at once, as in Phoenix.
   * In a larger one, they receive the first keys and the count, at most once per window. 0: only the count. `Infinity`:
   * always every change. By default, changes are batched above 100 metas, and the list is cut above 1,000 keys or 1 MB.
   */
  readonly keysMax?: number;
  /** Milliseconds between two updates in a larger topic. Default 1000. */
  readonly windowMs?: number;
}

/** The node that runs `handleMetas`. */
export interface PresenceNode {
  readonly name: string;
  /** Broadcasts to the topic on all nodes. Every node runs `handleMetas`, so clients get one copy for each node. */
  broadcast(topic: string, event: string, payload: object): Promise<void>;
  /** Broadcasts to the topic on this node only. */
  localBroadcast(topic: string, event: string, payload: object): void;
}

/** Options of {@link PresenceOptions} other than `fetch`. */
export interface PresenceSetup<Meta extends object, Extra extends object> {
  /** Identifies this presence in the cluster. The same on all nodes. Default `presence`. */
  readonly name?: string;
  /** How clients receive presences, by topic pattern. The first match applies. */
  readonly topics?: { readonly [pattern: string]: PresenceTopicOptions };
  /** Milliseconds without a message after which the presences of a node are hidden. Default 30 000. */
  readonly downPeriodMs?: number;
  /**
   * Milliseconds that a key stays listed after its last presence has ended, so that a reload does not show the user as having left.
   * At most 300 000. Default 0.
   */
  readonly leaveDelayMs?: number;
  /** Maximum bytes of a meta as JSON. A larger one is refused as `meta_too_large`. Default 4096. */
  readonly metaBytesMax?: number;
  /** Maximum presences of one channel. More are refused as `too_many_presences`. Default 100. */
  readonly presencesPerChannelMax?: number;
  /** Called on every node after each change of a topic. `present` has the metas of the topic after this change. */
  handleMetas?(
    topic: string,
    diff: { readonly joins: Presences<Meta, Extra>; readonly leaves: Presences<Meta, Extra> },
    present: ReadonlyMap<string, readonly TrackedMeta<Meta>[]>,
    node: PresenceNode,
  ): void;
}

/** Options of `presence(…)`. */
export interface PresenceOptions<Meta extends object, Extra extends object>
  extends PresenceSetup<Meta, Extra> {
  /** Adds fields to each key before it is listed or sent, such as a name. Must return all keys with their `metas`. */
  fetch?(topic: string, presences: Presences<Meta>): Presences<Meta, Extra>;
}

/** Options of `presence(…)` with an asynchronous `fetch`. */
export interface AsyncPresenceOptions<Meta extends object, Extra extends object>
  extends PresenceSetup<Meta, Extra> {
  /** As in {@link PresenceOptions}. Calls run concurrently. Their results are sent in order. */
  fetch(topic: string, presences: Presences<Meta>): Promise<Presences<Meta, Extra>>;
}

/** Selects a page of a topic. */
export interface PresencePageRequest {
  /** `next` of the previous page. Default: the first page. */
  readonly after?: string;
  /** Number of keys, 1 to 1000. Default 100. */
  readonly limit?: number;
}

/** One page of a topic, ordered by key (UTF-16 code units). */
export interface PresencePage<Found> {
  readonly presences: Found;
  /** Undefined on the last page. */
  readonly next: string | undefined;
  readonly count: Count;
}

/** A promise if `Listed` is one. */
export type LikeList<Listed, Value> = Listed extends Promise<unknown> ? Promise<Value> : Value;

/** Reads presences. `Where` selects the topic. */
export interface PresenceReader<Where, Listed> {
  /**
   * All presences of a topic.
   *
   * @example
   * ```ts
   * const names = Object.keys(people.list("chat:lobby"));
   * ```
   */
  list(where: Where): Listed;

  /**
   * One key of a topic. Undefined if it is not present.
   *
   * @example
   * ```ts
   * const isOnline = people.getByKey("chat:lobby", "Ada") !== undefined;
   * ```
   */
  getByKey(where: Where, key: string): LikeList<Listed, Awaited<Listed>[keyof Awaited<Listed>] | undefined>;

  /**
   * One page of a topic.
   *
   * @example
   * ```ts
   * const first = people.page("chat:lobby", { limit: 50 });
   * const second = first.next && people.page("chat:lobby", { after: first.next });
   * ```
   */
  page(where: Where, request?: PresencePageRequest): LikeList<Listed, PresencePage<Awaited<Listed>>>;

  /**
   * The number of keys and metas in a topic. The cost does not depend on the size of the topic.
   *
   * @example
   * ```ts
   * const { keys, metas } = people.count("chat:lobby");
   * ```
   */
  count(where: Where): Count;
}

/**
 * A presence that `presence(…)` defined and endpoints run. To read it, pass a channel, or a topic if only one endpoint
 * of this process runs it; otherwise use `at`.
 */
export interface Presence<Meta extends object = JsonObject, Listed = Presences<Meta>>
  extends PresenceReader<string | PresenceChannel, Listed> {
  readonly name: string;

  /**
   * Adds a presence in the channel's topic or in `topic`. It is removed when the channel ends.
   *
   * @example
   * ```ts
   * const tracked = people.track(ch, ch.assigns.name, { isTyping: false });
   * if (!tracked.ok) console.warn(tracked.reason);
   * ```
   */
  track(ch: PresenceChannel, key: string, meta: Meta): PresenceResult;
  track(ch: PresenceChannel, topic: string, key: string, meta: Meta): PresenceResult;

  /**
   * Replaces the meta of a presence.
   *
   * @example
   * ```ts
   * people.update(ch, ch.assigns.name, (meta) => ({ ...meta, isTyping: true }));
   * ```
   */
  update(ch: PresenceChannel, key: string, meta: MetaUpdate<Meta>): PresenceResult;
  update(ch: PresenceChannel, topic: string, key: string, meta: MetaUpdate<Meta>): PresenceResult;

  /**
   * Removes a presence if it exists.
   *
   * @example
   * ```ts
   * // Lasts until the client rejoins. For longer, save the choice and check it in `join`.
   * chat.on("hide_me", (ch) => people.untrack(ch, ch.assigns.name));
   * ```
   */
  untrack(ch: PresenceChannel, key: string): void;
  untrack(ch: PresenceChannel, topic: string, key: string): void;

  /**
   * Pushes `presence_state` to the client, and `presence_count` in large topics.
   *
   * @example
   * ```ts
   * ch.afterJoin(() => people.pushState(ch));
   * ```
   */
  pushState(ch: PresenceChannel): void;

  /**
   * Reads the presences that one endpoint knows.
   *
   * @example
   * ```ts
   * const { keys } = people.at(endpoint).count("chat:lobby");
   * ```
   */
  at(endpoint: object): PresenceReader<string, Listed>;
}

/** A presence with any type of meta. */
export interface AnyPresence {
  readonly name: string;
  at(endpoint: object): object;
}

/** A new meta, or a function that returns it. */
export type MetaUpdate<Meta> = Meta | ((current: TrackedMeta<Meta>) => Meta);
