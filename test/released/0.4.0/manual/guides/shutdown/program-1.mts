import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });

process.once("SIGTERM", async () => {
  await endpoint.drain(); // moves the clients to other nodes
  await endpoint.stop(); // waits for running handlers
  process.exit();
});
