/** `simurgh/client` for the pages of the recipes. They never disconnect, so this remembers their clients for the test. */
import { connect as connectInNode } from "../../../src/client-node.js";

export * from "../../../src/client.js";

const clients: { disconnect(): void }[] = [];

export const connect: typeof connectInNode = (url, options) => {
  const client = connectInNode(url, options);
  clients.push(client);
  // The types of the channels exist only for the caller.
  return client as never;
};

export function disconnectAll(): void {
  for (const client of clients.splice(0)) client.disconnect();
}
