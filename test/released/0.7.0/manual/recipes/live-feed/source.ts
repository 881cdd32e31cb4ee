// source.ts
import { createPublisher } from "simurgh/publisher";
import type { App, Entry } from "./server.js";

const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

export async function publish(name: string, entry: Entry) {
  const idempotencyKey = `${name}:${entry.id}`;

  await publisher.broadcast(`feed:${name}`, "entry", entry, { idempotencyKey });
}
