// npm install jose
import { channel, createEndpoint, socket } from "simurgh";
import { jwt } from "simurgh/jwt";

const users = socket({
  auth: {
    verifier: jwt({
      issuer: "https://example.eu.auth0.com/",
      jwksUrl: "https://example.eu.auth0.com/.well-known/jwks.json",
      audience: "https://chat.example",
    }),
  },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
  id: ({ assigns }) => `user:${assigns.user}`,
});
const chat = channel<object, { user: string }>() // the events, and the assigns
  .join((ch) => ({ you: ch.assigns.user }));

const endpoint = createEndpoint({ sockets: { "/socket": users.channel("chat:*", chat) } });
await endpoint.listen({ port: 4000 });
