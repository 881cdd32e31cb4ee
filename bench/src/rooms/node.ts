/** A node with both auctions. Arguments: the prefix of its rooms in the store, and the addresses of the other nodes. */

import pg from "pg";
import { createEndpoint, mesh, socket } from "simurgh";
import { postgresStore } from "simurgh/postgres";
import { usage } from "../process.js";
import { asRoom, byHand, SCHEMA } from "./auctions.js";
import { QUIET_LOGGER, serveNode } from "./serve-node.js";

/** Rooms that are created at the same time. */
const CREATING_MAX = 500;

const [prefix = "", ...peers] = process.argv.slice(2);
const url = process.env.DATABASE_URL;

const pubsub = mesh({ secret: "the secret of a bench", peers });
const app = socket({ connect: ({ params }) => ({ name: String(params.name) }) })
  .channel("room:*", asRoom)
  .channel("hand:*", byHand(new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 })));

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  pubsub,
  store: postgresStore({ url, schema: SCHEMA, prefix, createTables: true }),
  logger: QUIET_LOGGER,
});

async function createRooms(first: number, count: number): Promise<void> {
  let next = first;

  const create = async (): Promise<void> => {
    while (next < first + count) {
      const { status, response } = await endpoint.room(`room:${next++}`).call("announce");
      if (status !== "ok") throw new Error(`a room was not created: ${JSON.stringify(response)}`);
    }
  };
  await Promise.all(Array.from({ length: CREATING_MAX }, create));
}

serveNode(endpoint, pubsub, {
  rooms: () => endpoint.stats().rooms,
  usage,
  create: ({ first, count }) => createRooms(Number(first), Number(count)),
});
