import { createEndpoint } from "simurgh";
import pino from "pino"; // npm install pino
import { app } from "./socket.js";

createEndpoint({ logger: pino(), sockets: { "/socket": app } });
