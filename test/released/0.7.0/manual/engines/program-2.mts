import { createEndpoint } from "simurgh";
import { nats } from "simurgh/nats";
import { redis } from "simurgh/redis";
import { app } from "./socket.js";

const pubsub = process.env.REDIS_URL
  ? redis({ url: process.env.REDIS_URL })
  : nats({ servers: ["nats://10.0.0.1:4222", "nats://10.0.0.2:4222"] });

const endpoint = createEndpoint({ sockets: { "/socket": app }, pubsub });
