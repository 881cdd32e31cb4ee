// npm install better-auth
import { betterAuth } from "better-auth";
import { socket, type TokenVerifier } from "simurgh";

declare const auth: ReturnType<typeof betterAuth>; // your instance
// Without HTTPS: "better-auth.session_token".
const cookie = "__Secure-better-auth.session_token";

const verifier: TokenVerifier = {
  async verify(value) {
    const headers = new Headers({ cookie: `${cookie}=${encodeURIComponent(value)}` });
    // A refresh would extend the session in the database, but not the cookie in the browser.
    const found = await auth.api.getSession({ headers, query: { disableRefresh: true } });
    if (!found) return { ok: false, reason: "invalid" };

    const { id, expiresAt } = found.session;
    const times = { issuedAtS: Date.now() / 1_000, expiresAtS: expiresAt.getTime() / 1_000 };
    return { ok: true, token: { subject: found.user.id, tokenId: id, ...times, claims: {} } };
  },
};
const users = socket({
  auth: { verifier, cookie },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
