// npm install next
import next from "next";
import { createEndpoint } from "simurgh";
import { realtime } from "./realtime.mts";

const app = next({ dev: process.env.NODE_ENV !== "production" });
await app.prepare();
const endpoint = createEndpoint({
  sockets: { "/socket": realtime },
  http: app.getRequestHandler(),
});
await endpoint.listen({ port: 4000 });

// For route handlers: Next would give them another copy of the file.
globalThis.endpoint = endpoint;
