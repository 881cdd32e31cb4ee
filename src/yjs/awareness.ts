/** The awareness of Yjs, such as carets, as a presence that clients set. */

import { createHash } from "node:crypto";
import { HandlerContext } from "../channels/handler-context.js";
import type { ClientPresence, Publication } from "../channels/presence-definition.js";
import { PresenceDefinition } from "../presence/presence.js";
import { clientSettings } from "../presence/settings.js";
import { isRecord } from "../shared/json.js";
import { error, type Reply } from "../shared/result.js";
import { events } from "./protocol.js";

/** Enough for a selection of a thousand shapes. Two states fit into a message between nodes. */
const META_BYTES_MAX = 32_000;

/** The providers of a page share a channel if they have the same topic. */
const PROVIDERS_MAX = 10;

export const awareness: ClientPresence = {
  // One presence serves all documents, so applications cannot change its limits.
  presence: new PresenceDefinition(
    clientSettings({ name: "yjs", metaBytesMax: META_BYTES_MAX, presencesPerChannelMax: PROVIDERS_MAX }),
  ),
  event: events.awareness,
  read: readAwareness,
  reasons: {
    meta_too_large: `awareness state above ${META_BYTES_MAX} bytes`,
    too_many_presences: "too many providers",
  },
  // If the application intercepts `presence_diff`, providers must stay with Phoenix's events. The compact ones would bypass it.
  isListedUnasked: true,
  clockOf: ({ clock }) => Number(clock),
};

/**
 * Reads the awareness state of one provider. The key is a hash of the provider's secret. So the key is the same after a reconnect, and
 * nobody else can use it.
 */
function readAwareness(ch: object, payload: unknown): Publication | Reply {
  const { session, topic } = HandlerContext.channelOf(ch);
  const refusal = session.pushRefusal(topic, events.awareness);
  if (refusal !== undefined) return refusal;

  const { secret, client, clock, state } = Object(payload);
  const isState = state === null || isRecord(state);
  if (typeof secret !== "string" || !Number.isInteger(client) || !Number.isInteger(clock) || !isState)
    return error({ reason: "invalid payload" });

  const key = createHash("sha256").update(secret).digest("base64url").slice(0, 16);
  return { key, meta: state === null ? null : { client, clock, state } };
}
