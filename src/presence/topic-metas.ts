import { presenceMeta } from "../channels/protocol/presence.js";
import type { JsonObject } from "../shared/json.js";
import type { TopicDiff } from "./state/topic-index.js";

type Metas = ReadonlyMap<string, readonly JsonObject[]>;

/** The metas of each topic by key, for `handleMetas`. Follows the diffs, because the tracker may be ahead of them. */
export class TopicMetas {
  readonly #topics = new Map<string, Map<string, readonly JsonObject[]>>();

  apply(topic: string, { joins, leaves }: TopicDiff): Metas {
    const keys = this.#topics.get(topic) ?? new Map<string, readonly JsonObject[]>();

    for (const entry of joins) {
      const earlier = keys.get(entry.key) ?? [];
      keys.set(entry.key, [...earlier, presenceMeta(entry)]);
    }

    for (const { key, ref } of leaves) {
      const remaining = (keys.get(key) ?? []).filter((meta) => meta.phx_ref !== ref);
      if (remaining.length > 0) keys.set(key, remaining);
      else keys.delete(key);
    }

    if (keys.size > 0) this.#topics.set(topic, keys);
    else this.#topics.delete(topic);
    return keys;
  }
}
