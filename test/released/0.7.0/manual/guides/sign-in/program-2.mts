declare function findSession(id: string): Promise<{ userId: string; expiresAtS: number } | undefined>;

import { socket, type TokenVerifier } from "simurgh";

const verifier: TokenVerifier = {
  async verify(id) {
    const session = await findSession(id);
    if (!session) return { ok: false, reason: "invalid" };

    const times = { issuedAtS: Date.now() / 1_000, expiresAtS: session.expiresAtS };
    return { ok: true, token: { subject: session.userId, ...times, claims: {} } };
  },
};

const users = socket({
  auth: { verifier, cookie: "session" },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
