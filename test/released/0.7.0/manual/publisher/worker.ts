// worker.ts
import { createPublisher } from "simurgh/publisher";
import type { App } from "./server.js";

const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

export async function onShipped(user: string, id: number) {
  await publisher.broadcast(`orders:${user}`, "shipped", { id });
}

{
async function onShipped(user: string, id: number) {
  const idempotencyKey = `shipped-${id}`;
  await publisher.broadcast(`orders:${user}`, "shipped", { id }, { idempotencyKey });
}
}