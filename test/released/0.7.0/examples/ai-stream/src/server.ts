import { createHash } from "node:crypto";
import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import { createEndpoint, type Endpoint, refuse, socket } from "simurgh";
import { assistant } from "./assistant.ts";

const servePage = serveStatic(fileURLToPath(new URL("../dist/web", import.meta.url)));

const users = socket({
  connect({ params: { secret } }) {
    if (typeof secret !== "string" || secret.length < 16) return refuse();

    // The user is a part of the topic, which logs show. So it cannot be the secret itself.
    return { user: createHash("sha256").update(secret).digest("base64") };
  },
}).channel("assistant:*", assistant);

/** The socket, from which the page has its types. */
export type App = typeof users;

/** Creates one node. `simurgh up` gives all nodes the same store. */
export default function app(): Endpoint {
  return createEndpoint({
    sockets: { "/socket": users },
    http: (request, response) =>
      servePage(request, response, () => response.writeHead(404).end()),
  });
}
