/** The HTTP API for users, beyond the table of `test/servers/auth/entrances.test.ts`. */

import { type ApiRights, channel, type EndpointOptions, type PublicApiOptions, socket } from "simurgh";
import { describe, expect, it } from "vitest";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tokenOf } from "../support/entrances/cluster.js";
import { ask } from "../support/http.js";

const key = "key-of-at-least-20-bytes";
const room = channel<{ say: object }>()
  .history("say")
  .join(() => {});
const plainSockets = { "/socket": socket().channel("user:*", room).channel("room:*", room) };

describe("the HTTP API for users", () => {
  const startEndpoint = useEndpoints();

  async function start(api: PublicApiOptions, sockets: EndpointOptions["sockets"] = plainSockets) {
    const { endpoint, port } = await startEndpoint({ sockets, api });
    const received: unknown[] = [];
    endpoint.subscribe("room:1", ({ payload }) => void received.push(Object(payload).text));

    const post = async (token: string, message: object = {}, headers: object = {}) => {
      const body = JSON.stringify({
        messages: [{ topic: "room:1", event: "note", payload: {}, ...message }],
      });
      const all = { authorization: `Bearer ${token}`, ...headers };
      return (await ask(port, "/api/broadcast", { method: "POST", headers: all, body })).status;
    };
    return { endpoint, received, post };
  }

  /** The name is the token itself, or the subject of a JSON Web Token. */
  const nameOf = (token: string): string =>
    token.includes(".")
      ? JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()).sub
      : token;

  /** With a pattern made of the name, and without `token` and `events`. */
  const authorize = (token: string): ApiRights => ({
    anonymous: true,
    actions: ["broadcast"],
    topics: [`user:${nameOf(token)}`, "room:*"],
  });

  describe("with an `authorize` that returns no token", () => {
    it.each(["a*", "b*b", "*"])("gives the user %s only the own topic", async (name) => {
      const { post } = await start({ authorize });

      for (const token of [name, tokenOf(name)]) {
        expect(await post(token, { topic: "user:ada" })).toBe(403);
        expect(await post(token, { topic: `user:${name}` })).toBe(202);
      }
    });

    it("refuses the events of the server, and no others", async () => {
      const { post } = await start({ authorize });

      for (const event of ["presence_state", "presence_diff", "presence_count", "history", "disconnect"]) {
        expect(await post("bob", { event }), event).toBe(403);
      }
      expect(await post("bob", { event: "position" })).toBe(202);
    });

    it("refuses revoked JSON Web Tokens", async () => {
      const { endpoint, post } = await start({ authorize });

      endpoint.revoke({ user: "bob" });
      endpoint.revoke({ tokenId: "lost" });

      expect(await post(tokenOf("bob"))).toBe(401);
      expect(await post(tokenOf("ada", { jti: "lost" }))).toBe(401);
      expect(await post(tokenOf("ada"))).toBe(202);
    });
  });

  it("refuses the events of a room's state, but only in rooms", async () => {
    const game = channel()
      .state(() => ({ score: 0 }))
      .join(() => {});
    const { post } = await start(
      { authorize },
      { "/socket": socket().channel("room:game", game).channel("room:*", room) },
    );

    for (const event of ["room_state", "room_diff"]) {
      expect(await post("bob", { topic: "room:game", event }), event).toBe(403);
      expect(await post("bob", { topic: "room:1", event }), event).toBe(202);
    }
  });

  it("refuses a token that the verifier has accepted after its expiry", async () => {
    const token = { subject: "bob", issuedAtS: 1, expiresAtS: 2, claims: {} };
    const { post } = await start({ authorize: (text) => ({ ...authorize(text), token }) });

    expect(await post("bob")).toBe(401);
  });

  it("does not take the promise of a function for a yes", async () => {
    const events = (async () => false) as never;
    const { post } = await start({ authorize: (token) => ({ ...authorize(token), events }) });

    expect(await post("bob")).toBe(403);
  });

  it("has limits of its own for users, and none for keys", async () => {
    const { endpoint, post } = await start({
      authorize,
      keys: [key],
      limits: { bytesPerS: 1, bytesBurstMax: 1 },
    });

    expect([await post("bob"), await post("bob"), await post("ada")]).toEqual([202, 429, 202]);
    expect([await post(key), await post(key)]).toEqual([202, 202]);
    expect(endpoint.stats().limits).toEqual({ "api.bytesPerS": 1 });
    await expect(start({ limits: { bytesPerS: 0 } })).rejects.toThrow("api.limits.bytesPerS");
  });

  it("counts an Idempotency-Key for its user, also with a renewed token", async () => {
    const { post, received } = await start({ authorize });
    const send = (name: string) =>
      post(tokenOf(name), { payload: { text: name } }, { "idempotency-key": "1" });

    expect([await send("bob"), await send("ada"), await send("ada")]).toEqual([202, 202, 202]);
    expect(received).toEqual(["bob", "ada"]);
  });
});
