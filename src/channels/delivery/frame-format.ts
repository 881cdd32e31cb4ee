import { type HistoryEvents, OWN_HISTORY_EVENTS, PLAIN_HISTORY_EVENTS } from "../protocol/internal-events.js";
import type { Vsn } from "../protocol/vsn.js";
import { receivesUserBytes } from "./binary-message.js";

/** How a client receives broadcasts. Clients with the same format share the frames of a broadcast. */
export interface FrameFormat {
  /** The place of the format in caches of frames, from 0. */
  readonly index: number;
  readonly vsn: Vsn;
  /** Whether the client receives the binary broadcasts of Supabase's clients. */
  readonly hasUserBytes: boolean;
  /** Whether broadcasts of the history have their position as the ref. */
  readonly hasPositions: boolean;
  readonly historyEvents: HistoryEvents;
}

/** All formats that clients have used. There are seven at most. */
const formats: FrameFormat[] = [];

/** The one object for a format. */
function intern(wanted: Omit<FrameFormat, "index">): FrameFormat {
  const { vsn, hasUserBytes, hasPositions, historyEvents } = wanted;
  const known = formats.find(
    (format) =>
      format.vsn === vsn &&
      format.hasUserBytes === hasUserBytes &&
      format.hasPositions === hasPositions &&
      format.historyEvents === historyEvents,
  );
  if (known !== undefined) return known;

  const format = { index: formats.length, vsn, hasUserBytes, hasPositions, historyEvents };
  formats.push(format);
  return format;
}

const withoutPositions = { hasPositions: false, historyEvents: PLAIN_HISTORY_EVENTS };
const V1 = intern({ vsn: "1.0.0", hasUserBytes: false, ...withoutPositions });
const V2 = intern({ vsn: "2.0.0", hasUserBytes: false, ...withoutPositions });
const SUPABASE = intern({ vsn: "2.0.0", hasUserBytes: true, ...withoutPositions });

/** The format of a client that has joined with these params. */
export function formatOf(vsn: Vsn, params: unknown): FrameFormat {
  if (vsn === "1.0.0") return V1;
  return receivesUserBytes(params) ? SUPABASE : V2;
}

/** The format of the same client if it resumes from the history. Version 1 has no positions. */
export function withPositions(format: FrameFormat, hasClientName: boolean): FrameFormat {
  if (format.vsn === "1.0.0") return format;

  const historyEvents = hasClientName ? OWN_HISTORY_EVENTS : PLAIN_HISTORY_EVENTS;
  return intern({ ...format, hasPositions: true, historyEvents });
}
