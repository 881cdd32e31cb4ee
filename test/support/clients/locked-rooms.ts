import { afterEach } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { connect } from "../../../src/client.js";
import { channel, error, presence, socket } from "../../../src/index.js";
import { useEndpoints } from "../channels/endpoints.js";

function createApp() {
  const people = presence();
  /** Topic and password of each join. */
  const joins: string[] = [];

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
    .on("hang", () => new Promise<void>(() => {}));

  return { people, joins, app: socket({ id: () => "user" }).channel("room:*", room) };
}

/** Starts a server whose rooms need the password `right`, with one client. Call it within `describe`. */
export function useLockedRooms() {
  const start = useEndpoints();
  const disconnects: (() => void)[] = [];
  afterEach(() => {
    for (const disconnect of disconnects.splice(0)) disconnect();
  });

  return async () => {
    const { app, people, joins } = createApp();
    const { endpoint, port } = await start({ sockets: { "/socket": app }, presence: people });

    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    disconnects.push(client.disconnect);

    const say = (text: string, topic = "room:a") => endpoint.broadcast(topic, "said", { text });
    return { endpoint, client, joins, say };
  };
}
