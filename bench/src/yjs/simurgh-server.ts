/** One node with documents. Arguments: `default` or `raised` limits, the store's name, its URL, and a schema. */

import { channel, createEndpoint, socket } from "simurgh";
import { withDocument } from "simurgh/yjs";
import { createStore } from "../rooms/actions/create-store.js";
import { QUIET_LOGGER } from "../rooms/serve-node.js";
import { serveDocuments } from "./server.js";

const [limits, storeName = "", url = "", schema = ""] = process.argv.slice(2);
const isRaised = limits === "raised";

const documents = withDocument(channel().join(() => ({ canWrite: true })));

async function start() {
  const endpoint = createEndpoint({
    sockets: {
      "/socket": {
        socket: socket().channel("doc:*", documents),
        websocket: isRaised ? { frameBytesMax: 4_000_000 } : {},
      },
    },
    rooms: isRaised ? { stateBytesMax: 4_000_000 } : {},
    store: await createStore("simurgh", storeName, url, schema),
    logger: QUIET_LOGGER,
  });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });

  return {
    port: () => port,
    // An edit is stored before it is acknowledged.
    flush: async () => {},
    storedBytes: async (topic: string) => JSON.stringify(await endpoint.room(topic).state()).length,
  };
}

serveDocuments(start());
