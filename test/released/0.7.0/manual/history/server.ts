// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

type Events = { said: { id: string; body: string }; typing: { name: string } };

const message = z.object({ body: z.string() });

const chat = channel<Events>()
  .history("said") // "typing" isn't stored.
  .join()
  .on("say", message, (ch, { body }) => {
    ch.broadcast("said", { id: crypto.randomUUID(), body });
  });

const app = socket().channel("chat:*", chat);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);

declare function readMessages(topic: string): Promise<{ id: string; body: string }[]>; declare const database: { query(sql: string, values: string[]): Promise<void> };{
async function loadChat(topic: string) {
  const { position } = await endpoint.history(topic, "");
  const messages = await readMessages(topic);

  return { messages, since: position };
}
}

chat
.on("post", message, async (ch, { body }) => {
  const id = ch.pushKey ?? crypto.randomUUID(); // Plain phoenix.js sends no ids.
  const insert = "insert into posts values ($1, $2) on conflict do nothing";
  await database.query(insert, [id, body]);

  ch.broadcast("said", { id, body });
})
;

declare function findMembership(topic: string, user: string): Promise<{ position: string } | undefined>;{
const team = channel<Events, { user: string }>()
  .history("said")
  .join(async (ch) => {
    const membership = await findMembership(ch.topic, ch.assigns.user);
    if (!membership) return error({ reason: "unauthorized" });

    ch.limitHistory(membership.position);
  });
}