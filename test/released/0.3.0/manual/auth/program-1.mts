// npm install jose
import { channel, createEndpoint, socket } from "simurgh";
import { jwt } from "simurgh/jwt";

const verifier = jwt({
  issuer: "https://id.example.com/",
  jwksUrl: "https://id.example.com/keys",
  audience: "chat",
});

const chat = channel().join((ch) => ({ welcome: ch.topic }));

const app = socket({
  // The claim "permissions" says which topics the client may use.
  auth: { verifier, permissions: "permissions" },
  connect: ({ token }) => ({ user: token.subject }),
  id: ({ assigns }) => `users_socket:${assigns.user}`,
}).channel("room:*", chat);

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen({ port: 4000 });

// Ada has signed out: close her connections, and refuse her tokens.
endpoint.revoke({ user: "ada" });
