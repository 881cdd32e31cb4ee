// npm install express-session cookie-signature
// npm install --save-dev @types/express-session @types/cookie-signature
import { promisify } from "node:util";
import { unsign } from "cookie-signature";
import session from "express-session";
import { socket, type TokenVerifier } from "simurgh";

declare module "express-session" {
  interface SessionData {
    user: string;
  }
}

const store = new session.MemoryStore(); // the same as in app.use(session({ store, secret }))
const secret = process.env.SESSION_SECRET ?? "";
const read = promisify(store.get.bind(store));

const verifier: TokenVerifier = {
  async verify(value) {
    const id = value.startsWith("s:") && unsign(value.slice(2), secret);
    const data = id ? await read(id) : undefined;
    if (!id || !data?.user) return { ok: false, reason: "invalid" };

    const { expires } = data.cookie;
    const expiresAtS = expires ? new Date(expires).getTime() / 1_000 : undefined;
    return {
      ok: true,
      token: {
        subject: data.user,
        tokenId: id,
        issuedAtS: Date.now() / 1_000,
        expiresAtS,
        claims: {},
      },
    };
  },
};
const users = socket({
  auth: { verifier, cookie: "connect.sid" },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});
