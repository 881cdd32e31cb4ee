import { createEndpoint } from "simurgh";
import { postgresEngine, postgresStore } from "simurgh/postgres";
import { app } from "./socket.js";

const database = { url: process.env.DATABASE_URL, createTables: true };

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  pubsub: postgresEngine({ ...database, secret: process.env.SIMURGH_SECRET }),
  store: postgresStore(database),
});
