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

// Next bundles route handlers separately, so importing this file there would create
// a second endpoint.
globalThis.endpoint = endpoint;
