// server.ts
import { channel, createEndpoint, socket } from "simurgh";

const orders = channel<{ shipped: { id: number } }>()
  .history("shipped")
  .join();

const app = socket().channel("orders:*", orders);
export type App = typeof app;

const api = { keys: [process.env.API_KEY ?? ""] };
await createEndpoint({ sockets: { "/socket": app }, api }).listen(4000);
