import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });

async function shutDown() {
  await endpoint.drain(); // moves the clients to other nodes
  await endpoint.stop(); // waits for HTTP requests and running handlers
  process.exit();
}

process.on("SIGTERM", shutDown);
process.on("SIGINT", shutDown); // from pm2, Fly.io and Ctrl-C
