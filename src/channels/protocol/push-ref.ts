/** Reads the refs that `refOf` writes. */

import type { Ref } from "./message.js";
import { LATE, ONCE, queueAndNumberOf, type RefNote } from "./room.js";

/** Maximum characters of a ref with an id, without its note, because nodes store and exchange the ids. Longer refs are ordinary refs. */
const REF_LENGTH_MAX = 100;

const NOTE = /^#(\d{1,15})(?:,(\d{1,15}),(\d{1,15})(?:,(\d{1,15}),([a-z0-9.-]{1,100}))?)?:/;

function withoutNote(ref: string): string {
  return ref.startsWith("#") ? ref.replace(NOTE, "") : ref;
}

/** The id of a push that its client retries until it is answered; undefined for other pushes. */
export function pushIdOf(given: Ref): string | undefined {
  if (typeof given !== "string") return undefined;

  const ref = withoutNote(given);
  if (ref.length > REF_LENGTH_MAX) return undefined;
  if (ref.startsWith(ONCE)) return ref.slice(ONCE.length);
  return ref.startsWith(LATE) ? ref.slice(LATE.length) : undefined;
}

export function isLateRef(ref: Ref | undefined): boolean {
  return typeof ref === "string" && withoutNote(ref).startsWith(LATE);
}

export function noteOf(ref: Ref): RefNote | undefined {
  const match = typeof ref === "string" && ref.startsWith("#") ? NOTE.exec(ref) : null;
  if (match === null) return undefined;

  const [, pageVersion, after, from, revision, epoch] = match;
  const own = after === undefined ? undefined : queueAndNumberOf(pushIdOf(ref) ?? "");
  const sentAt = epoch === undefined ? undefined : { epoch, revision: Number(revision) };
  return {
    pageVersion: Number(pageVersion),
    place: own && { ...own, after: Number(after), from: Number(from), sentAt },
  };
}
