// npm install jose
import { socket } from "simurgh";
import { jwt } from "simurgh/jwt";

const verifier = jwt({
  issuer: "https://example.eu.auth0.com/",
  jwksUrl: "https://example.eu.auth0.com/.well-known/jwks.json",
  audience: "https://chat.example",
});

const users = socket({
  auth: { verifier },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
