import { createEndpoint } from "simurgh";
import { postgresStore } from "simurgh/postgres";
import { app } from "./socket.js";

const store = postgresStore({ url: process.env.DATABASE_URL });
const endpoint = createEndpoint({ sockets: { "/socket": app }, store });
