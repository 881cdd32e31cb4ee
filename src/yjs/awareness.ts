/** The awareness of Yjs, such as carets, as a presence. */

import { createHash } from "node:crypto";
import { presence } from "../presence/presence.js";
import type { Presence, PresenceChannel, Presences } from "../presence/presence-types.js";
import { isRecord } from "../shared/json.js";
import { error, type HandlerResult } from "../shared/result.js";
import type { AwarenessMeta } from "./protocol.js";

/** One presence serves all documents. The providers of a page share a channel if they have the same topic. */
export const awareness: Presence<AwarenessMeta, Presences<AwarenessMeta>> = presence<AwarenessMeta>({
  name: "yjs",
  presencesPerChannelMax: 10,
});

const trackedKeys = new WeakMap<PresenceChannel, Set<string>>();

/**
 * Sets the awareness state of one provider, or removes it if `state` is null. The key is a hash of the provider's secret. So the key is the
 * same after a reconnect, and nobody else can use it.
 */
export function setAwareness(ch: PresenceChannel, payload: unknown): HandlerResult {
  const { secret, client, clock, state } = Object(payload);
  const isState = state === null || isRecord(state);
  if (typeof secret !== "string" || !Number.isInteger(client) || !Number.isInteger(clock) || !isState)
    return error({ reason: "invalid payload" });

  const key = createHash("sha256").update(secret).digest("base64url").slice(0, 16);
  const keys = trackedKeys.get(ch) ?? new Set();
  trackedKeys.set(ch, keys);

  if (state === null) {
    keys.delete(key);
    return awareness.untrack(ch, key);
  }

  const meta = { client, clock, state };
  const result = keys.has(key) ? awareness.update(ch, key, meta) : awareness.track(ch, key, meta);
  if (!result.ok) return error({ reason: result.reason });

  keys.add(key);
}
