// npm install fastify
import Fastify from "fastify";
import { createEndpoint } from "simurgh";
import { rooms } from "./realtime.mts";

const app = Fastify();
await app.ready();
const endpoint = createEndpoint({ sockets: { "/socket": rooms }, http: app.routing });
await endpoint.listen({ port: 4000 });
