import { randomBytes, randomUUID } from "node:crypto";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import {
  type NodeContext,
  phoenixToken,
  phoenixTokenVerifier,
  refuse,
  type Socket,
  socket,
  type TokenVerifier,
} from "simurgh";
import { z } from "zod";
import { nameCharsMax, signInPath } from "./limits.js";
import { isLocalHost } from "./local-only.js";
import { deviceOf, type Session } from "./people.js";

/** Lifetime of a guest's token. The page renews it earlier. */
const tokenMaxAgeS = 3_600;
const bodyBytesMax = 8_192;

const name = z.string().trim().max(nameCharsMax);
const request = z.object({ name: name.optional(), token: z.string().optional() });
const claims = z.object({ sub: z.string(), name: name.min(1) });

/** The answer to `POST /session`. */
export interface SignedIn {
  readonly name: string;
  readonly token: string;
  readonly expiresInS: number;
}

/** Signs guests in. Each gets a token with a name. */
export interface SignIn {
  /** Clients without a token can connect too. A token sets the name. */
  readonly visitors: Socket<Session>;
  /** Answers `POST /session`, and passes other requests to `next`. */
  serve(next: RequestListener): RequestListener;
}

function guestName(): string {
  return `guest-${randomBytes(2).toString("hex")}`;
}

/**
 * Signs tokens with the secret of the cluster, so that all nodes accept them. A local node refuses connections with another
 * host than this machine.
 */
export function createSignIn(node: Pick<NodeContext, "name" | "secretKeyBase" | "local">): SignIn {
  const tokens = phoenixToken({ secret: node.secretKeyBase, salt: "chat guest" });
  const verifier = phoenixTokenVerifier({
    tokens,
    claims: (data) => claims.safeParse(data).data,
  });
  return {
    visitors: socket({
      // The event `rename` changes the name in the assigns, so a token with a new name needs no reconnect.
      auth: { verifier, required: false, watchedClaims: [] },
      connect: ({ token, info }) => {
        if (node.local && !isLocalHost(info.uri.split("/")[2])) return refuse();
        return {
          name: token === undefined ? guestName() : String(token.claims.name),
          node: node.name,
          device: deviceOf(info.headers["user-agent"]),
          at: new Date().toISOString(),
          typing: false,
        };
      },
      // The node and the time differ for each connection. A message belongs to its visitor alone.
      identity: () => null,
    }),
    serve: (next) => (incoming, response) => {
      if (incoming.url !== signInPath || incoming.method !== "POST") return next(incoming, response);
      signIn(incoming, response).catch(() => response.destroy());
    },
  };

  async function signIn(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const asked = request.safeParse(await readJson(incoming));
    if (!asked.success) return answer(response, 400, { error: "a name, if any, has at most 40 characters" });
    const sub = (await subjectOf(asked.data.token, verifier)) ?? randomUUID();
    const name = asked.data.name || guestName();
    const token = tokens.sign({ sub, name }, { maxAgeSeconds: tokenMaxAgeS });
    const signedIn: SignedIn = { name, token, expiresInS: tokenMaxAgeS };
    answer(response, 200, signedIn);
  }
}

/** A connection accepts only tokens with the same subject, so a renewed token keeps it. */
async function subjectOf(token: string | undefined, verifier: TokenVerifier): Promise<string | undefined> {
  const checked = token === undefined ? undefined : await verifier.verify(token);
  return checked?.ok === true ? checked.token.subject : undefined;
}

/** Undefined: not JSON, or too long. Pages of other sites cannot send this type without a CORS preflight. */
async function readJson(incoming: IncomingMessage): Promise<unknown> {
  if (!/^application\/json\b/i.test(incoming.headers["content-type"] ?? "")) return undefined;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of incoming) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) return undefined;
    chunks.push(chunk);
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString("utf8"));
  } catch {
    return undefined; // The client gets an error.
  }
}

function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, {
    "content-type": "application/json",
    "cache-control": "no-store",
    connection: "close",
  });
  response.end(JSON.stringify(body));
}
