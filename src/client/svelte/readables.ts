import { onMount } from "svelte";
import * as svelteStores from "svelte/store";
import { derived, get, type Readable, readable, writable } from "svelte/store";
import type { Binding } from "../bindings/binding.js";
import {
  actionsOf,
  bindingsByTopic,
  type ChannelActions,
  type BoundChannel as ChannelSnapshot,
  type EventName,
  type EventPayload,
  type PresentEntries,
  type TypesAt,
  type UntypedChannelBinding,
  type WithOptions,
} from "../bindings/channel-binding.js";
import { bindConnection, type Connectable } from "../bindings/connection-binding.js";
import type { EventList } from "../bindings/event-list.js";
import { memoizeLast } from "../bindings/memoize-last.js";
import { othersBinding, presenceSetter, type SetPresence } from "../bindings/presence-bindings.js";
import type { Client } from "../connect.js";
import type { ConnectError } from "../errors.js";
import type { OtherPresence } from "../other-presences.js";
import type { PresenceMeta } from "../presence.js";
import type { ConnectionStatus } from "../socket.js";
import type { ChannelsOf, HistoryEvent, PresenceOf, RejoinArguments, TopicOf } from "../types.js";

/** A value, a store, or in Svelte 5 a function that reads state. */
type Source<Value> = Value | Readable<Value> | (() => Value);

/** A topic, as a store: `$channel.status`, `$channel.reply`, `$channel.error`, `$channel.state`. */
export interface BoundChannel<Types> extends Readable<ChannelSnapshot<Types>>, ChannelActions<Types> {
  /** @internal */
  readonly current: Readable<UntypedChannelBinding>;
  /** @internal */
  readonly getBinding: () => UntypedChannelBinding;
}

/**
 * Joins a topic while the component is mounted; with `null`, it waits for a topic. A changed topic is joined at once. If the params
 * change, pass a function: it is called for each join. Call `rejoin` to join with them now.
 */
export function useChannel<App, Topic extends TopicOf<ChannelsOf<App>>>(
  client: Client<App>,
  topic: Source<Topic | null | undefined>,
  ...[params, options]: WithOptions<RejoinArguments<TypesAt<App, Topic>>, TypesAt<App, Topic>>
): BoundChannel<TypesAt<App, Topic>> {
  const createBinding = bindingsByTopic(client, () => params, options, untrack);
  const bindingOf = (name: string | null | undefined): UntypedChannelBinding => {
    const binding = createBinding(name);
    if (binding.lease) binding.lease.visibility.missesOutro = true;
    return binding;
  };
  const topics = toReadable(topic);
  const current = derived(topics, bindingOf);
  // The store of a function changes only with the next effects. A push before them must not go to the previous topic.
  const getBinding = () => bindingOf(typeof topic === "function" ? topic() : get(topics));

  const channel: unknown = {
    ...useBinding(current),
    ...actionsOf(getBinding),
    current,
    getBinding,
  };
  return channel as BoundChannel<TypesAt<App, Topic>>; // The server routes this topic to a channel with these types.
}

/** Calls `listener` for each event of a topic, while the component is mounted. */
export function useEvent<Types, Event extends EventName<Types>>(
  channel: BoundChannel<Types>,
  event: Event,
  listener: (payload: EventPayload<Types, Event>) => void,
): void {
  // The server sends this event with this payload.
  whileMounted(channel.current, (binding) => binding.on(event, listener as (payload: unknown) => void));
}

/**
 * Calls `listener` before the messages that `since` of `useChannel` asks for, and after each rejoin. `recovered: false` means that
 * messages are missing: load again what the page has built from them.
 */
export function useHistoryNotice(
  channel: Pick<BoundChannel<unknown>, "current">,
  listener: (event: HistoryEvent) => void,
): void {
  whileMounted(channel.current, (binding) => binding.onHistory(listener));
}

/**
 * The payloads of the latest events with this name, at most `max` (default 1000). In a topic with history, the list begins with the
 * messages that `since` of `useChannel` asks for, also in a component that is mounted later, and has no gaps after a lost connection.
 */
export function useEventList<Types, Event extends EventName<Types>>(
  channel: BoundChannel<Types>,
  event: Event,
  max?: number,
): Readable<EventList<EventPayload<Types, Event>>> {
  const list = useBinding(derived(channel.current, (binding) => binding.eventList(event, max)));
  return list as Readable<EventList<EventPayload<Types, Event>>>; // The server sends this event with these payloads.
}

/** Who is present in a topic. `Meta` is what the server tracks for each presence, `Fields` what its `fetch` adds to each key. */
export function usePresence<Meta = PresenceMeta, Fields = unknown>(
  channel: Pick<BoundChannel<unknown>, "current">,
): Readable<PresentEntries<Meta, Fields>> {
  const presence = useBinding(derived(channel.current, (binding) => binding.presence()));
  return presence as Readable<PresentEntries<Meta, Fields>>; // The caller says what the server tracks.
}

/** How many of a topic's pushes have no reply yet. */
export function usePendingCount(channel: Pick<BoundChannel<unknown>, "current">): Readable<number> {
  return useBinding(derived(channel.current, (binding) => binding.pendingCount()));
}

/** The presences that the other clients have set, in a channel with `.presence(…)`. */
export function useOthers<Types>(
  channel: BoundChannel<Types>,
): Readable<readonly OtherPresence<PresenceOf<Types>>[]> {
  const others = useBinding(derived(channel.current, (binding) => othersBinding(binding)));
  return others as Readable<readonly OtherPresence<PresenceOf<Types>>[]>; // The server has checked the values.
}

/**
 * Returns a function that sets this client's presence, in a channel with `.presence(…)`. Call it as often as the value changes. The value is
 * removed when the component unmounts or the topic changes.
 */
export function useSetPresence<Types>(channel: BoundChannel<Types>): SetPresence<Types> {
  const setterOf = memoizeLast(presenceSetter);
  whileMounted(channel.current, (binding) => setterOf(binding).hold());
  return (value) => setterOf(channel.getBinding()).set(value);
}

/** Whether the client is connected. */
export function useConnectionStatus(client: Connectable): Readable<ConnectionStatus> {
  const connection = useBinding(readable(bindConnection(client)));
  return derived(connection, ({ status }) => status);
}

/** Why the server has refused the client, or why there has been no connection for some seconds. Undefined while there is one. */
export function useConnectionError(client: Connectable): Readable<ConnectError | undefined> {
  const connection = useBinding(readable(bindConnection(client)));
  return derived(connection, ({ error }) => error);
}

function toReadable<Topic extends string | null | undefined>(topic: Source<Topic>): Readable<Topic> {
  if (typeof topic === "object" && topic !== null) return topic;
  if (typeof topic !== "function") return readable(topic);

  const toStore = findToStore();
  if (toStore === undefined) throw new TypeError("a function as the topic needs Svelte 5: pass a store");
  return toStore(topic);
}

/** With an import by name, bundlers would refuse this module in Svelte 4. */
function findToStore(): typeof svelteStores.toStore | undefined {
  return Reflect.get(svelteStores, "toStore");
}

/** Looking up Svelte 5's own `untrack` would bundle all of `svelte`. Instead, a store's effect takes the dependencies, and ends. */
function untrack(read: () => void): void {
  // `toStore` makes its first call in the running effect.
  let isCreated = false;
  const store = findToStore()?.(() => isCreated && read());
  isCreated = true;

  if (store === undefined) read();
  else get(store);
}

/** The value of the binding that `current` currently holds. */
function useBinding<Value>(current: Readable<Binding<Value>>): Readable<Value> {
  const { set, subscribe } = writable(get(current).initial);
  whileMounted(current, (binding) => binding.subscribe(set));
  return { subscribe };
}

/**
 * Calls `start` after mounting and for each new value of `source`. The function that it returns is called when this value ends.
 *
 * A subscription with `$` cannot take this role: it also begins on the server, and in Svelte 5 only when the value is first read.
 */
function whileMounted<Value>(source: Readable<Value>, start: (value: Value) => () => void): void {
  onMount(() => {
    let stop = () => {};
    const unsubscribe = source.subscribe((value) => {
      stop();
      stop = start(value);
    });

    return () => {
      unsubscribe();
      stop();
    };
  });
}
