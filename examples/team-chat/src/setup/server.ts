import type { IncomingMessage, ServerResponse } from "node:http";
import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import {
  createEndpoint,
  type Endpoint,
  type NodeContext,
  phoenixToken,
  phoenixTokenVerifier,
  socket,
  type TokenVerifier,
} from "simurgh";
import { inbox } from "../server/inbox.js";
import { online, people, typing } from "../server/presence.js";
import type { Session } from "../shared.js";
import { db } from "./database.js";
import { tokenSecret } from "./development-secret.js";
import { signIn } from "./sign-in.js";

const tokenLifetimeS = 24 * 60 * 60;

const servePage = serveStatic(fileURLToPath(new URL("../public", import.meta.url)));

function createSocket(verifier: TokenVerifier) {
  return socket({
    auth: { verifier },
    connect: ({ token }) => ({ user: token.subject ?? "" }),
    id: ({ assigns }) => `user:${assigns.user}`,
  })
    .channel("inbox:*", inbox)
    .channel("typing:*", typing)
    .channel("online", online);
}

/** The socket, from which the page has its types. */
export type App = ReturnType<typeof createSocket>;

/** Creates one node. */
export default function app({ secretKeyBase }: NodeContext): Endpoint {
  const tokens = phoenixToken({ secret: tokenSecret(secretKeyBase), salt: "team chat" });

  async function serveSignIn(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const result = await signIn(request);
    if ("problem" in result) {
      response.writeHead(401, { "content-type": "text/plain" }).end(result.problem);
      return;
    }

    const session: Session = {
      user: result.user,
      accountId: result.accountId,
      // The server counts in whole seconds, so it may refuse the token a second early.
      expiresAtMs: Date.now() + (tokenLifetimeS - 1) * 1_000,
      token: tokens.sign(result.user, { maxAgeSeconds: tokenLifetimeS }),
    };
    response
      .writeHead(200, { "content-type": "application/json" })
      .end(JSON.stringify(session));
  }

  return createEndpoint({
    sockets: { "/socket": createSocket(phoenixTokenVerifier({ tokens })) },
    presence: people,
    outbox: db.outbox,
    history: { ttlMs: Number(process.env.HISTORY_TTL_MS ?? 120_000) },

    http(request, response) {
      // A load balancer counts idle connections like clients.
      response.setHeader("connection", "close");

      if (request.method !== "POST" || request.url !== "/session")
        return servePage(request, response, () => response.writeHead(404).end());

      // If this rejects, Simurgh responds with 500, logs the error and calls `onError`.
      return serveSignIn(request, response);
    },
  });
}
