/** A command has no link to the nodes. It leaves a note in the store, which is due at once, and one node acts on it. */

import { stackOf } from "../../shared/errors.js";
import { announceCommit } from "../cluster/wire.js";
import type { RoomHost } from "../room-host.js";
import { readOwn, writeOwn } from "../storage/own-records.js";
import { ADMIN_REQUEST_PREFIX } from "../storage/system-keys.js";
import type { DueRoom } from "../store.js";
import type { AdminHost, Nodes } from "./admin-host.js";

/** If the node that has taken a note does not remove it within this time, another one takes it. */
const TAKEN_MS = 15_000;

/** Of one node at a time. */
const NOTES_MAX = 100;

interface Note {
  readonly request: keyof Nodes;
  readonly room: string;
  readonly takenUntilMs: number;
}

/** Resolves with the name of the note, which has a record until a node has acted on it. */
export async function leaveNote(
  { store, ids }: Pick<AdminHost, "store" | "ids">,
  request: keyof Nodes,
  room: string,
  nowMs: number,
): Promise<string> {
  const name = ADMIN_REQUEST_PREFIX + ids.next();
  await writeOwn<Note>(
    store,
    name,
    undefined,
    { value: { request, room, takenUntilMs: 0 }, dueAtMs: nowMs },
    ids,
  );
  return name;
}

/** How a node reaches itself and the other nodes. */
export function nodesOf({ pubsub }: RoomHost): Nodes {
  return {
    tellOfCommit: async (room) => announceCommit(pubsub, room),
    eraseHistory: async (topic) => pubsub.history?.erase(topic),
  };
}

/** The notes that one node acts on. */
export class Notes {
  readonly #host: RoomHost;
  readonly #underWay = new Set<string>();

  constructor(host: RoomHost) {
    this.#host = host;
  }

  actOn(due: readonly DueRoom[]): void {
    const { logger } = this.#host.context;

    for (const { room: name } of due) {
      if (
        !name.startsWith(ADMIN_REQUEST_PREFIX) ||
        this.#underWay.has(name) ||
        this.#underWay.size >= NOTES_MAX
      )
        continue;

      this.#underWay.add(name);
      void this.#take(name)
        .catch((cause: unknown) => logger.error("request of simurgh rooms failed", { error: stackOf(cause) }))
        .finally(() => this.#underWay.delete(name));
    }
  }

  async #take(name: string): Promise<void> {
    const { clusterLease, context, peers, store } = this.#host;
    const note = await readOwn<Note>(store, name);
    const nowMs = Math.floor(context.clock.now());
    if (note === undefined || note.value.takenUntilMs > nowMs) return;
    if (!peers.haveCommonStore || clusterLease.isGuestIn(note.value.room)) return;

    const value = { ...note.value, takenUntilMs: nowMs + TAKEN_MS };
    const taken = await writeOwn(store, name, note, { value, dueAtMs: value.takenUntilMs }, context.ids);
    if (taken === undefined) return;

    await nodesOf(this.#host)[value.request](value.room);
    await store.remove(name, taken.tag);
  }
}
