import { createServer } from "node:http";
import { createEndpoint } from "simurgh";
import { realtime } from "./realtime.mts";

const server = createServer((_request, response) => response.end("Hello!"));
await createEndpoint({ sockets: { "/socket": realtime } }).attach(server);
server.listen(4000);
