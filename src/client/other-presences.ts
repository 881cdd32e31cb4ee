import { clientPresenceEvents, type OthersPayload, type Patch } from "../channels/protocol/presence.js";
import { isList, isObject, ownValue } from "../rooms/state/changes.js";
import { type Json, type JsonObject, put } from "../shared/json.js";
import type { ClientChannel } from "./channel.js";
import { LatestSender } from "./latest-sender.js";
import { presenceChanged } from "./presence.js";
import type { Socket } from "./socket.js";
import type { Topic, TopicPlugin } from "./topic.js";
import { type TopicHandle, topicOf } from "./topic-handle.js";
import type { PresenceOf } from "./types.js";

/** The presence of another client. */
export interface OtherPresence<Meta> {
  /** Identifies the client, even after it reconnects. Each tab has its own key. */
  readonly key: string;
  /** The value that the client has set, with the fields that the server adds. */
  readonly meta: Meta;
}

/** The other clients that have set a presence in a topic. */
export interface OtherPresences<Meta> {
  /** The same list until something changes, and the same entry for each client until that one changes. */
  readonly entries: readonly OtherPresence<Meta>[];
  /** How many clients have a presence. It includes this client, and those that a large topic does not list. */
  readonly count: number;
  /** Calls `listener` after each change until the returned function is called. */
  onChange(listener: () => void): () => void;
}

type List = Pick<OtherPresences<Json>, "entries" | "count">;

const nobody: List = { entries: [], count: 0 };

/** The others in one topic, for all its handles. The list stays while the connection is lost. */
export class TopicOthers implements TopicPlugin {
  /** Called with each new list, before the handles hear of it. */
  observer: ((list: List) => void) | undefined;
  readonly #socket: Socket;
  readonly #topic: Topic;
  #metas: JsonObject = {};
  #list = nobody;
  /** The join that the list belongs to, and the user's `resets` then. */
  #joinRef: string | null = null;
  #resets = 0;

  /** The first call for a topic asks the server for the list. */
  static of(socket: Socket, topic: Topic): TopicOthers {
    for (const plugin of topic.plugins) if (plugin instanceof TopicOthers) return plugin;
    return new TopicOthers(socket, topic);
  }

  private constructor(socket: Socket, topic: Topic) {
    this.#socket = socket;
    this.#topic = topic;

    topic.plugins.add(this);
    new LatestSender(socket, topic, clientPresenceEvents.others).set("{}", {});
  }

  get list(): List {
    return this.#resets === this.#socket.user.resets ? this.#list : nobody;
  }

  receive(event: string, payload: unknown): boolean {
    if (event !== clientPresenceEvents.others) return false;

    const isFirst = this.#joinRef !== this.#topic.joinRef;
    const { patch, count = isFirst ? 0 : this.#list.count } = payload as OthersPayload; // As servers send it.
    this.#joinRef = this.#topic.joinRef;
    this.#resets = this.#socket.user.resets;
    this.#metas = applyPatch(isFirst ? {} : this.#metas, patch);

    const known = new Map(this.#list.entries.map((entry) => [entry.meta, entry]));
    const entries = Object.entries(this.#metas).map(([key, meta]) => known.get(meta) ?? { key, meta });
    this.#list = { entries, count };

    this.observer?.(this.#list);
    for (const subscriber of [...this.#topic.subscribers]) subscriber.deliver(event, undefined);
    return true;
  }
}

/** The result shares the unchanged parts with `before`. It is not frozen, because editors add defaults to the state of a caret. */
function applyPatch(before: JsonObject, patch: Patch): JsonObject {
  const after = { ...before };

  for (const [field, change] of Object.entries(patch)) {
    const value = applyChange(ownValue(before, field), change);
    if (value === undefined) delete after[field];
    else put(after, field, value);
  }
  return after;
}

function applyChange(before: Json | undefined, change: Json): Json | undefined {
  if (isList(change)) return change[0];
  return isObject(change) ? applyPatch(Object(before), change) : change;
}

/** Asks for the others in each topic that a handle joins, until the returned function is called. */
export function followOthers(
  channel: TopicHandle,
  found?: (others: TopicOthers, topic: Topic) => void,
): () => void {
  function follow(): void {
    const topic = topicOf(channel);
    if (topic === undefined) return;

    const others = TopicOthers.of(channel.socket(), topic);
    found?.(others, topic);
  }

  follow();
  return channel.onStatus(follow);
}

/** What a handle shows. Reading it has no effect. */
export function listOf(channel: TopicHandle): List {
  if (channel.handle?.().isNewcomer) return nobody;

  const others = [...(topicOf(channel)?.plugins ?? [])].find((plugin) => plugin instanceof TopicOthers);
  return others?.list ?? nobody;
}

/** Calls `listener` whenever `listOf` has a new result, until the returned function is called. */
export function watchOthers(channel: TopicHandle, listener: () => void): () => void {
  let known = listOf(channel);

  function check(): void {
    const list = listOf(channel);
    if (list === known) return;

    known = list;
    listener();
  }

  // `presenceChanged` follows a change of the user.
  const stops = [
    channel.on(clientPresenceEvents.others, check),
    channel.on(presenceChanged, check),
    channel.onStatus(check),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}

const followed = new WeakSet<object>();

/** The presences that the other clients have set, in a channel with `.presence(…)`. */
export function otherPresences<Types>(channel: ClientChannel<Types>): OtherPresences<PresenceOf<Types>> {
  const handle = channel as object as TopicHandle; // The channels of `connect` are such handles.
  if (!followed.has(handle)) followOthers(handle);
  followed.add(handle);

  return {
    get entries() {
      return listOf(handle).entries as readonly OtherPresence<PresenceOf<Types>>[]; // The server has checked the values.
    },
    get count() {
      return listOf(handle).count;
    },
    onChange: (listener) => watchOthers(handle, listener),
  };
}
