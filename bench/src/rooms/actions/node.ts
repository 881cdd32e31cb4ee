/** A node with the rooms of the workloads. Arguments: the version's module, the store's name, its URL, a place in it, and the other nodes. */

import { importVersion } from "../../versions.js";
import { QUIET_LOGGER, serveNode } from "../serve-node.js";
import { createApp } from "./app.js";
import { createStore } from "./create-store.js";

const [entry = "", storeName = "", url = "", place = "", ...peers] = process.argv.slice(2);
const simurgh = await importVersion();

// One client sends as fast as the node answers, which can exceed the default rates, and its share of the memory.
const limits = { messagesPerS: Number.POSITIVE_INFINITY, bytesPerS: Number.POSITIVE_INFINITY };
const rooms = { memoryBytesMax: 2 ** 34 };
const pubsub = simurgh.mesh({ secret: "the secret of a bench", peers });

const endpoint = simurgh.createEndpoint({
  sockets: { "/socket": { socket: createApp(simurgh), limits } },
  pubsub,
  rooms,
  store: await createStore(entry, storeName, url, place),
  logger: QUIET_LOGGER,
});

serveNode(endpoint, pubsub);
