// server.ts
import { channel, createEndpoint, socket } from "simurgh";
import { phoenixToken, phoenixTokenVerifier } from "simurgh";

// Your sign-in route returns tokens.sign(userId). All nodes need the same secret.
const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });

const chat = channel<object, { user: string }>()
  .join((ch) => ({ you: ch.assigns.user }));

const app = socket({
  auth: { verifier: phoenixTokenVerifier({ tokens }) },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
}).channel("chat:*", chat);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
