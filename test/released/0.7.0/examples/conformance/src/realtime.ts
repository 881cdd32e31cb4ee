import { randomUUID } from "node:crypto";
import { channel, error, type JsonObject, type Payload, presence } from "simurgh";
import * as z from "zod";
import { crashLikePhoenix } from "./room.js";

/** The payload of `broadcast` in the client of Supabase. */
interface RealtimeBroadcast {
  readonly type: "broadcast";
  readonly event: string;
  readonly payload?: Payload;
}

/** `self`: the client receives its own broadcasts. `ack`: broadcasts get a reply. */
const config = z.object({
  broadcast: z.object({ self: z.boolean().default(false), ack: z.boolean().default(false) }).prefault({}),
  presence: z.object({ key: z.string().default("") }).prefault({}),
});

/** The presences in the topics `realtime:*`. */
export const people = presence<JsonObject>();

/** A channel for `@supabase/realtime-js` with its defaults: broadcasts and presence on topics `realtime:*`. */
export const realtime = channel<
  { broadcast: RealtimeBroadcast },
  { broadcast?: z.infer<typeof config>["broadcast"]; key?: string }
>()
  .join(z.object({ config: config.prefault({}) }), (ch, { config: { broadcast, presence } }) => {
    Object.assign(ch.assigns, { broadcast, key: presence.key || randomUUID() });
    ch.afterJoin(() => people.pushState(ch));
  })
  .on("broadcast", z.custom<RealtimeBroadcast>(), (ch, payload) => {
    const { self, ack } = ch.assigns.broadcast ?? {};
    if (self) ch.broadcast("broadcast", payload);
    else ch.broadcastFrom("broadcast", payload);
    return ack ? {} : undefined;
  })
  // The client renews its token with this event. A server with tokens checks it here.
  .on("access_token", () => {})
  .on(
    "presence",
    z.object({ event: z.string(), payload: z.custom<JsonObject>().default({}) }),
    (ch, { event, payload }) => {
      const { key = "" } = ch.assigns;
      if (event === "untrack") people.untrack(ch, key);
      else if (!people.update(ch, key, payload).ok && !people.track(ch, key, payload).ok)
        return error({ reason: "the presence was refused" });
      return {};
    },
  )
  .onOther(crashLikePhoenix);
