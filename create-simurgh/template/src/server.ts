import { randomUUID } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import {
  channel,
  createEndpoint,
  type NodeContext,
  phoenixToken,
  phoenixTokenVerifier,
  presence,
  socket,
} from "simurgh";
import { z } from "zod";

const people = presence<{ typing: boolean }>();

type Message = { id: string; from: string; body: string; at: Date };

const chat = channel<{ new_msg: Message }, { name: string }>()
  .history("new_msg")
  .join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.name, { typing: false });
      people.pushState(ch);
    });
  })
  .on("new_msg", z.object({ body: z.string().trim().min(1).max(500) }), (ch, { body }) => {
    ch.broadcast("new_msg", { id: randomUUID(), from: ch.assigns.name, body, at: new Date() });
  })
  .on("typing", z.object({ typing: z.boolean() }), (ch, meta) => {
    people.update(ch, ch.assigns.name, meta);
  });

type Page = (request: IncomingMessage, response: ServerResponse, next: () => void) => void;
const files: Page = serveStatic(fileURLToPath(new URL("web", import.meta.url)));
/** The page also has all other addresses, so that it can have a router. */
const builtPage: Page = (request, response, next) =>
  files(request, response, () => files(Object.assign(request, { url: "/" }), response, next));

type Settings = Pick<NodeContext, "secretKeyBase" | "store">;

/** Creates the endpoint of one node. `simurgh` passes the secret and the store, which are the same on all nodes. */
export default function app({ secretKeyBase, store }: Settings, page = builtPage) {
  const tokens = phoenixToken({ secret: secretKeyBase, salt: "user" });
  const users = socket({
    auth: { verifier: phoenixTokenVerifier({ tokens }) },
    connect: ({ token }) => ({ name: token.subject ?? "" }),
  });
  return createEndpoint({
    sockets: { "/socket": users.channel("chat:*", chat) },
    store,
    presence: people,
    history: { ttlMs: 86_400_000 }, // one day
    http: (request, response) => {
      const { pathname, searchParams } = new URL(`http://localhost${request.url}`);
      const name = searchParams.get("name")?.slice(0, 40);
      // A real application checks a password here.
      if (pathname === "/session" && name) response.end(tokens.sign(name));
      else page(request, response, () => response.writeHead(404).end());
    },
  });
}

export type App = ReturnType<typeof app>;
