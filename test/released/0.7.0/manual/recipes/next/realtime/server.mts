// realtime/server.mts
import { channel, createEndpoint, socket } from "simurgh";

const guestbook = channel<{ signed: { id: string; text: string } }>()
  .history("signed")
  .join();

const app = socket().channel("guestbook", guestbook);
export type App = typeof app;

// Next serves the pages, so allow its origin.
const checkOrigin = ["http://localhost:3000"];

const endpoint = createEndpoint({
  sockets: { "/socket": { socket: app, checkOrigin } },
  history: { ttlMs: 86_400_000 }, // one day
  api: { keys: [process.env.API_KEY ?? ""] },
});
await endpoint.listen(4000);
