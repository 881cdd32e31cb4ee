// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";

const orders = channel<{ created: { id: number } }, { user: string }>()
  .history("created")
  .join((ch) => {
    // Replaces the auth endpoint: each user can join one topic.
    if (ch.topic !== `orders:${ch.assigns.user}`) return error({ reason: "unauthorized" });
  });

// A real app would get the user from a token.
const users = socket({ connect: ({ params }) => ({ user: String(params.user) }) });
const app = users.channel("orders:*", orders);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });
