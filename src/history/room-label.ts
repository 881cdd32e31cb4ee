/** The id of a channel's message can end with a label, which names the channel's room. Stores ignore the label when they deduplicate. */

/** In place of the room's instance, if the channel knows that its room has ended. */
export const ENDED_ROOM = "ended";

const SEPARATOR = "!of:";

/** A client can't choose the end of an id. */
const LABEL = /!of:([a-z0-9-]+)$/;

export function withRoom(id: string, room: string | undefined): string {
  return room === undefined ? id : id + SEPARATOR + room;
}

export function roomOf(id: string): string | undefined {
  return LABEL.exec(id)?.[1];
}

/** The part of an id that a retry repeats. */
export function withoutRoom(id: string): string {
  return id.replace(LABEL, "");
}
