import { describe, expect, it } from "vitest";
import type { TokenLifeOptions } from "../../src/auth/auth-options.js";
import type { TokenVerifier, Verification } from "../../src/auth/token.js";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { type FakeClient, handshake, heads, startNode, tryConnect, turn } from "../support/channels/node.js";
import { slowTest } from "../support/rounds.js";

const DAY_S = 86_400;

/** Starts a node with tokens, and records the channels that end. */
async function start(options: TokenLifeOptions & { verifier?: TokenVerifier; required?: boolean } = {}) {
  const ends: string[] = [];
  const users = socket({
    auth: { verifier: jsonVerifier, ...options },
    connect: () => ({}),
  });
  const room = channel<AnyEvents, AssignsOf<typeof users>>()
    .join(() => {})
    .on("ping", (_ch, payload) => payload)
    .on("new_msg", () => ({}))
    .terminate((ch, { kind }) => void ends.push(`${ch.topic} ${kind}`));
  const node = await startNode(users.channel("room:*", room), {
    checkOrigin: false,
    // These clients are silent for weeks.
    websocket: { timeoutMs: 100 * DAY_S * 1_000 },
  });
  const nowS = node.clock.now() / 1_000;
  const token = (claims: Claims = {}) => jsonToken({ sub: "ada", iat: nowS, exp: nowS + 120, ...claims });
  return {
    ...node,
    nowS,
    ends,
    token,
    connectWith: (claims: Claims = {}) => node.connect(withToken(token(claims))),
  };
}

/** Sends a new token on a topic. Returns the messages that the client receives. */
async function renew(client: FakeClient, text: unknown, topic = "phoenix", joinRef: string | null = null) {
  client.send([joinRef, "r", topic, "access_token", { access_token: text } as never]);
  return client.received();
}

const reply = (status: string, response: object, topic = "phoenix", joinRef: string | null = null) => [
  joinRef,
  "r",
  topic,
  "phx_reply",
  { status, response },
];

describe("a connection with auth", () => {
  it("receives token_expiring one minute before the expiry, and is closed with 4001 after it", async () => {
    const node = await start();
    const client = await node.connectWith();
    await client.join("room:1");
    await node.clock.advance(59_000);
    expect(await client.received()).toEqual([]);
    await node.clock.advance(1_000);
    expect(await client.received()).toEqual([
      [null, null, "phoenix", "token_expiring", { expires_at: node.nowS + 120, expires_in_ms: 60_000 }],
    ]);
    await node.clock.advance(59_000);
    expect(client.sink.closing).toBeUndefined();
    await node.clock.advance(2_000);
    await turn();
    expect(client.sink.closing).toEqual({ code: 4001, reason: "token expired" });
    expect(node.ends).toEqual(["room:1 closed"]);
    expect(node.core.counters).toMatchObject({ connections: 0, expired_closes_total: 1 });
  });

  it("receives token_expiring immediately if the token expires soon, and never with warningLeadMs 0", async () => {
    const node = await start();
    const client = await node.connectWith({ iat: node.nowS - 120, exp: node.nowS + 10 });
    await node.clock.advance(1_000);
    expect(heads(await client.received())).toEqual(["null null phoenix token_expiring"]);
    const quiet = await start({ warningLeadMs: 0 });
    const other = await quiet.connectWith();
    await quiet.clock.advance(119_000);
    expect(await other.received()).toEqual([]);
    await quiet.clock.advance(2_000);
    expect(other.sink.closing?.code).toBe(4001);
  });

  it("receives token_expiring after half of a short lifetime", async () => {
    const node = await start();
    const client = await node.connectWith({ exp: node.nowS + 60 });
    await node.clock.advance(29_000);
    expect(await client.received()).toEqual([]);
    await node.clock.advance(1_000);
    expect(heads(await client.received())).toEqual(["null null phoenix token_expiring"]);
  });

  it("can stay open longer than the longest timer of Node, with one timer for all connections", async () => {
    const node = await start();
    const timers = node.clock.pending;
    const client = await node.connectWith({ exp: node.nowS + 40 * DAY_S, iat: node.nowS + 27 * DAY_S });
    for (let i = 0; i < 10; i++) await node.connectWith();
    expect(node.clock.pending).toBe(timers);
    node.clock.skip(40 * DAY_S * 1_000 - 60_000);
    await node.clock.advance(1_000);
    expect(heads(await client.received())).toEqual(["null null phoenix token_expiring"]);
    expect(client.sink.closing).toBeUndefined();
    await node.clock.advance(60_000);
    expect(client.sink.closing?.code).toBe(4001);
  });

  it("is closed 14 days after the token was issued, and older tokens are refused", async () => {
    const node = await start();
    const token = node.token({ iat: node.nowS - 15 * DAY_S, exp: node.nowS + DAY_S });
    const old = await tryConnect(node, handshake(withToken(token)));
    expect(old).toMatchObject({ kind: "refused", token: "expired", answer: { status: 401 } });
    const fix = "it was issued too long ago: increase auth.lifetimeMaxS of createEndpoint";
    expect(node.logger.lines.at(-1)?.fields).toMatchObject({ reason: "token expired", fix });
    const client = await node.connectWith({ exp: undefined as never });
    node.clock.skip(14 * DAY_S * 1_000);
    await node.clock.advance(2_000);
    expect(client.sink.closing?.code).toBe(4001);
  });

  slowTest("is closed once if thousands of tokens expire at the same time", async () => {
    const node = await start({ warningLeadMs: 0 });
    const clients = await Promise.all(Array.from({ length: 2_500 }, () => node.connectWith()));
    await node.clock.advance(121_000);
    for (let i = 0; i < 4; i++) await turn();
    expect(clients.filter(({ sink }) => sink.closing?.code === 4001)).toHaveLength(2_500);
    expect(node.core.counters).toMatchObject({ connections: 0, expired_closes_total: 2_500 });
  });

  it("does not expire without a token if `required` is false", async () => {
    const node = await start({ required: false, permissions: "permissions" });
    const guest = await node.connect();
    expect(heads(await guest.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    node.clock.skip(30 * DAY_S * 1_000);
    await node.clock.advance(2_000);
    expect(guest.sink.closing).toBeUndefined();
    const late = { iat: node.nowS + 30 * DAY_S, exp: node.nowS + 31 * DAY_S };
    expect(await renew(guest, node.token(late))).toEqual([reply("error", { reason: "token other subject" })]);
  });
});

describe("renewing a token", () => {
  it("works on the topic phoenix, and causes another warning before the new expiry", async () => {
    const node = await start();
    const client = await node.connectWith();
    await node.clock.advance(60_000);
    await client.received();
    const answer = await renew(client, node.token({ exp: node.nowS + 300 }));
    expect(answer).toEqual([reply("ok", { expires_at: node.nowS + 300 })]);
    await node.clock.advance(180_000);
    expect(heads(await client.received())).toEqual(["null null phoenix token_expiring"]);
    await node.clock.advance(62_000);
    expect(client.sink.closing?.code).toBe(4001);
    expect(node.core.counters.token_refreshes_total).toBe(1);
  });

  it("works on any channel, without calling a handler", async () => {
    const node = await start();
    const client = await node.connectWith();
    await client.join("room:1", "4");
    const answer = await renew(client, node.token({ exp: node.nowS + 300 }), "room:1", "4");
    expect(answer).toEqual([reply("ok", { expires_at: node.nowS + 300 }, "room:1", "4")]);
    expect(await renew(client, node.token(), "room:1", "3")).toEqual([]);
    expect(await renew(client, node.token(), "room:2", "4")).toEqual([
      reply("error", { reason: "unmatched topic" }, "room:2"),
    ]);
    expect(node.core.counters.channel_crashes_total).toBe(0);
  });

  it.each([
    ["nothing", undefined, "token missing"],
    ["null", null, "token missing"],
    ["an empty string", "", "token missing"],
    ["a number", 7, "token missing"],
    ["an array", [], "token missing"],
    ["an invalid token", "nonsense", "token invalid"],
    ["a string that is too long", "x".repeat(8_193), "token too large"],
    ["a token of another user", jsonToken({ sub: "grace", exp: 9_999_999_999 }), "token other subject"],
    ["a token without a subject", jsonToken({ exp: 9_999_999_999 }), "token other subject"],
    ["an expired token", jsonToken({ sub: "ada", exp: 1 }), "token expired"],
  ])("with %s is refused, and the old token stays valid", async (_what, text, reason) => {
    const node = await start();
    const client = await node.connectWith();
    expect(await renew(client, text)).toEqual([reply("error", { reason })]);
    expect(client.sink.closing).toBeUndefined();
    await node.clock.advance(122_000, turn);
    expect(client.sink.closing?.code).toBe(4001);
  });

  it.each([["[]"], ["7"], ["null"], ['"text"'], ['{"__proto__":{"access_token":"x"}}']])(
    "with a payload of %s is refused",
    async (payload) => {
      const node = await start();
      const client = await node.connectWith();
      client.send(`[null,"r","phoenix","access_token",${payload}]`);
      expect(await client.received()).toEqual([reply("error", { reason: "token missing" })]);
    },
  );

  it("on several channels verifies the same token once, and different tokens in sequence", async () => {
    const checked: string[] = [];
    const release: ((verification: Verification) => void)[] = [];
    const node = await start({
      verifier: {
        verify(text) {
          checked.push(text);
          if (checked.length === 1) return jsonVerifier.verify(text);
          return new Promise((resolve) => release.push(resolve));
        },
      },
    });
    const client = await node.connectWith();
    for (const topic of ["1", "2", "3"]) await client.join(`room:${topic}`, topic);
    const [one, two] = [node.token({ jti: "1" }), node.token({ jti: "2" })];
    for (const topic of ["1", "2", "3"]) await renew(client, one, `room:${topic}`, topic);
    for (const text of [two, "a", "b", "c", "d"]) await renew(client, text);
    expect(checked).toEqual([node.token(), one]);
    release[0]?.(await jsonVerifier.verify(one));
    expect(heads(await client.received())).toEqual([1, 2, 3].map((n) => `${n} r room:${n} phx_reply ok`));
    expect(checked.slice(2)).toEqual([two]);
    expect(client.session.ended).toBe(false);
  });

  it("is refused while four other tokens are verified", async () => {
    let connected = false;
    const verifier: TokenVerifier = {
      verify: (text) => (connected ? new Promise(() => {}) : jsonVerifier.verify(text)),
    };
    const node = await start({ verifier });
    const client = await node.connectWith();
    connected = true;
    for (const text of ["1", "2", "3", "4"]) expect(await renew(client, text)).toEqual([]);
    expect(await renew(client, "5")).toEqual([reply("error", { reason: "too many tokens" })]);
  });

  it("keeps the connection open for a limited time while the new token is verified", async () => {
    let connected = false;
    const release: ((verification: Verification) => void)[] = [];
    const verifier: TokenVerifier = {
      verify: (text) =>
        connected ? new Promise((resolve) => release.push(resolve)) : jsonVerifier.verify(text),
    };
    const node = await start({ verifier, warningLeadMs: 0 });
    const [quick, slow] = [await node.connectWith(), await node.connectWith()];
    connected = true;
    await node.clock.advance(119_000);
    const text = node.token({ exp: node.nowS + 300 });
    for (const client of [quick, slow]) await renew(client, text);
    await node.clock.advance(5_000, turn);
    release[0]?.(await jsonVerifier.verify(text));
    expect(heads(await quick.received())).toEqual(["null r phoenix phx_reply ok"]);
    await node.clock.advance(10_000, turn);
    expect(quick.sink.closing).toBeUndefined();
    expect(slow.sink.closing?.code).toBe(4001);
  });

  it("is refused as unavailable if the verifier fails or times out", async () => {
    const results: Record<string, () => Promise<Verification>> = {
      crash: () => Promise.reject(new Error("boom")),
      hang: () => new Promise(() => {}),
    };
    const node = await start({
      verifier: { verify: (text) => results[text]?.() ?? jsonVerifier.verify(text) },
    });
    const client = await node.connectWith();
    const unavailable = [reply("error", { reason: "token unavailable" })];
    expect(await renew(client, "crash")).toEqual(unavailable);
    expect(await renew(client, "hang")).toEqual([]);
    await node.clock.advance(10_000);
    expect(await client.received()).toEqual(unavailable);
    expect(JSON.stringify(node.logger.lines)).toContain("boom");
  });

  it("writes no token to the log", async () => {
    const node = await start();
    const client = await node.connectWith({ secret: "s3cret" });
    for (const text of [
      "s3cret",
      node.token({ sub: "s3cret" }),
      jsonToken({ sub: "ada", exp: 1, s3cret: 1 }),
    ])
      for (let i = 0; i < 5; i++) await renew(client, text);
    await node.clock.advance(200_000);
    expect(JSON.stringify(node.logger.lines)).not.toContain("s3cret");
  });
});
