/** A command has no link to the nodes. It posts an admin request to the store, where it is due at once, and one node acts on it. */

import { stackOf } from "../../shared/errors.js";
import { publishBareNotice } from "../cluster/wire.js";
import type { RoomHost } from "../room-host.js";
import { ADMIN_REQUEST_PREFIX } from "../storage/system-keys.js";
import { readSystemRecord, writeSystemRecord } from "../storage/system-records.js";
import type { DueRoom } from "../store.js";
import type { AdminHost, Nodes } from "./admin-host.js";

/** How long a request is reserved for the node that has taken it. If it is still there afterwards, another node takes it. */
const TAKEN_MS = 15_000;

/** Maximum requests that one node works on at a time. */
const REQUESTS_MAX = 100;

interface AdminRequest {
  readonly request: keyof Nodes;
  readonly room: string;
  readonly takenUntilMs: number;
}

/** Resolves with the key of the request, which has a record until a node has acted on it. */
export async function postAdminRequest(
  { store, ids }: Pick<AdminHost, "store" | "ids">,
  request: keyof Nodes,
  room: string,
  nowMs: number,
): Promise<string> {
  const name = ADMIN_REQUEST_PREFIX + ids.next();
  await writeSystemRecord<AdminRequest>(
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
    tellOfCommit: async (room) => publishBareNotice(pubsub, room),
    eraseHistory: async (topic) => pubsub.history?.erase(topic),
  };
}

/** The admin requests that one node acts on. */
export class AdminRequests {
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
        this.#underWay.size >= REQUESTS_MAX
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
    const stored = await readSystemRecord<AdminRequest>(store, name);
    const nowMs = Math.floor(context.clock.now());
    if (stored === undefined || stored.value.takenUntilMs > nowMs) return;
    if (!peers.haveCommonStore || clusterLease.isSecondaryFor(stored.value.room)) return;

    const value = { ...stored.value, takenUntilMs: nowMs + TAKEN_MS };
    const taken = await writeSystemRecord(
      store,
      name,
      stored,
      { value, dueAtMs: value.takenUntilMs },
      context.ids,
    );
    if (taken === undefined) return;

    await nodesOf(this.#host)[value.request](value.room);
    await store.remove(name, taken.tag);
  }
}
