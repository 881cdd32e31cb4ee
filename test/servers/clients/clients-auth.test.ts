import { RealtimeClient } from "@supabase/realtime-js";
import type { Channel, Socket } from "phoenix";
import { channel, createEndpoint, type Endpoint, socket } from "simurgh";
import { afterEach, describe, expect, test } from "vitest";
import { WebSocket } from "ws";
import { silentLogger } from "../../../src/system/logger.js";
import { type Claims, jsonToken, jsonVerifier } from "../../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../../support/channels/any-events.js";
import { disconnect, joinTopic, outcome, phoenixVariants } from "../../support/clients/phoenix-clients.js";
import { until } from "../../support/wait.js";

const nowS = () => Math.floor(Date.now() / 1_000);

/** A token with the permission to join all rooms and to push to them. */
function tokenOf(sub: string, claims: Claims = {}): string {
  const permissions = { "room:*": ["join", "push"], "realtime:*": ["join"] };
  return jsonToken({ sub, iat: nowS() - 10, exp: nowS() + 600, permissions, ...claims });
}

const endpoints: Endpoint[] = [];
const sockets: Socket[] = [];
afterEach(async () => {
  for (const one of sockets.splice(0)) await disconnect(one);
  for (const endpoint of endpoints.splice(0)) await endpoint.stop();
});

async function serve(param: string) {
  const users = socket({
    auth: { verifier: jsonVerifier, permissions: "permissions", param },
    connect: ({ token }) => ({ user: token.subject }),
  });
  const room = channel<AnyEvents, AssignsOf<typeof users>>()
    .join(() => {})
    .on("ping", (_ch, payload) => payload);
  const routes = users.channel("room:*", room).channel("realtime:*", room);
  const endpoint = createEndpoint({
    sockets: { "/socket": { socket: routes, longpoll: true, checkOrigin: false } },
    logger: silentLogger,
  });
  endpoints.push(endpoint);
  return { endpoint, ...(await endpoint.listen({ port: 0, host: "127.0.0.1" })) };
}

describe.each(phoenixVariants)("$name", ({ connect: open }) => {
  function connect(port: number, token: () => string): Socket {
    const client = open(port, { params: () => ({ token: token() }) });
    sockets.push(client);
    return client;
  }

  test("reconnects and joins with a new token after a revocation", async () => {
    const { port, endpoint } = await serve("token");
    let token = tokenOf("ada", { jti: "t1" });
    const client = connect(port, () => token);
    const channel = await joinTopic(client, "room:1");
    token = tokenOf("ada", { jti: "t2" });
    endpoint.revoke({ tokenId: "t1" });
    await until(() => endpoint.stats().connects_total >= 2, "the client has reconnected");
    await until(() => channel.state === "joined", "the client has joined again");
    // `connections` is not checked: the oldest client can open an unused long-poll session.
    expect(endpoint.stats()).toMatchObject({ revoked_closes_total: 1, channels: 1 });
  });

  test("receives `permission lost` for a channel, and does not join it again", async () => {
    const { port, endpoint } = await serve("token");
    const client = connect(port, () => tokenOf("ada"));
    const [lost, kept] = [await joinTopic(client, "room:1"), await joinTopic(client, "room:2")];
    const reasons: unknown[] = [];
    lost.onClose((payload?: unknown) => void reasons.push(payload));
    const permissions = { "room:2": ["join", "push"] };
    const renewal = kept.push("access_token", { access_token: tokenOf("ada", { permissions }) });
    expect((await outcome(renewal))[0]).toBe("ok");
    await until(() => reasons.length === 1, "the client has closed the channel");
    expect(reasons).toEqual([{ reason: "permission lost" }]);
    expect(lost.state).toBe("closed" satisfies Channel["state"]);
    expect(await outcome(kept.push("ping", {}))).toEqual(["ok", {}]);
    const denied = client.channel("room:3");
    expect(await outcome(denied.join())).toEqual(["error", { reason: "unauthorized" }]);
    denied.leave();
    expect(endpoint.stats()).toMatchObject({ channels: 1, lost_permissions_total: 1 });
  });
});

describe("the client of Supabase", () => {
  const clients: RealtimeClient[] = [];
  afterEach(async () => {
    for (const client of clients.splice(0)) await client.disconnect();
  });

  test("renews its token with setAuth, and loses the channels without permission", async () => {
    const { port, endpoint } = await serve("apikey");
    const client = new RealtimeClient(`ws://127.0.0.1:${port}/socket`, {
      transport: WebSocket as never,
      params: { apikey: tokenOf("ada") },
    });
    clients.push(client);
    const states = ["lobby", "den"].map((name) => {
      const seen: string[] = [];
      client.channel(name).subscribe((state) => void seen.push(state));
      return seen;
    });
    await until(() => states.every((seen) => seen.at(-1) === "SUBSCRIBED"), "both channels are subscribed");
    await client.setAuth(tokenOf("ada", { exp: nowS() + 1_200 }));
    await until(() => endpoint.stats().token_refreshes_total > 0, "the token is renewed");
    const permissions = { "realtime:lobby": ["join"] };
    await client.setAuth(tokenOf("ada", { permissions }));
    await until(() => endpoint.stats().channels === 1, "the server has closed the other channel");
    await until(() => states[1]?.at(-1) === "CLOSED", "the client has closed the channel");
    expect(states[0]).toEqual(["SUBSCRIBED"]);
    expect(endpoint.stats()).toMatchObject({ connections: 1, refused_refreshes_total: 0 });
  });
});
