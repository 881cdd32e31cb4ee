import { socket } from "simurgh";
import { jwt } from "simurgh/jwt";

const verifier = jwt({ secret: process.env.SECRET_KEY_BASE ?? "" });

const app = socket({
  auth: { verifier, watchedClaims: ["role", "tenant"] },
  connect: ({ token }) => ({ role: token.claims.role, tenant: token.claims.tenant }),
});
