// server.ts
import { createEndpoint, phoenixToken, phoenixTokenVerifier, refuse, socket } from "simurgh";
import { assistant } from "./assistant.ts";

const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });

const app = socket({
  auth: { verifier: phoenixTokenVerifier({ tokens }) },
  connect: ({ token }) => (token.subject ? { user: token.subject } : refuse()),
}).channel("assistant:*", assistant);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);
