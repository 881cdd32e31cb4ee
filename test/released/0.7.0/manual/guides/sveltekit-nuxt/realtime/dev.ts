// realtime/dev.ts
import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
