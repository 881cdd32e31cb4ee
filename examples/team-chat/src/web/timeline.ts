/** A tab's copy of a chat's messages. Replies and events may repeat and overtake each other. */
import { type Message, pageSize } from "../shared.js";

export type Timeline = {
  /** The copy has every change up to this version of the chat. */
  version: number;
  /** The copy has every message from this `seq` on. 0 means that there are no older ones. */
  fromSeq: number;
  /** Also holds changed messages from before `fromSeq`, in case their page is on its way. */
  byId: ReadonlyMap<string, Message>;
};

/** Starts a copy from the latest page, which was requested when the chat had `version`. */
export function startTimeline(version: number, page: Message[]): Timeline {
  return addOlder({ version, fromSeq: version + 1, byId: new Map() }, version + 1, page);
}

export function addOlder(timeline: Timeline, beforeSeq: number, page: Message[]): Timeline {
  // The copy has started over since the request, so this page would leave a hole.
  if (beforeSeq !== timeline.fromSeq) return timeline;

  const fromSeq = lastOfFull(page)?.seq ?? 0;
  return { ...merge(timeline, page), fromSeq };
}

/** Adds a page of changes, which was requested when the chat had `version`. */
export function addChanges(timeline: Timeline, version: number, page: Message[]): Timeline {
  // After the last page, the copy has `version` even if someone deleted that row by hand.
  const reached = lastOfFull(page)?.version ?? Math.max(version, page.at(-1)?.version ?? 0);
  return { ...merge(timeline, page), version: Math.max(timeline.version, reached) };
}

/** Adds a live change. If an earlier one is missing, the version stays, and a catch-up follows. */
export function addLive(timeline: Timeline, message: Message): Timeline {
  const isNext = message.version === timeline.version + 1;
  return {
    ...merge(timeline, [message]),
    version: isNext ? message.version : timeline.version,
  };
}

export function messagesOf({ byId, fromSeq }: Timeline): Message[] {
  return [...byId.values()].filter(({ seq }) => seq >= fromSeq).sort((a, b) => a.seq - b.seq);
}

/** A page's last message, if the page is full, so that more may follow. */
function lastOfFull(page: Message[]): Message | undefined {
  return page[pageSize - 1];
}

function merge(timeline: Timeline, messages: Message[]): Timeline {
  const byId = new Map(timeline.byId);

  for (const message of messages) {
    const knownVersion = byId.get(message.id)?.version ?? 0;
    if (message.version > knownVersion) byId.set(message.id, message);
  }
  return { ...timeline, byId };
}
