/** The application whose data is in `test/released`. A release writes the data with it, and today's code reads the data with it. */

import { z } from "zod";
import * as main from "../../../src/index.js";
import * as nats from "../../../src/nats.js";
import * as postgres from "../../../src/postgres.js";
import * as redis from "../../../src/redis.js";
import { nextJson, openWire, sendJson } from "../clients/wire-client.js";
import type { Release } from "./releases.js";

export const thisRelease: Release = { ...main, ...nats, ...postgres, ...redis };

/** The time of the node that writes. On the day of any test, its short timers are due. */
export const writtenAtMs = Date.UTC(2020, 0, 1);

/** Nothing that waits this long is due on the day of a test. */
export const centuryMs = 100 * 365 * 86_400_000;

/** Stores escape such a name in their keys. */
export const busyTopic = "notes:Zoë's 1.0";

export const storedOptions = {
  // Without a secret, a node on another machine would take the stored lease for that of another cluster.
  secretKeyBase: "a secret only for the stored data",
  history: { ttlMs: centuryMs },
  // The servers of the tests do not write to the disk.
  rooms: { acceptDataLoss: true },
};

/** Replaces the clock of a store's server. Without `now`, rooms follow the clock of the node. */
export function withTime(store: main.Store, now: main.RoomStore["now"]): main.Store {
  // The methods stay bound to the real store, which may need its own `now`.
  function get(rooms: main.RoomStore, name: string | symbol): unknown {
    if (name === "now") return now;

    const value: unknown = Reflect.get(rooms, name);
    return typeof value === "function" ? value.bind(rooms) : value;
  }

  return { ...store, rooms: async (host) => new Proxy(await store.rooms(host), { get }) };
}

const text = z.object({ text: z.string() });

/** `beforeWork`: the task waits for it. */
export function storedApp(
  { channel, createEndpoint, error, socket }: Release,
  options: Partial<main.EndpointOptions>,
  beforeWork = async (): Promise<void> => {},
) {
  const notes = channel<{ noted: { text: string }; waved: object }>()
    .history("noted")
    .state(() => ({ texts: [] as string[] }), { version: 2, migrate: () => ({ texts: ["migrated"] }) })
    .join(() => {})
    .action("write", text, (room, { text }) => ({ count: room.state.texts.push(text) }))
    .on("say", text, (ch, payload) => ch.broadcast("noted", payload))
    .on("wave", (ch) => ch.broadcast("waved", {}))
    .action("refuse", (room) => error({ count: room.state.texts.length }))
    .action("announce", text, (room, { text }) => room.broadcast("noted", { text }))
    .action("schedule", z.object({ delayMs: z.number(), key: z.string() }), (room, { delayMs, key }) =>
      room.after(delayMs, "ring", key),
    )
    .action("begin", (room) => room.start("work", "job"))
    .action("end", (room) => room.end())
    .timer("ring", (room, key) => void room.state.texts.push(`timer ${key}`))
    .task("work", async ({ key, attempt, update }) => {
      await beforeWork();
      await update((room) => void room.state.texts.push(`attempt ${attempt} of ${key}`));
    });

  const chat = channel<{ said: object }>()
    .history("said")
    .join(() => {})
    .on("say", text, (ch, payload) => ch.broadcast("said", payload))
    .on("tell", text, (ch, payload) => ch.broadcastFrom("said", payload));

  const users = socket({ id: () => "user:ann" });

  return createEndpoint({
    sockets: { "/socket": users.channel("notes:*", notes).channel("chat:*", chat) },
    ...storedOptions,
    ...options,
  });
}

type Frame = [joinRef: string | null, ref: string | null, topic: string, event: string, payload: unknown];

/** Joins as a client that chooses the ids of its pushes, so that another process can repeat them. */
export async function joinAsAnn(port: number, topic: string, since = "") {
  const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
  const events: [event: string, payload: unknown][] = [];

  async function request(ref: string, event: string, payload: object): Promise<unknown> {
    await sendJson(wire, ["1", ref, topic, event, payload]);

    for (;;) {
      const [, frameRef, , frameEvent, framePayload] = (await nextJson(wire)) as Frame;
      if (frameEvent === "phx_reply" && frameRef === ref) return framePayload;
      events.push([frameEvent, framePayload]);
    }
  }

  await request("1", "phx_join", { since: `${since},the-client-of-ann` });
  return {
    /** What has arrived before the last reply. */
    events,
    push: (id: string, event: string, payload: object) => request(`once:${id}`, event, payload),
    close: () => wire.close(),
  };
}
