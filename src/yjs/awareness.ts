/** The awareness of Yjs, such as carets, as a presence. */

import { createHash } from "node:crypto";
import { presence } from "../presence/presence.js";
import type { Presence, PresenceChannel, Presences } from "../presence/presence-types.js";
import { copyMeta } from "../presence/state/meta.js";
import { isRecord } from "../shared/json.js";
import { error, type HandlerResult } from "../shared/result.js";
import type { AwarenessMeta } from "./protocol.js";

/** Enough for a selection of a thousand shapes. Two states fit into a message between nodes. */
const META_BYTES_MAX = 32_000;

/** The providers of a page share a channel if they have the same topic. */
const PROVIDERS_MAX = 10;

/** One presence serves all documents, so applications cannot change its limits. */
export const awareness: Presence<AwarenessMeta, Presences<AwarenessMeta>> = presence<AwarenessMeta>({
  name: "yjs",
  metaBytesMax: META_BYTES_MAX,
  presencesPerChannelMax: PROVIDERS_MAX,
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

  // Presence would log these limits with advice about its options. The client warns instead.
  const meta = { client, clock, state };
  const isTooLarge = copyMeta(meta, META_BYTES_MAX) === "meta_too_large";

  // No caret is better than one that stays where the user no longer is.
  if (state === null || isTooLarge) {
    keys.delete(key);
    awareness.untrack(ch, key);
    return isTooLarge ? error({ reason: `awareness state above ${META_BYTES_MAX} bytes` }) : undefined;
  }
  if (!keys.has(key) && keys.size >= PROVIDERS_MAX) return error({ reason: "too many providers" });

  const result = keys.has(key) ? awareness.update(ch, key, meta) : awareness.track(ch, key, meta);
  if (!result.ok) return error({ reason: result.reason });

  keys.add(key);
}
