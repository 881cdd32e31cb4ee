import { Listeners } from "../listeners.js";
import { type Binding, createBinding, emptyList, stopAll } from "./binding.js";
import { ChannelLease, type Params, type UntypedClient } from "./channel-lease.js";

interface EventListOptions {
  readonly client: UntypedClient;
  /** The lease of the channel that the list belongs to. */
  readonly parent: ChannelLease;
  readonly getParams: () => Params;
  readonly event: string;
  readonly max: number;
}

/** The latest events of a topic with one name. The list has no gaps: after a gap it starts again. */
export function createEventList(options: EventListOptions): Binding<readonly unknown[]> {
  const { client, parent, getParams, event, max } = options;
  const changes = new Listeners();
  let received: unknown[] = [];
  let published: readonly unknown[] = emptyList;
  let isPublishing = false;

  /** Publishes one list for all events that arrive together. */
  function publishSoon(): void {
    if (isPublishing) return;
    isPublishing = true;

    setTimeout(() => {
      isPublishing = false;
      received = received.slice(-max);
      published = received.length > 0 ? [...received] : emptyList;
      changes.call();
    }, 0);
  }

  function clear(): void {
    if (received.length === 0) return;

    received = [];
    publishSoon();
  }

  function paramsWithSince(): Params {
    const params = getParams();
    // Only a channel with `since` is told about gaps.
    return { ...params, since: params.since ?? "" };
  }

  // A channel of its own, so that the list receives the messages that `since` asks for whenever it starts.
  const lease = new ChannelLease(client, parent.channel.topic, paramsWithSince, clear);
  const { channel } = lease;

  channel.on(event, (payload) => {
    received.push(payload);
    publishSoon();
  });

  channel.onHistory(({ recovered }) => {
    if (!recovered && received.length > 0) lease.restart();
  });

  return createBinding({
    initial: emptyList,
    get: () => published,
    // The channel joins first, so that the join has its params unchanged.
    watch: (changed) => stopAll(changes.add(changed), parent.hold(), lease.hold()),
  });
}
