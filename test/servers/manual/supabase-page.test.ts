import { readFileSync } from "node:fs";
import { type RealtimeChannel, type RealtimeChannelOptions, RealtimeClient } from "@supabase/realtime-js";
import type { Endpoint } from "simurgh";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { bySecret, forge } from "../../support/auth/jwts.js";
import { ask } from "../../support/http.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const page = readFileSync(new URL("../../../docs/coming-from/supabase.md", import.meta.url), "utf8");
const blockOf = (language: string) =>
  new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "ms").exec(page)?.[1] ?? "";
const secret = "a secret of Supabase of at least 32 bytes";

const token = (claims: object, forS = 600) => {
  const nowS = Math.floor(Date.now() / 1_000);
  return forge({ alg: "HS256" }, { iat: nowS, exp: nowS + forS, ...claims }, bySecret(secret));
};
const anon = token({ role: "anon" });
const user = token({ role: "authenticated", sub: "ada" });

describe.skipIf(requireServer("pg_ctlcluster").missing)("the server for the clients of Supabase", () => {
  let database: TestDatabase;
  let endpoint: Endpoint;
  let port = 0;
  const clients: RealtimeClient[] = [];
  beforeAll(async () => {
    database = await createDatabase();
    // As at Supabase. PostgreSQL 12 has `gen_random_uuid()` only with this extension.
    await database.client.query("create extension pgcrypto");
    await database.client.query(blockOf("sql"));
    vi.stubEnv("DATABASE_URL", database.url);
    vi.stubEnv("SUPABASE_JWT_SECRET", secret);
    ({ endpoint } = await import("../../../examples/conformance/src/supabase.js"));
    ({ port } = await endpoint.listen({ port: 0, host: "127.0.0.1" }));
  });
  afterEach(async () => {
    for (const client of clients.splice(0)) await client.disconnect();
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await endpoint.stop();
    await database.end();
  });

  async function connect(accessToken?: string) {
    const client = new RealtimeClient(`ws://127.0.0.1:${port}/realtime/v1`, {
      transport: WebSocket as never,
      params: { apikey: anon },
    });
    clients.push(client);
    if (accessToken !== undefined) await client.setAuth(accessToken);
    return client;
  }

  /** Subscribes. Resolves with the received broadcasts, or with the refusal. */
  async function open(client: RealtimeClient, topic: string, config: RealtimeChannelOptions["config"] = {}) {
    const received: { payload?: unknown; meta?: object }[] = [];
    const states: string[] = [];
    const channel: RealtimeChannel = client.channel(topic, { config });
    channel.on("broadcast", { event: "*" }, (message) => void received.push(message));
    channel.subscribe(
      (state, cause) => void states.push(cause === undefined ? state : `${state} ${cause.message}`),
    );
    await until(() => states.length > 0, "the channel is subscribed or refused");
    return { channel, received, states };
  }
  const message = (n: number) => ({ type: "broadcast", event: "test", payload: { n } }) as const;
  const numbers = (received: readonly { payload?: unknown }[]) =>
    received.map(({ payload }) => Object(payload).n);

  it("broadcasts to others, with self and ack", async () => {
    const first = await open(await connect(), "public:1");
    const second = await open(await connect(), "public:1", { broadcast: { self: true, ack: true } });
    expect(await second.channel.send(message(1))).toBe("ok");
    await first.channel.send(message(2));
    await until(() => first.received.length === 1 && second.received.length === 2, "all broadcasts");
    expect([numbers(first.received), numbers(second.received)]).toEqual([[1], [1, 2]]);
  });

  it("tracks presences", async () => {
    const { channel } = await open(await connect(), "public:2", { presence: { key: "ada" } });
    expect(await channel.track({ mood: "good" })).toBe("ok");
    const other = await open(await connect(), "public:2", { presence: { enabled: true } });
    await until(() => other.channel.presenceState().ada, "the presence of ada");
    expect(other.channel.presenceState().ada).toMatchObject([{ mood: "good" }]);
    expect(await channel.track({ mood: "glad" })).toBe("ok");
    await until(() => JSON.stringify(other.channel.presenceState()).includes("glad"), "the update");
    expect(await channel.untrack()).toBe("ok");
    await until(() => other.channel.presenceState().ada === undefined, "ada is untracked");
  });

  it("lets only signed-in users into private channels", async () => {
    const config = { private: true, broadcast: { ack: true } };
    expect((await open(await connect(), "team", config)).states[0]).toContain("CHANNEL_ERROR Unauthorized");
    // The server decides by the topic: a client cannot avoid the check.
    expect((await open(await connect(), "team")).states[0]).toContain("CHANNEL_ERROR Unauthorized");
    const first = await open(await connect(user), "team", config);
    const second = await open(await connect(user), "team", config);
    expect(await first.channel.send(message(1))).toBe("ok");
    await until(() => second.received.length === 1, "the broadcast");
  });

  it("closes a private channel when its token expires, but not if it was renewed", async () => {
    const short = token({ role: "authenticated", sub: "ada" }, 2);
    const renewed = await connect(short);
    const [kept, expired] = [await open(renewed, "team"), await open(await connect(short), "team")];
    await renewed.setAuth(user);
    await until(() => expired.states.at(-1) !== "SUBSCRIBED", "the channel is closed");
    expect(kept.states).toEqual(["SUBSCRIBED"]);
  });

  it("replays what realtime.send() has sent", async () => {
    const { client } = database;
    const first = await open(await connect(user), "team", { private: true });
    const since = Date.now() - 5_000;
    for (const n of [1, 2, 3]) await client.query("select realtime.send($1, 'test', 'team')", [{ n }]);
    await until(() => first.received.length === 3, "the messages of the database");
    const replay = { since, limit: 2 };
    const second = await open(await connect(user), "team", { private: true, broadcast: { replay } });
    await until(() => second.received.length === 2, "the replayed messages");
    await client.query("select realtime.send($1, 'test', 'team')", [{ n: 4 }]);
    await until(() => second.received.length === 3, "a new message");
    expect(numbers(second.received)).toEqual([2, 3, 4]);
    expect(second.received).toMatchObject([{ meta: { replayed: true } }, { meta: { replayed: true } }, {}]);
  });

  it("sends with httpSend, and with the documented request", async () => {
    const { received } = await open(await connect(), "public:3");
    const sender = (await connect()).channel("public:3");
    expect(await sender.httpSend("test", { n: 1 })).toEqual({ success: true });
    const body = JSON.stringify({ messages: [{ topic: "public:3", event: "test", payload: { n: 2 } }] });
    const path = "/realtime/v1/api/broadcast";
    expect((await ask(port, path, { method: "POST", headers: { apikey: anon }, body })).status).toBe(202);
    await until(() => received.length === 2, "both broadcasts");
    expect(numbers(received)).toEqual([1, 2]);
    await expect((await connect()).channel("team").httpSend("test", { n: 3 })).rejects.toThrow("forbidden");
  });

  it("lets no user post the events of the server", async () => {
    const ada = await open(await connect(user), "board", { private: true });
    const headers = { authorization: `Bearer ${token({ role: "authenticated", sub: "bob" })}` };
    const post = async (event: string, n: number) => {
      const body = JSON.stringify({ messages: [{ topic: "realtime:board", event, payload: message(n) }] });
      return (await ask(port, "/realtime/v1/api/broadcast", { method: "POST", headers, body })).status;
    };

    for (const event of ["stored", "presence_state", "system"]) expect(await post(event, 1), event).toBe(403);
    expect(await post("broadcast", 2)).toBe(202);

    await until(() => ada.received.length > 0, "the broadcast");
    expect(numbers(ada.received)).toEqual([2]);
  });

  it("shows who has tracked a presence, whatever key the client has chosen", async () => {
    const bob = await connect(token({ role: "authenticated", sub: "bob" }));
    const { channel } = await open(bob, "desk", { presence: { key: "ada", enabled: true } });

    await channel.track({ sub: "ada" });

    expect(await until(() => channel.presenceState().ada, "the presence")).toMatchObject([{ sub: "bob" }]);
  });
});
