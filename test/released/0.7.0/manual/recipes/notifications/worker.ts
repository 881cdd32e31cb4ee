// worker.ts
import { createPublisher } from "simurgh/publisher";
import type { App } from "./server.js";

const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

export async function notify(user: string, id: string, text: string) {
  const reply = await publisher.room(`inbox:${user}`).call("notify", { id, text });

  if (reply.status !== "ok") throw new Error(`not notified: ${reply.response.reason}`);
}
