import { afterEach } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { connect } from "../../../src/client.js";
import { channel, error, presence, socket } from "../../../src/index.js";
import { useEndpoints } from "../channels/endpoints.js";
import { deferred } from "../wait.js";

function createApp() {
  const people = presence();
  /** Topic and password of each join. */
  const joins: string[] = [];
  const testEnded = deferred();

  const room = channel<{ said: { text: string }; history: { recovered: boolean } }>()
    .history("said")
    .join(z.object({ password: z.string(), name: z.string().default("Ada") }), (ch, { password, name }) => {
      joins.push(`${ch.topic} ${password}`);
      if (password !== "right") return error({ reason: "wrong password" });

      ch.afterJoin(() => {
        people.track(ch, name, {});
        people.pushState(ch);
      });
      return { name };
    })
    .on("say", z.object({ text: z.string() }), (ch, payload) => ch.broadcast("said", payload))
    .on("hang", () => testEnded.promise);

  return {
    people,
    joins,
    endHandlers: testEnded.resolve,
    app: socket({ id: () => "user" }).channel("room:*", room),
  };
}

/** Starts a server whose rooms need the password `right`, with one client. Call it within `describe`. */
export function useLockedRooms() {
  const start = useEndpoints();
  const ends: (() => void)[] = [];
  afterEach(() => {
    for (const end of ends.splice(0)) end();
  });

  return async () => {
    const { app, people, joins, endHandlers } = createApp();
    const { endpoint, port } = await start({ sockets: { "/socket": app }, presence: people });

    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    // An endpoint that stops would wait for a handler that hangs.
    ends.push(client.disconnect, endHandlers);

    const say = (text: string, topic = "room:a") => endpoint.broadcast(topic, "said", { text });
    return { endpoint, client, joins, say };
  };
}
