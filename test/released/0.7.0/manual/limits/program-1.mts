import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

createEndpoint({
  sockets: {
    "/socket": {
      socket: app,
      limits: { messagesPerS: 20, messagesBurstMax: 100 }, // for each connection
      websocket: { frameBytesMax: 65_536 },
    },
  },
  limits: { socketsPerUserMax: 10 }, // for the node
});
