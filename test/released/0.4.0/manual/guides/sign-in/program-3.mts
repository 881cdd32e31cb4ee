import { socket, type TokenVerifier } from "simurgh";

// Your database.
const sessions = new Map([["id-from-the-cookie", { userId: "ada", endsAtS: 4_102_444_800 }]]);

const verifier: TokenVerifier = {
  async verify(id) {
    const session = sessions.get(id);
    if (session === undefined) return { ok: false, reason: "invalid" };
    const issuedAtS = Date.now() / 1_000; // the session is valid now
    return {
      ok: true,
      token: { subject: session.userId, issuedAtS, expiresAtS: session.endsAtS, claims: {} },
    };
  },
};
const users = socket({
  auth: { verifier, cookie: "session" },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
