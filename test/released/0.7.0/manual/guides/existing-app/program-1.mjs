// npm install fastify
import Fastify from "fastify";
import { createEndpoint } from "simurgh";
import { realtime } from "./realtime.mts";

const app = Fastify();
app.addHook("preClose", async () => endpoint.stop());
await app.ready();

const endpoint = createEndpoint({ sockets: { "/socket": realtime }, http: app.routing });
await endpoint.listen({ port: 4000 });
