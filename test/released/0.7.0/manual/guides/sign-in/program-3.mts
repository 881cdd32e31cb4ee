// npm install @auth/core
import { decode } from "@auth/core/jwt";
import { socket, type TokenVerifier } from "simurgh";

const secret = process.env.AUTH_SECRET ?? "";
const cookie = "__Secure-authjs.session-token"; // without HTTPS: "authjs.session-token"

const verifier: TokenVerifier = {
  async verify(token) {
    const claims = await decode({ token, secret, salt: cookie }).catch(() => null);
    if (!claims?.sub) return { ok: false, reason: "invalid" };
    return {
      ok: true,
      token: { subject: claims.sub, issuedAtS: claims.iat, expiresAtS: claims.exp, claims },
    };
  },
};
const users = socket({
  auth: { verifier, cookie },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
