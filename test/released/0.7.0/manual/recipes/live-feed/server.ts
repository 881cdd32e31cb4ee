// server.ts
import { channel, createEndpoint, socket } from "simurgh";

export type Entry = { id: string; text: string };

// The channel has no handlers, so readers cannot write.
const feed = channel<{ entry: Entry }>()
  .history("entry")
  .join();

const app = socket().channel("feed:*", feed);
export type App = typeof app;

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  history: { ttlMs: 3 * 3_600_000 }, // three hours; the default is two minutes
  api: { keys: [process.env.API_KEY ?? ""] },
});
await endpoint.listen(4000);
