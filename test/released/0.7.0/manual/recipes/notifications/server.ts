// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { phoenixToken, phoenixTokenVerifier } from "simurgh";
import { z } from "zod";

type Item = { id: string; text: string; isRead: boolean };

const notification = z.object({ id: z.string(), text: z.string().max(500) });

const inbox = channel<object, { user: string }>()
  .state(() => ({ items: [] as Item[] }))
  .join((ch) => {
    const isOwn = ch.topic === `inbox:${ch.assigns.user}`;
    if (!isOwn) return error({ reason: "unauthorized" });
  })
  // Clients cannot push an internal action.
  .internalAction("notify", notification, (room, { id, text }) => {
    const { items } = room.state;
    if (items.some((item) => item.id === id)) return;

    room.state.items = [{ id, text, isRead: false }, ...items].slice(0, 100);
  })
  .action("read", z.object({ id: z.string() }), (room, { id }) => {
    const item = room.state.items.find((item) => item.id === id);
    if (item) item.isRead = true;
  })
  .view(({ items }) => {
    const unread = items.filter((item) => !item.isRead).length;
    return { items, unread };
  });

const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });

const app = socket({
  auth: { verifier: phoenixTokenVerifier({ tokens }) },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
}).channel("inbox:*", inbox);
export type App = typeof app;

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  api: { keys: [process.env.API_KEY ?? ""] },
});
await endpoint.listen(4000);
