// server.ts
import { channel, createEndpoint, socket } from "simurgh";

const orders = channel<{ shipped: { id: number } }>()
  .history("shipped")
  .join(() => {});
const app = socket().channel("orders:*", orders);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, strictTopics: true });
await endpoint.listen({ port: 4000 });
