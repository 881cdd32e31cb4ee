import { randomUUID } from "node:crypto";
import { channel, createEndpoint, error, type JsonObject, presence, socket, stop } from "simurgh";
import { jwt } from "simurgh/jwt";
import { postgres } from "simurgh/postgres";
import * as z from "zod";

type User = Readonly<Record<string, unknown>>; // the claims of a token

/** Replaces the policies of `realtime.messages`. It decides for private and for public channels. */
function may(user: User, topic: string, action: "read" | "write"): boolean {
  if (topic.startsWith("public:")) return true;
  return (
    user.role === "service_role" ||
    (user.role === "authenticated" && (action === "read" || user.sub !== "guest"))
  );
}

const verifier = jwt({ secret: process.env.SUPABASE_JWT_SECRET ?? "" });

interface Message {
  type: "broadcast";
  event: string;
  payload?: unknown;
  meta?: { id: string; at: number; replayed?: boolean };
}
interface State {
  apikey: string;
  user?: User;
  self?: boolean;
  ack?: boolean;
  key?: string;
  replayed?: Set<string | undefined>;
  timer?: NodeJS.Timeout;
}

const people = presence<JsonObject>();
const joinParams = z.object({
  access_token: z.string().optional(),
  config: z.object({
    broadcast: z.object({
      self: z.boolean().default(false),
      ack: z.boolean().default(false),
      replay: z.object({ since: z.number(), limit: z.number().max(25).default(25) }).optional(),
    }),
    presence: z.object({ key: z.string().default("") }),
    postgres_changes: z.array(z.unknown()).max(0, "use realtime.send() in a trigger instead").default([]),
  }),
});
const message = z.looseObject({ type: z.literal("broadcast"), event: z.string() });
const tracked = z.object({ event: z.string(), payload: z.record(z.string(), z.json()).default({}) });

type Events = { broadcast: Message; stored: Message; system: object };
const base = channel<Events, State>();
type Ch = Parameters<Parameters<typeof base.terminate>[0]>[0];
const PREFIX = "realtime:";
const topicOf = (ch: Ch) => ch.topic.slice(PREFIX.length);

/** Uses a token for a channel. Returns why the client may not be in it, if so. */
async function refusal(ch: Ch, token: string): Promise<string | undefined> {
  const checked = await verifier.verify(token);
  if (!checked.ok) return `InvalidJWTToken: ${checked.reason}`;
  const { claims, expiresAtS = Number.POSITIVE_INFINITY } = checked.token;
  if (!may(claims, topicOf(ch), "read"))
    return "Unauthorized: You do not have permissions to read from this Channel topic";
  ch.assigns.user = claims;
  clearTimeout(ch.assigns.timer);
  // At least once an hour, because timers have a limit.
  ch.assigns.timer = setTimeout(() => ch.send(token), Math.min(expiresAtS * 1_000 - Date.now(), 3_600_000));
}
async function renew(ch: Ch, token: string) {
  const reason = await refusal(ch, token);
  if (reason === undefined) return;
  ch.push("system", { extension: "system", status: "error", message: reason, channel: topicOf(ch) });
  return stop();
}

const realtime = base
  .history("stored") // messages of realtime.send()
  .join(joinParams, async (ch, { access_token, config: { broadcast, presence } }) => {
    const reason = await refusal(ch, access_token ?? ch.assigns.apikey);
    if (reason !== undefined) return error({ reason });
    Object.assign(ch.assigns, { ...broadcast, key: presence.key || randomUUID() });
    ch.afterJoin(async () => {
      people.pushState(ch);
      const { since, limit } = broadcast.replay ?? {};
      if (since === undefined) return;
      const { messages } = await endpoint.history(ch.topic, "-1000");
      const stored = messages.map(({ payload }) => payload as unknown as Message);
      const missed = stored
        .filter(({ meta }) => meta !== undefined && meta.at >= since)
        .slice(-(limit ?? 25));
      for (const one of missed)
        ch.push("broadcast", { ...one, meta: { id: "", at: 0, ...one.meta, replayed: true } });
      ch.assigns.replayed = new Set(missed.map(({ meta }) => meta?.id));
    });
  })
  .intercept("stored", (ch, one) => {
    if (!ch.assigns.replayed?.has(one.meta?.id)) ch.push("broadcast", one);
  })
  .on("broadcast", message, (ch, sent) => {
    const { self, ack, user = {} } = ch.assigns;
    if (!may(user, topicOf(ch), "write")) return error({ reason: "unauthorized" });
    if (self) ch.broadcast("broadcast", sent);
    else ch.broadcastFrom("broadcast", sent);
    return ack ? {} : undefined;
  })
  .on("presence", tracked, (ch, { event, payload }) => {
    const { key = "", user = {} } = ch.assigns;
    if (!may(user, topicOf(ch), "write")) return error({ reason: "unauthorized" });

    // As in Supabase, the client chooses its key. Only `sub` tells who it is.
    const meta = { ...payload, sub: typeof user.sub === "string" ? user.sub : null };
    if (event === "untrack") people.untrack(ch, key);
    else if (!people.update(ch, key, meta).ok) people.track(ch, key, meta);
    return {};
  })
  .on("access_token", z.object({ access_token: z.string() }), (ch, { access_token }) =>
    renew(ch, access_token),
  )
  .info((ch, token) => renew(ch, String(token)))
  .terminate((ch) => clearTimeout(ch.assigns.timer));

const app = socket({ connect: ({ params }): State => ({ apikey: params.apikey ?? "" }) }).channel(
  "realtime:*",
  realtime,
);

export const endpoint = createEndpoint({
  sockets: { "/realtime/v1": { socket: app, checkOrigin: false } }, // tokens decide, not origins
  presence: people,
  outbox: postgres({ url: process.env.DATABASE_URL ?? "" }),
  api: {
    path: "/realtime/v1/api", // httpSend() and POST /realtime/v1/api/broadcast
    authorize: async (bearer) => {
      const checked = await verifier.verify(bearer);
      if (!checked.ok) return undefined;

      // The project's keys are years old, and belong to no user.
      const { token } = checked;
      const isProjectKey = token.subject === undefined && token.tokenId === undefined;
      return {
        ...(isProjectKey ? { anonymous: true } : { token }),
        actions: ["broadcast"],
        topics: (topic) => topic.startsWith(PREFIX) && may(token.claims, topic.slice(PREFIX.length), "write"),
        events: ["broadcast"], // not `stored` or `system`, which clients take for messages of the server
      };
    },
  },
});
