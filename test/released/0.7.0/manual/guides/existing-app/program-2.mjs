// npm install hono @hono/node-server
import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import { createEndpoint } from "simurgh";
import { realtime } from "./realtime.mts";

const app = new Hono();
const endpoint = createEndpoint({
  sockets: { "/socket": realtime },
  http: getRequestListener(app.fetch),
});
await endpoint.listen({ port: 4000 });
