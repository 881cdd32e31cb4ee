// server.ts
import { channel, createEndpoint, socket } from "simurgh";
import { postgres } from "simurgh/postgres";

const orders = channel<{ shipped: { id: number } }>()
  .history("shipped")
  .join();

const app = socket().channel("orders:*", orders);
export type App = typeof app;

const outbox = postgres({ url: process.env.DATABASE_URL ?? "" });
await createEndpoint({ sockets: { "/socket": app }, outbox }).listen(4000);
