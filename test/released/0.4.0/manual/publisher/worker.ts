// worker.ts
import { createPublisher } from "simurgh/publisher";
import type { App } from "./server.js";

const publisher = createPublisher<App>({
  url: "http://127.0.0.1:4100/api",
  key: process.env.SIMURGH_API_KEYS,
});

export async function onShipped(user: string, id: number) {
  await publisher.broadcast(`orders:${user}`, "shipped", { id });
}
