import { describe, expect, it } from "vitest";
import type { TokenLifeOptions } from "../../src/auth/auth-options.js";
import { claimsHasher } from "../../src/auth/claims-hash.js";
import { channel, refuse, socket } from "../../src/index.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import { startNode } from "../support/channels/node.js";
import { deferred } from "../support/wait.js";

async function connectWith(first: Claims, options: TokenLifeOptions = {}) {
  const slow = deferred();
  const handledAs: unknown[] = [];
  const room = channel<object, { role: unknown }>()
    .join(() => {})
    .on("slow", () => slow.promise)
    .on("delete", (ch) => void handledAs.push(ch.assigns.role));
  const app = socket({
    auth: { verifier: jsonVerifier, ...options },
    connect: ({ token }) => (token.claims.banned ? refuse() : { role: token.claims.role }),
  }).channel("room", room);

  const node = await startNode(app, { checkOrigin: false });
  const tokenOf = (claims: Claims) => jsonToken({ sub: "ada", iat: node.clock.now() / 1_000, ...claims });
  const client = await node.connect(withToken(tokenOf(first)));

  function renew(claims: Claims) {
    client.send([null, "r", "phoenix", "access_token", { access_token: tokenOf(claims) }]);
    return client.received();
  }
  return { client, renew, slow, handledAs };
}

describe("a renewed token", () => {
  const cases: readonly (readonly [string, Claims, Claims, TokenLifeOptions])[] = [
    ["another role", { role: "admin" }, { role: "guest" }, {}],
    ["a claim less", { role: "admin" }, {}, {}],
    ["a claim that connect refuses", {}, { banned: true }, {}],
    ["another nested value", { role: { id: 1 } }, { role: { id: 2 } }, {}],
    ["a number instead of its text", { role: "1" }, { role: 1 }, {}],
    ["another order of a list", { role: [1, 2] }, { role: [2, 1] }, {}],
    ["another watched claim", { role: "admin" }, { role: "guest" }, { watchedClaims: ["role"] }],
    ["another routine claim that is watched", { fva: [1] }, { fva: [2] }, { watchedClaims: ["fva"] }],
  ];

  it.each(cases)("with %s closes the connection", async (_what, first, next, options) => {
    const { client, renew } = await connectWith(first, options);

    expect(await renew(next)).toMatchObject([
      [null, "r", "phoenix", "phx_reply", { status: "error", response: { reason: "token other claims" } }],
    ]);
    expect(client.sink.closing).toMatchObject({ code: 4002, reason: "claims changed" });
  });

  const routine: typeof cases = [
    ["other times and another id", { exp: 9e9, nbf: 1, jti: "a" }, { exp: 8e9, nbf: 2, jti: "b" }, {}],
    ["a claim that connect doesn't read", { ipaddr: 1 }, { ipaddr: 2 }, {}],
    ["Clerk's counter", { fva: [7, -1] }, { fva: [8, -1] }, {}],
    ["Entra's opaque claims", { aio: "a", rh: "a", uti: "a" }, { aio: "b", rh: "b", uti: "b" }, {}],
    ["OpenID's hashes", { at_hash: "a", nonce: "a" }, { at_hash: "b" }, {}],
    ["another order of keys", { a: 1, org: { b: 1, c: 2 } }, { org: { c: 2, b: 1 }, a: 1 }, {}],
    ["other permissions", { may: { room: ["*"] } }, { may: {} }, { permissions: "may" }],
    ["a claim that isn't watched", { role: "a", n: 1 }, { role: "a", n: 2 }, { watchedClaims: ["role"] }],
    ["any claims, if none is watched", { role: "admin" }, { role: "guest" }, { watchedClaims: [] }],
  ];

  it.each(routine)("with %s keeps the connection", async (_what, first, next, options) => {
    const { client, renew } = await connectWith(first, options);

    expect(await renew(next)).toMatchObject([[null, "r", "phoenix", "phx_reply", { status: "ok" }]]);
    expect(client.sink.closing).toBeUndefined();
  });

  it("with other claims stops the pushes that still wait for their handler", async () => {
    const { client, renew, slow, handledAs } = await connectWith({ role: "admin" });
    await client.join("room");
    client.send(["1", "2", "room", "delete", {}]);
    client.send(["1", "3", "room", "slow", {}]);
    client.send(["1", "4", "room", "delete", {}]);

    await renew({ role: "guest" });
    slow.resolve();
    await client.received();
    expect(handledAs).toEqual(["admin"]);
  });
});

it("watchedClaims must be a list", async () => {
  const options = JSON.parse('{ "watchedClaims": "role" }');
  await expect(connectWith({}, options)).rejects.toThrow("auth.watchedClaims of /socket must be a list");
});

describe("claims of an application's own verifier", () => {
  const hashOf = (claims: Record<string, unknown>) =>
    claimsHasher({ verifier: jsonVerifier })({ subject: "ada", issuedAtS: 1, claims });

  function withCycle(role: string) {
    const user = { role, team: { members: [] as object[] } };
    user.team.members.push(user);
    return user;
  }

  const [admin, guest] = [{ name: "admin" }, { name: "guest" }];

  it.each<readonly [string, (isAdmin: boolean) => unknown]>([
    ["a bigint", (isAdmin) => (isAdmin ? 1n : 2n)],
    ["a set", (isAdmin) => new Set([isAdmin])],
    ["a map", (isAdmin) => new Map([["admin", isAdmin]])],
    ["a date", (isAdmin) => new Date(Number(isAdmin))],
    ["a cycle", (isAdmin) => withCycle(isAdmin ? "admin" : "guest")],
    ["a shared object", (isAdmin) => [admin, guest, isAdmin ? admin : guest]],
  ])("can have %s", (_what, claim) => {
    expect(hashOf({ value: claim(true) })).toBe(hashOf({ value: claim(true) }));
    expect(hashOf({ value: claim(true) })).not.toBe(hashOf({ value: claim(false) }));
  });
});
