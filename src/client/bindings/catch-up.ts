/** A listener that `<Activity>` has hidden is behind its channel, if a visible component has kept that joined. */

import type { Handle } from "../handle.js";
import { caughtUp } from "../history.js";
import { stopAll } from "./binding.js";
import type { ChannelLease } from "./channel-lease.js";
import type { UntypedChannel } from "./untyped.js";

type Listen = (channel: UntypedChannel) => () => void;

interface Listener {
  readonly listen: Listen;
  stop: () => void;
}

/** Listeners that return together, from the same position, share a replay. So they get their events in order. */
const pendingReplays = new WeakMap<ChannelLease, Map<string, Replay>>();

/** Returns an effect that listens and holds the lease. When it runs again, the listener first gets the kept events that it has missed. */
export function resumingEffect(lease: ChannelLease | undefined, listen: Listen): () => () => void {
  if (lease === undefined) return () => () => {};
  let stopped: { readonly starts: number; readonly position: string | undefined } | undefined;

  return () => {
    const listener: Listener = { listen, stop: listen(lease.channel) };
    const release = lease.hold();

    const position = stopped?.starts === lease.starts ? stopped.position : undefined;
    const from = stopped && (position ?? lease.handle?.firstPosition);
    const replay = from === undefined || from === positionOf(lease) ? undefined : replayFrom(lease, from);
    replay?.add(listener);

    return () => {
      stopped = { starts: lease.starts, position: replay?.position ?? positionOf(lease) };
      listener.stop();
      replay?.delete(listener);
      release();
    };
  };
}

function positionOf(lease: ChannelLease, handle = lease.handle): string | undefined {
  return handle && (lease.topic?.positionOf(handle) ?? handle.position);
}

function replayFrom(lease: ChannelLease, position: string): Replay {
  const replays = pendingReplays.get(lease) ?? new Map<string, Replay>();
  const replay = replays.get(position) ?? new Replay(lease, position);
  pendingReplays.set(lease, replays.set(position, replay));

  queueMicrotask(() => {
    if (replays.delete(position)) replay.start();
  });
  return replay;
}

/** A channel of its own, on which listeners stay until it has come as far as that of their lease. */
class Replay {
  readonly #lease: ChannelLease;
  readonly #starts: number;
  readonly #channel: UntypedChannel;
  readonly #handle: Handle | undefined;
  readonly #listeners = new Set<Listener>();
  #stopWatching: (() => void) | undefined;
  #isOver = false;

  constructor(lease: ChannelLease, position: string) {
    this.#lease = lease;
    this.#starts = lease.starts;
    this.#channel = lease.client.channel(lease.channel.topic);
    this.#handle = this.#channel.handle?.();
    if (this.#handle) Object.assign(this.#handle, { lease, since: lease.handle?.since, position });
  }

  /** Undefined once the listeners are back on the channel of their lease. */
  get position(): string | undefined {
    return this.#isOver ? undefined : positionOf(this.#lease, this.#handle);
  }

  add(listener: Listener): void {
    move(listener, this.#channel);
    this.#listeners.add(listener);
  }

  delete(listener: Listener): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size === 0 && this.#stopWatching) this.#end();
  }

  start(): void {
    if (this.#listeners.size === 0) return;

    const { channel } = this.#lease;
    const review = (): void => this.#review();
    this.#stopWatching = stopAll(
      channel.onStatus(review),
      channel.on(caughtUp, review),
      this.#channel.on(caughtUp, review),
    );
    review();
  }

  #review(): void {
    if (this.#isOver) return;
    const lease = this.#lease;

    if (lease.starts !== this.#starts || this.position === positionOf(lease)) {
      this.#end();
    } else if (this.#channel.status === "closed" && lease.channel.status !== "closed") {
      // It shares the join, and continues at its position. A refusal is the `error` of the lease's channel, too.
      this.#channel.join(undefined, () => true).catch(() => {});
    }
  }

  #end(): void {
    this.#isOver = true;
    this.#stopWatching?.();
    for (const listener of this.#listeners) move(listener, this.#lease.channel);
    this.#listeners.clear();
    this.#channel.leave();
  }
}

function move(listener: Listener, channel: UntypedChannel): void {
  listener.stop();
  listener.stop = listener.listen(channel);
}
