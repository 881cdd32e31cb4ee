/** Applications with the session cookies of three libraries. Their verifiers and revocations are those of docs/guides/sign-in.md. */

import { randomBytes } from "node:crypto";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { Auth } from "@auth/core";
import { decode } from "@auth/core/jwt";
import Credentials from "@auth/core/providers/credentials";
import { betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { toNodeHandler } from "better-auth/node";
import { unsign } from "cookie-signature";
import session from "express-session";
import type { Endpoint, TokenVerifier } from "simurgh";

export interface CookieApp {
  readonly cookie: string;
  readonly verifier: TokenVerifier;
  /** Handles the requests below `/auth`. */
  readonly routes: RequestListener;
  /** Code for a page, which defines `signIn(name)`, `refresh()` and `signOut()`. */
  readonly script: string;
}

interface Settings {
  /** Seconds that a session lasts after its latest refresh. */
  readonly lifetimeS: number;
  readonly revoke: Endpoint["revoke"];
}

const secret = randomBytes(32).toString("hex");
const invalid = { ok: false, reason: "invalid" } as const;

/** Sessions in an encrypted cookie. A large profile makes Auth.js split it. */
export function authJsApp({ lifetimeS, revoke }: Settings): CookieApp {
  const cookie = "authjs.session-token";
  const authorize = ({ name }: { name?: unknown }) => {
    const picture = name === "ada" ? "x".repeat(4_000) : null;
    return { id: String(name), name: String(name), image: picture };
  };

  const routes = async (request: IncomingMessage, response: ServerResponse) => {
    const headers = Object.entries(request.headers).map(([name, value]): [string, string] => [
      name,
      String(value),
    ]);
    const body = request.method === "POST" ? await text(request) : null;
    const url = `http://${request.headers.host}${request.url}`;
    const answer = await Auth(new Request(url, { method: request.method ?? "GET", headers, body }), {
      secret,
      trustHost: true,
      basePath: "/auth",
      session: { maxAge: lifetimeS },
      providers: [Credentials({ credentials: { name: {} }, authorize })],
      events: {
        signOut(message) {
          if ("token" in message && message.token?.sub) revoke({ user: message.token.sub });
        },
      },
    });
    response.setHeader("set-cookie", answer.headers.getSetCookie()).end(await answer.text());
  };

  const verifier: TokenVerifier = {
    async verify(token) {
      const claims = await decode({ token, secret, salt: cookie }).catch(() => null);
      if (!claims?.sub) return invalid;
      return {
        ok: true,
        token: { subject: claims.sub, issuedAtS: claims.iat, expiresAtS: claims.exp, claims },
      };
    },
  };

  const script = `
    async function post(action, fields) {
      const { csrfToken } = await (await fetch("/auth/csrf")).json();
      await fetch("/auth/" + action, { method: "POST", body: new URLSearchParams({ csrfToken, ...fields }) });
    }
    globalThis.signIn = (name) => post("callback/credentials", { name });
    globalThis.refresh = () => fetch("/auth/session");
    globalThis.signOut = () => post("signout");`;
  return { cookie, verifier, routes, script };
}

/** Sessions in a database, with a signed id in the cookie. */
export function betterAuthApp({ lifetimeS, revoke }: Settings): CookieApp {
  const cookie = "better-auth.session_token";
  const auth = betterAuth({
    secret,
    basePath: "/auth",
    baseURL: { allowedHosts: ["127.0.0.1:*"], protocol: "http", fallback: "http://127.0.0.1" },
    telemetry: { enabled: false },
    database: memoryAdapter({ user: [], session: [], account: [], verification: [] }),
    // The default hash is slow on purpose.
    emailAndPassword: { enabled: true, password: { hash: async (text) => text, verify: async () => true } },
    session: { expiresIn: lifetimeS, updateAge: 0 },
    databaseHooks: { session: { delete: { after: async ({ id }) => void revoke({ tokenId: id }) } } },
  });

  const verifier: TokenVerifier = {
    async verify(value) {
      const headers = new Headers({ cookie: `${cookie}=${encodeURIComponent(value)}` });
      const found = await auth.api.getSession({ headers, query: { disableRefresh: true } });
      if (!found) return invalid;

      const { id, expiresAt } = found.session;
      const times = { issuedAtS: Date.now() / 1_000, expiresAtS: expiresAt.getTime() / 1_000 };
      return { ok: true, token: { subject: found.user.name, tokenId: id, ...times, claims: {} } };
    },
  };

  const script = `
    const post = (action, fields = {}) =>
      fetch("/auth/" + action, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(fields) });
    globalThis.signIn = (name) => post("sign-up/email", { name, email: name + "@example.com", password: "a password" });
    globalThis.refresh = () => fetch("/auth/get-session");
    globalThis.signOut = () => post("sign-out");`;
  return { cookie, verifier, routes: toNodeHandler(auth), script };
}

declare module "express-session" {
  interface SessionData {
    user: string;
  }
}

/** Sessions in a store, with a signed id in the cookie. */
export function expressSessionApp({ lifetimeS, revoke }: Settings): CookieApp {
  const store = new session.MemoryStore();
  const read = promisify(store.get.bind(store));
  const options = { store, secret, rolling: true, resave: false, saveUninitialized: false };
  const middleware = session({ ...options, cookie: { maxAge: lifetimeS * 1_000 } });
  type ExpressCall = Parameters<typeof middleware>;

  async function act(request: ExpressCall[0]): Promise<void> {
    const [, , action, name = ""] = request.url.split("/");
    if (action === "refresh") return;

    const { id } = request.session;
    await new Promise((done) =>
      action === "sign-in" ? request.session.regenerate(done) : request.session.destroy(done),
    );
    revoke({ tokenId: id });
    if (action === "sign-in") request.session.user = name;
  }

  const routes: RequestListener = (plainRequest, plainResponse) => {
    // The middleware needs nothing of Express.
    const [request, response] = [plainRequest as ExpressCall[0], plainResponse as ExpressCall[1]];
    middleware(request, response, () => act(request).then(() => response.end()));
  };

  const verifier: TokenVerifier = {
    async verify(value) {
      const id = value.startsWith("s:") && unsign(value.slice(2), secret);
      const data = id ? await read(id) : undefined;
      if (!id || !data?.user) return invalid;

      const { expires } = data.cookie;
      const times = {
        issuedAtS: Date.now() / 1_000,
        expiresAtS: expires ? new Date(expires).getTime() / 1_000 : undefined,
      };
      return { ok: true, token: { subject: data.user, tokenId: id, ...times, claims: {} } };
    },
  };

  const script = `
    globalThis.signIn = (name) => fetch("/auth/sign-in/" + name, { method: "POST" });
    globalThis.refresh = () => fetch("/auth/refresh");
    globalThis.signOut = () => fetch("/auth/sign-out", { method: "POST" });`;
  return { cookie: "connect.sid", verifier, routes, script };
}
