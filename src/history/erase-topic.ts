import { SimurghError } from "../shared/errors.js";
import type { HistoryStore } from "./store.js";

/** Rejects with `store_unusable` if the history cannot erase. */
export async function eraseTopic(history: HistoryStore, topic: string): Promise<void> {
  if (history.erase === undefined)
    throw new SimurghError("store_unusable", "the history has no erase method; add one to your HistoryStore");

  await history.erase(topic);
}
