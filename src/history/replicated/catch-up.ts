import type { Entry, MessageLog } from "../log/message-log.js";
import type { Position } from "../position.js";
import type { Log } from "./frames.js";
import { endOf } from "./segment.js";

/** A frame ends after the entry that reaches this size, so that other frames do not wait long. */
const frameBytes = 65_536;

/** What an entry needs in a frame beside its payload. */
const entryFrameBytes = 150;

/** The frames that bring a log up to date: what follows `at`, or else the whole log. There is at least one frame. */
export function catchUpFrames(
  epoch: string | undefined,
  log: MessageLog,
  at: Position | undefined,
  tail: Iterable<Entry> = [],
): Log[] {
  const isWhole = at === undefined || !log.canReplay(at);
  let after = isWhole ? log.base : at;
  let terms = isWhole ? log.terms : undefined;

  const frames: Log[] = [];
  let entries: Entry[] = [];
  let bytes = 0;
  for (const entry of [...log.after(after.offset), ...tail]) {
    entries.push(entry);
    bytes += entryFrameBytes + (entry.data?.length ?? 0);
    if (bytes < frameBytes) continue;

    frames.push({ kind: "log", epoch, after, entries, terms, hasMore: true });
    after = endOf({ after, entries });
    terms = undefined;
    entries = [];
    bytes = 0;
  }

  frames.push({ kind: "log", epoch, after, entries, terms, isCatchUp: true, isConfirmed: true });
  return frames;
}

/** Joins the frames of a long log. A node uses all of it or nothing, or it could lead with a part of a log. */
export class LogAssembler {
  #frames: Log[] = [];

  /** Returns the log when `frame` is its last one. */
  add(frame: Log): Log | undefined {
    if (frame.hasMore) {
      this.#frames.push(frame);
      return undefined;
    }

    const [first] = this.#frames;
    if (first === undefined) return frame;

    const entries = [...this.#frames, frame].flatMap((one) => one.entries);
    this.#frames = [];
    return { ...frame, after: first.after, terms: first.terms, entries };
  }
}
