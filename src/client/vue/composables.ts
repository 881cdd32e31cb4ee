import {
  type ComponentInternalInstance,
  type ComputedRef,
  computed,
  getCurrentInstance,
  onActivated,
  onDeactivated,
  type Ref,
  shallowRef,
  unref,
  watch,
  watchPostEffect,
} from "vue";
import type { Binding } from "../bindings/binding.js";
import {
  actionsOf,
  bindingsByTopic,
  type ChannelActions,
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
import type { ChannelError, ConnectError } from "../errors.js";
import type { OtherPresence } from "../other-presences.js";
import type { PresenceMeta } from "../presence.js";
import type { ConnectionStatus } from "../socket.js";
import type { ChannelStatus } from "../topic.js";
import type {
  ChannelsOf,
  HistoryEvent,
  JoinArguments,
  Joined,
  PresenceOf,
  StateOf,
  TopicOf,
} from "../types.js";

/** A value, a ref or a getter. Vue has this type and `toValue` only since 3.3. */
type Source<Value> = Value | Readonly<Ref<Value>> | (() => Value);

/** The same arguments, each of which can also be a ref or a getter. */
type Sources<Arguments> = { [Index in keyof Arguments]: Source<Arguments[Index]> };

/** A topic, as refs that can be destructured. Without a topic, `topic` is empty and `status` is `closed`. */
export interface BoundChannel<Types> extends ChannelActions<Types> {
  readonly topic: ComputedRef<string>;
  readonly status: ComputedRef<ChannelStatus>;
  /** The reply to the latest join. */
  readonly reply: ComputedRef<Joined<Types> | undefined>;
  /** Why the server refused the latest join. */
  readonly error: ComputedRef<ChannelError | undefined>;
  /** In a channel with state: what this client sees of it. Undefined until the first state has arrived. */
  readonly state: ComputedRef<StateOf<Types> | undefined>;
  /** Whether the topic is closed because its room has ended. */
  readonly hasEnded: ComputedRef<boolean>;
  /** @internal */
  readonly getBinding: () => UntypedChannelBinding;
}

/**
 * Joins a topic until the component or effect scope ends; with `null`, it waits for a topic. A changed topic is joined at once.
 * Changed params apply from the next join: call `rejoin` to join with them now.
 */
export function useChannel<App, Topic extends TopicOf<ChannelsOf<App>>>(
  client: Client<App>,
  topic: Source<Topic | null | undefined>,
  ...[params, options]: WithOptions<Sources<JoinArguments<TypesAt<App, Topic>>>, TypesAt<App, Topic>>
): BoundChannel<TypesAt<App, Topic>> {
  const component = getCurrentInstance();
  const createBinding = bindingsByTopic(client, () => toValue(params), options, untrack);
  const bindingOf = memoizeLast((name: string | null | undefined) => {
    const binding = createBinding(name);
    if (isDeactivated(component)) binding.lease?.sharing.conceal();
    return binding;
  });
  const getBinding = () => bindingOf(toValue(topic));
  const current = useBinding(getBinding);

  // Inside `<Suspense>`, the mount comes long after the setup. This effect precedes each `onMounted`, also those of children.
  watchPostEffect(() => getBinding().lease?.sharing.announce());
  const getShownBinding = component ? followKeepAlive(component, getBinding) : getBinding;

  const channel: unknown = {
    topic: computed(() => current.value.topic),
    status: computed(() => current.value.status),
    reply: computed(() => current.value.reply),
    error: computed(() => current.value.error),
    state: computed(() => current.value.state),
    hasEnded: computed(() => current.value.hasEnded),
    ...actionsOf(getShownBinding),
    getBinding,
  };
  return channel as BoundChannel<TypesAt<App, Topic>>; // The server routes this topic to a channel with these types.
}

/** Calls `listener` for each event of a topic. */
export function useEvent<Types, Event extends EventName<Types>>(
  channel: BoundChannel<Types>,
  event: Event,
  listener: (payload: EventPayload<Types, Event>) => void,
): void {
  // The server sends this event with this payload.
  whileMounted(channel.getBinding, (binding) => binding.on(event, listener as (payload: unknown) => void));
}

/**
 * Calls `listener` before the messages that `since` of `useChannel` asks for, and after each rejoin. `recovered: false` means that
 * messages are missing: load again what the page has built from them.
 */
export function useHistoryNotice(
  channel: Pick<BoundChannel<unknown>, "getBinding">,
  listener: (event: HistoryEvent) => void,
): void {
  whileMounted(channel.getBinding, (binding) => binding.onHistory(listener));
}

/**
 * The payloads of the latest events with this name, at most `max` (default 1000). In a topic with history, the list begins with the
 * messages that `since` of `useChannel` asks for, also in a component that is mounted later, and has no gaps after a lost connection.
 */
export function useEventList<Types, Event extends EventName<Types>>(
  channel: BoundChannel<Types>,
  event: Event,
  max?: number,
): ComputedRef<EventList<EventPayload<Types, Event>>> {
  const listOf = memoizeLast((binding: UntypedChannelBinding) => binding.eventList(event, max));
  const list = useBinding(() => listOf(channel.getBinding()));
  return list as ComputedRef<EventList<EventPayload<Types, Event>>>; // The server sends this event with these payloads.
}

/** Who is present in a topic. `Meta` is what the server tracks for each presence, `Fields` what its `fetch` adds to each key. */
export function usePresence<Meta = PresenceMeta, Fields = unknown>(
  channel: Pick<BoundChannel<unknown>, "getBinding">,
): ComputedRef<PresentEntries<Meta, Fields>> {
  const presenceOf = memoizeLast((binding: UntypedChannelBinding) => binding.presence());
  const presence = useBinding(() => presenceOf(channel.getBinding()));
  return presence as ComputedRef<PresentEntries<Meta, Fields>>; // The caller says what the server tracks.
}

/** How many of a topic's pushes have no reply yet. */
export function usePendingCount(channel: Pick<BoundChannel<unknown>, "getBinding">): ComputedRef<number> {
  const countOf = memoizeLast((binding: UntypedChannelBinding) => binding.pendingCount());
  return useBinding(() => countOf(channel.getBinding()));
}

/** The presences that the other clients have set, in a channel with `.presence(…)`. */
export function useOthers<Types>(
  channel: BoundChannel<Types>,
): ComputedRef<readonly OtherPresence<PresenceOf<Types>>[]> {
  const othersOf = memoizeLast(othersBinding);
  const others = useBinding(() => othersOf(channel.getBinding()));
  return others as ComputedRef<readonly OtherPresence<PresenceOf<Types>>[]>; // The server has checked the values.
}

/**
 * Returns a function that sets this client's presence, in a channel with `.presence(…)`. Call it as often as the value changes. The value is
 * removed when the component or effect scope ends, or the topic changes.
 */
export function useSetPresence<Types>(channel: BoundChannel<Types>): SetPresence<Types> {
  const setterOf = memoizeLast(presenceSetter);
  whileMounted(channel.getBinding, (binding) => setterOf(binding).hold());
  return (value) => setterOf(channel.getBinding()).set(value);
}

/** Whether the client is connected. */
export function useConnectionStatus(client: Connectable): ComputedRef<ConnectionStatus> {
  const connection = useBinding(() => bindConnection(client));
  return computed(() => connection.value.status);
}

/** Why the server has refused the client, or why there has been no connection for some seconds. Undefined while there is one. */
export function useConnectionError(client: Connectable): ComputedRef<ConnectError | undefined> {
  const connection = useBinding(() => bindConnection(client));
  return computed(() => connection.value.error);
}

/** A page in `<KeepAlive>` stays joined, unless the next one needs the topic with other params. Returns the binding for its calls. */
function followKeepAlive(
  component: ComponentInternalInstance,
  getBinding: () => UntypedChannelBinding,
): () => UntypedChannelBinding {
  let isAway = false;
  function reveal(): void {
    isAway = false;
    getBinding().lease?.sharing.reveal();
  }

  onActivated(reveal);
  onDeactivated(() => {
    getBinding().lease?.sharing.conceal();
    // Vue marks the component after these hooks.
    queueMicrotask(() => {
      isAway = isDeactivated(component);
    });
  });

  return () => {
    // The application's `onActivated` can run first.
    if (isAway && !isDeactivated(component)) reveal();
    return getBinding();
  };
}

function isDeactivated(component: ComponentInternalInstance | null | undefined): boolean {
  return Boolean(component && (component.isDeactivated || isDeactivated(component.parent)));
}

function toValue<Value>(source: Source<Value>): Value {
  // Topics and params are not functions.
  return typeof source === "function" ? (source as () => Value)() : unref(source as Value | Ref<Value>);
}

/** Vue exports no such function, so a watcher takes the dependencies, and ends. */
function untrack(read: () => void): void {
  const stop = watch(read, () => {});
  stop();
}

/** The value of the binding that `getBinding` currently returns. */
function useBinding<Value>(getBinding: () => Binding<Value>): ComputedRef<Value> {
  const value = shallowRef(getBinding().initial);

  whileMounted(getBinding, (binding) =>
    binding.subscribe((next) => {
      value.value = next;
    }),
  );
  return computed(() => value.value);
}

/** Calls `start` after mounting and for each new value of `source`. The function that it returns is called when this value ends. */
function whileMounted<Value>(source: () => Value, start: (value: Value) => () => void): void {
  // Like `onMounted`, this never runs on the server and comes after hydration. It also works outside of components, as in Pinia.
  const isMounted = shallowRef(false);
  watchPostEffect(() => {
    isMounted.value = true;
  });

  watch(
    () => (isMounted.value ? source() : undefined),
    (value, _previous, onCleanup) => {
      if (value !== undefined) onCleanup(start(value));
    },
  );
}
