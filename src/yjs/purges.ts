/**
 * Deleted content stays in a document's updates until the next compaction, and each join downloads it. So a deletion sets a timer that
 * compacts the document. A compaction sends the whole document to all clients, so the timer waits while that writer is still at work.
 *
 * The writer's node keeps postponing the timer. A leave would not do, because a node that crashes reports none.
 */

import type { AttachedChannel, ChannelAttachment } from "../channels/attachment.js";
import type { AnyChannel } from "../channels/channel-definition.js";
import { HandlerContext } from "../channels/handler-context.js";
import type { ActionCaller, ActionTypes, Room } from "../rooms/room-types.js";
import type { Cancel } from "../shared/clock.js";
import { systemClock } from "../system/clock.js";
import { compact, type DocumentState, hasDeletedContent, type StoredChannel } from "./document-state.js";

const PURGE_AFTER_MS = 45_000;
const POSTPONE_EVERY_MS = 20_000;

/** A tab that is left open must not keep deleted content for days. */
const WRITER_IDLE_MS = 600_000;

const names = { timer: "doc_purge", action: "doc_postpone_purge" } as const;

type Caller = ActionCaller<{ [names.action]: ActionTypes<undefined> }>;

export function withPurges(channel: StoredChannel): StoredChannel {
  const purging: AnyChannel = channel
    .timer(names.timer, ({ state }) => {
      delete state.purgeAtMs;
      if (hasDeletedContent(state)) compact(state);
    })
    .internalAction(names.action, setTimer);

  return purging as StoredChannel; // Only this module calls the action.
}

/** Keeps an earlier time, so that edits of the server cannot postpone a purge. */
export function schedulePurge(room: Room<DocumentState, object>): void {
  const { purgeAtMs = 0 } = room.state;
  if (purgeAtMs < room.now) setTimer(room);
}

function setTimer(room: Room<DocumentState, object>): void {
  room.state.purgeAtMs = room.now + PURGE_AFTER_MS;
  room.after(PURGE_AFTER_MS, names.timer);
}

/** Call it for each edit of a client. */
export function noteEdit(ch: object, hasDeleted: boolean): void {
  const channel = HandlerContext.channelOf(ch);
  if (!channel.alive) return;

  const postponer = channel.attachment(Postponer) ?? channel.attach(new Postponer());
  postponer.noteEdit(channel, hasDeleted);
}

/** Postpones the purge from a client's first deletion, until it leaves or stops editing. */
class Postponer implements ChannelAttachment {
  #cancel: Cancel | undefined = undefined;
  #editedAtMs = 0;

  noteEdit(channel: AttachedChannel, hasDeleted: boolean): void {
    this.#editedAtMs = systemClock.monotonic();
    if (hasDeleted) this.#cancel ??= systemClock.every(POSTPONE_EVERY_MS, () => this.#postpone(channel));
  }

  onEnd(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #postpone(channel: AttachedChannel): void {
    if (systemClock.monotonic() - this.#editedAtMs > WRITER_IDLE_MS) {
      this.onEnd();
      return;
    }

    // The channel has state. If the action fails, the purge comes earlier, which costs only traffic.
    channel.post(() => void (channel.context as object as Caller).call(names.action));
  }
}
