import { createEndpoint, type Store } from "simurgh";

/** Pass the nodes' store, with the same prefix. Every client then needs a new token. */
export async function revokeAll(store: Store) {
  const endpoint = createEndpoint({ sockets: {}, store });
  await endpoint.listen({ host: "127.0.0.1", port: 0 });
  await endpoint.revokeAndWait({ issuedBefore: new Date() });
  await endpoint.stop();
}
