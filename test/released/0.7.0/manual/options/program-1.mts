import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

const endpoint = createEndpoint({
  sockets: { "/socket": { socket: app, limits: { messagesPerS: 20 } } },
  history: { ttlMs: 3_600_000 },
  drain: { clientsPerSecond: 100 },
});
await endpoint.listen(4000);
