import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

createEndpoint({
  sockets: { "/socket": app },
  fleet: { signals: { connections: { capacity: 8_000, target: 0.7 } } },
});
