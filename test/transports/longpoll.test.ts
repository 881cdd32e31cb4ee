import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { EndpointOptions } from "../../src/endpoint/endpoint-types.js";
import type { LongPollOptions } from "../../src/options/option-groups.js";
import type { ConnectRequest } from "../../src/sockets/connect-request.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { refuse, socket } from "../../src/sockets/socket-definition.js";
import { phoenixToken } from "../../src/system/phoenix-token.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { replyFrame as answer } from "../support/clients/channel-client.js";
import { askPoll } from "../support/clients/wire-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { ask } from "../support/http.js";
import { abandonedPoll, poller, pollWith, startPolling } from "../support/transports/poll-client.js";
import { joinWhenLet, waiting } from "../support/transports/poll-room.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const target = "/socket/longpoll?vsn=2.0.0";
const secret = "a secret of enough bytes for tests";

const connectRequests: ConnectRequest[] = [];
const users = socket({
  connect(request) {
    connectRequests.push(request);
    if (request.params.refuse !== undefined) return refuse({ status: 418, body: "teapot" });
    if (request.params.crash !== undefined) throw new Error("an error in connect");
    return { id: request.params.id };
  },
  // The value violates the types, to test the check of ids.
  id: ({ assigns }) => assigns.id as string | undefined,
});
const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join(joinWhenLet)
  .on("ping", (_ch, payload) => payload)
  .on("bytes", (ch) => ch.push("bytes", new Uint8Array([1])))
  .on("many", (ch) => {
    for (let i = 0; i < 3; i++) ch.push("n", { i });
  });

function serve(
  longpoll: LongPollOptions | true = true,
  mount: Partial<MountOptions> = {},
  options: Partial<EndpointOptions> = {},
) {
  connectRequests.length = 0;
  waiting.length = 0;
  const socketOptions = { socket: users.channel("room:*", room), longpoll, ...mount };
  return start({ sockets: { "/socket": socketOptions }, secretKeyBase: secret, ...options });
}

const joined = (topic = "room:1") => answer("1", "1", topic, "ok");
const join = ["1", "1", "room:1", "phx_join", {}];

describe("the first poll of a client", () => {
  it("opens a session, and gets a 410 with a token", async () => {
    const { port, endpoint } = await serve();
    const reply = await askPoll(port, `${target}&a[b]=1`, { headers: { "x-one": "1" } });
    expect(reply).toMatchObject({ http: 200, status: 410, token: expect.any(String), messages: [] });
    expect(reply.headers).toMatchObject({
      // Some proxies keep an answer without it until they have all chunks.
      "content-length": expect.any(String),
      "access-control-allow-origin": "*",
      "content-type": "application/json; charset=utf-8",
      "cache-control": "no-store",
      "x-simurgh-node": endpoint.name,
    });
    expect(connectRequests).toMatchObject([
      { transport: "longpoll", params: { vsn: "2.0.0", "a[b]": "1" }, authToken: undefined },
    ]);
    expect(connectRequests[0]?.info.headers).toMatchObject({ "x-one": "1" });
    expect(endpoint.stats()).toMatchObject({ connections: 1, connects_total: 1 });
  });

  it.each(["vsn=3.0.0", "vsn=2.0.0&refuse=1"])("is refused with 403: %s", async (query) => {
    const { port, endpoint } = await serve();
    const { headers, ...reply } = await askPoll(port, `/socket/longpoll?${query}`);
    expect(reply).toEqual({ http: 200, status: 403 });
    expect(headers["access-control-allow-origin"]).toBe("*");
    expect(endpoint.stats()).toMatchObject({ connections: 0, refused_connects_total: 1 });
  });

  it("gets a 500 if connect throws", async () => {
    const { port } = await serve();
    expect(await askPoll(port, `${target}&crash=1`)).toMatchObject({ http: 500, status: 500 });
  });

  it("gets a 500 above sessionsMax, until another session ends", async () => {
    const { port, endpoint } = await serve({ sessionsMax: 2 });
    const first = await askPoll(port, `${target}&id=first`);
    expect(first.status).toBe(410);
    expect((await askPoll(port, target)).status).toBe(410);
    expect(await askPoll(port, target)).toMatchObject({ http: 503, status: 500 });
    endpoint.disconnect("first");
    expect((await askPoll(port, target)).status).toBe(410);
  });

  it("passes the x-phoenix-authtoken header to connect only as authToken", async () => {
    const { port } = await serve();
    const headers = { "x-phoenix-authtoken": "plain text", "sec-websocket-protocol": "anything" };
    expect((await askPoll(port, target, { headers })).status).toBe(410);
    expect(connectRequests[0]?.authToken).toBe("plain text");
    expect(JSON.stringify(connectRequests[0]?.info.headers)).not.toContain("plain text");
  });

  it("gets a 404 if long poll is not enabled; long poll also works without WebSocket", async () => {
    const { port } = await start({ sockets: { "/a": users } });
    expect((await ask(port, "/a/longpoll")).status).toBe(404);
    const other = await serve({ path: "/lp" }, { websocket: false });
    expect((await askPoll(other.port, "/socket/lp?vsn=2.0.0")).status).toBe(410);
    expect((await ask(other.port, "/socket/websocket")).status).toBe(404);
  });
});

describe("a long poll", () => {
  it("returns queued messages in order", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    await client.post(["1", "2", "room:1", "many", {}]);
    const reply = await client.get();
    expect(reply).toMatchObject({ http: 200, status: 200 });
    expect(reply.messages?.map((text) => JSON.parse(text))).toEqual([
      joined(),
      ...[0, 1, 2].map((i) => ["1", null, "room:1", "n", { i }]),
    ]);
  });

  it("waits for messages", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    await client.get();
    const reply = client.messages();
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    endpoint.broadcast("room:1", "late", { x: 1 });
    expect(await reply).toEqual([[null, null, "room:1", "late", { x: 1 }]]);
  });

  it("returns 204 if no message arrives within windowMs", async () => {
    const { port } = await serve({ windowMs: 500 });
    const client = await startPolling(port);
    const { headers: _, ...reply } = await client.get();
    expect(reply).toEqual({ http: 200, status: 204, token: client.token, messages: [] });
  });

  it("returns the same token with a 204, so that a lost answer after it can be repeated", async () => {
    const { port } = await serve({ windowMs: 500 });
    const client = await startPolling(port);
    await client.post(join);
    const { token = "" } = await client.get();
    expect(await poller(port, target, token).get()).toMatchObject({ status: 204, token });
  });

  it("loses no messages if its client disconnects", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    const { token = "" } = await client.get();
    const poll = abandonedPoll(port, target, token);
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");
    await poll.abandon();
    await until(() => endpoint.stats().polls_waiting === 0, "the poll has ended");
    endpoint.broadcast("room:1", "late", {});
    expect(await client.messages()).toEqual([[null, null, "room:1", "late", {}]]);
  });

  it("uses the token in the header, not the one in the query", async () => {
    const { port } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    const other = await startPolling(port);
    const both = poller(port, `${target}&token=${other.token}`, client.token);
    const { messages, token } = await both.get();
    expect(messages).toHaveLength(1);
    await client.post(["1", "2", "room:1", "ping", {}]);
    const reply = await askPoll(port, `${target}&token=${token}`);
    expect(reply).toMatchObject({ status: 200 });
  });

  it("returns the same messages again until the client sends the token that came with them", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    const { token } = await client.get();

    endpoint.broadcast("room:1", "one", {});
    const one = await pollWith(port, token);
    endpoint.broadcast("room:1", "two", {});

    expect(await pollWith(port, token)).toMatchObject({ messages: one.messages, token: one.token });
    expect((await pollWith(port, one.token)).messages).toEqual(['[null,null,"room:1","two",{}]']);
  });

  it("that arrives late does not take the messages of the poll that waits", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);
    const { token: oldToken } = await client.get();
    endpoint.broadcast("room:1", "one", {});
    const { token } = await client.get();
    const waitingPoll = client.messages();
    await until(() => endpoint.stats().polls_waiting === 1, "the poll waits");

    expect(await pollWith(port, oldToken)).toMatchObject({ status: 204, token });
    endpoint.broadcast("room:1", "two", {});

    expect(await waitingPoll).toEqual([[null, null, "room:1", "two", {}]]);
  });

  it("returns each message once to a client that keeps its first token", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port);
    await client.post(join);

    const events: string[] = [];
    for (const next of ["one", "two", "three", "four"]) {
      const { messages = [] } = await until(async () => {
        const reply = await pollWith(port, client.token);
        return reply.status === 200 && reply;
      }, "an answer with messages");
      events.push(...messages.map((text) => JSON.parse(text)[3]));
      endpoint.broadcast("room:1", next, {});
    }

    expect(events).toEqual(["phx_reply", "one", "two", "three"]);
  });

  it("gets a 500 if its session is gone and the client may have joined a channel", async () => {
    const { port, endpoint } = await serve();
    const client = await startPolling(port, `${target}&id=u1`);
    await client.post(join);
    await client.get();

    endpoint.disconnect("u1");

    expect(await client.get()).toMatchObject({ http: 200, status: 500 });
    expect(endpoint.stats().connects_total).toBe(1);
  });
});

describe("the topics that nodes use for long poll", () => {
  it("cannot be joined by clients", async () => {
    const mount = { socket: users.channel("*", room), longpoll: true };
    const { port } = await start({ sockets: { "/socket": mount } });
    const client = await startPolling(port);
    const topics = ["phx_poll:n1@test", "phx_poll:other"];
    for (const topic of topics) await client.post(["1", "1", topic, "phx_join", {}]);
    const refused = topics.map((topic) => answer(null, "1", topic, "error", { reason: "unmatched topic" }));
    expect(await client.messages()).toEqual(refused);
  });
});

describe("a long-poll token", () => {
  const salt = "simurgh long poll /socket";

  it.each<[string, (token: string) => string]>([
    ["with an invalid format", () => "nonsense"],
    ["that is empty", () => ""],
    ["with a truncated signature", (token) => token.slice(0, -1)],
    ["with changed data", (token) => token.replace(/\.(.)/, (_, c) => `.${c === "A" ? "B" : "A"}`)],
    ["without a signature", (token) => token.split(".").slice(0, 2).join(".")],
    ["signed with another secret", () => phoenixToken({ secret: "x".repeat(20), salt }).sign(["n", "t"])],
    ["of another socket", () => phoenixToken({ secret, salt: `${salt}2` }).sign(["n", "t"])],
    ["of an unknown session", () => phoenixToken({ secret, salt }).sign(["n1@test", "gone"])],
  ])("%s starts a new session in a poll, and gets a 410 in a POST request", async (_what, change) => {
    const { port, endpoint } = await serve(true, {}, { name: "n1@test" });
    const client = await startPolling(port);
    await client.post(join);
    const forged = poller(port, target, change(client.token));
    expect((await forged.post(join)).status).toBe(410);
    const reply = await forged.get();
    expect(reply).toMatchObject({ status: 410, messages: [] });
    expect(reply.token).not.toBe(client.token);
    expect(endpoint.stats().connections).toBe(2);
    expect(await client.messages()).toEqual([joined()]);
  });

  it("expires after tokenMaxAgeS", async () => {
    const { port } = await serve({ tokenMaxAgeS: 100 });
    const client = await startPolling(port);
    const tokens = phoenixToken({ secret, salt });
    const verified = tokens.verify(client.token);
    const aged = (seconds: number) => {
      const signedAtSeconds = Date.now() / 1000 - seconds;
      return poller(port, target, tokens.sign(verified.ok ? verified.data : [], { signedAtSeconds }));
    };
    expect((await aged(90).post(join)).status).toBe(200);
    expect((await aged(110).post(join)).status).toBe(410);
  });

  it("is accepted if it was signed with an older secret of secretKeyBase", async () => {
    const { port } = await serve(true, {}, { secretKeyBase: ["b".repeat(20), "a".repeat(20)] });
    const client = await startPolling(port);
    expect(phoenixToken({ secret: "b".repeat(20), salt }).verify(client.token)).toMatchObject({ ok: true });
    const tokens = phoenixToken({ secret: "a".repeat(20), salt });
    const verified = phoenixToken({ secret: "b".repeat(20), salt }).verify(client.token);
    const old = poller(port, target, tokens.sign(verified.ok ? verified.data : []));
    expect((await old.post(join)).status).toBe(200);
  });

  it("requires secretKeyBase if the endpoint has a PubSub engine, and refuses a short one", async () => {
    const pubsub = (await memoryEngine().createCluster()).createAdapter();
    const sockets = { "/socket": { socket: users, longpoll: true } };
    await expect(start({ sockets, pubsub })).rejects.toMatchObject({ code: "endpoint_config_invalid" });
    await expect(start({ sockets, secretKeyBase: "short" })).rejects.toMatchObject({
      code: "token_config_invalid",
    });
    const { port } = await start({ sockets });
    expect((await askPoll(port, target)).status).toBe(410);
  });
});
