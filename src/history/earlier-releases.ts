/**
 * The ids that 0.2.0 has stored with broadcasts. They have the name and the push id as the client chose them. After an upgrade, a client
 * can retry such a push, and the history must still deduplicate it.
 */

import type { ClientIdentity } from "../channels/client-identity.js";
import type { MessageOrigin } from "./message-ids.js";
import type { HistoryStore } from "./store.js";

/** Shorter ids of pushes are likely counters, which many clients have in common. */
const DISTINCT_ID_LENGTH_MIN = 16;

/** The id of 0.2.0 for a broadcast, if the store has a message with this id. Otherwise undefined. */
export function storedEarlierId(
  topic: string,
  origin: MessageOrigin,
  store: HistoryStore | undefined,
): string | undefined {
  const id = earlierId(origin);
  return store?.has?.(topic, id) ? id : undefined;
}

/** Whether an id of 0.2.0 says that this client has sent the message with `broadcastFrom`. */
export function hasEarlierSender(id: string, client: ClientIdentity | undefined): boolean {
  return client?.name !== undefined && id.startsWith(`${client.name},`);
}

/** A push id that other clients are likely to choose too is replaced all the same, because a lost message is worse than a duplicate. */
function earlierId({ cause, pushId, number, client, excludesSender }: MessageOrigin): string {
  const { name } = client;
  const sender = excludesSender && name !== undefined ? `${name},` : "";

  const isDistinct =
    pushId !== undefined &&
    (pushId.length >= DISTINCT_ID_LENGTH_MIN || (name !== undefined && pushId.startsWith(name)));
  return `${sender}${isDistinct ? pushId : cause}/${number}`;
}
