import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

createEndpoint({
  sockets: { "/socket": { socket: app, websocket: { frameBytesMax: 4_000_000 } } },
  rooms: { stateBytesMax: 4_000_000 },
});
