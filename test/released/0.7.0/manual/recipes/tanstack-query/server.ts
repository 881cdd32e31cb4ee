// server.ts
import { channel, createEndpoint, socket } from "simurgh";

const changes = channel<{ changed: { queryKey: string[] } }>()
  .history("changed")
  .join();

const app = socket().channel("changes:*", changes);
export type App = typeof app;

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  api: { keys: [process.env.API_KEY ?? ""] },
});
await endpoint.listen(4000);
