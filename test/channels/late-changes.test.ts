import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { openSession } from "../../src/sockets/connect.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { FakeSink } from "../support/channels/fake-sink.js";
import {
  type FakeClient,
  type FakeNode,
  handshake,
  startNodeOn,
  tryConnect,
  turn,
} from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";

const ALL = { "room:*": ["*"] };
let node: FakeNode;
let handled: string[];
/** Resolves the pending schema or handler. */
let proceed: () => void;

async function start(socketsPerUserMax = 10): Promise<void> {
  handled = [];
  const gate = new Promise<void>((resolve) => {
    proceed = resolve;
  });
  const users = socket({
    auth: { verifier: jsonVerifier, permissions: "permissions" },
    connect: ({ token }) => ({ user: token.subject }),
    id: ({ assigns }) => `users_socket:${assigns.user}`,
  });
  const slowSchema = {
    "~standard": { version: 1, vendor: "test", validate: (value: unknown) => gate.then(() => ({ value })) },
  } as const;
  const handler = (name: string) => () => void handled.push(name);
  const room = channel<AnyEvents, AssignsOf<typeof users>>()
    .join(() => {})
    .on("slow", () => gate)
    .on("quick", handler("quick"))
    .on("checked", slowSchema, handler("checked"));
  const guarded = channel<AnyEvents, AssignsOf<typeof users>>().join(slowSchema, () => {
    handled.push("join");
    return {};
  });
  const guards = { limits: { socketsPerUserMax }, trustedProxies: undefined };
  const options = { checkOrigin: false, longpoll: true, guards };
  node = await startNodeOn(
    new FakeAdapter(),
    users.channel("room:*", room).channel("guarded:*", guarded),
    options,
  );
}

/** A stop waits for a sign-out from the node's first second. */
const stop = () => Promise.all([node.core.stop(), node.clock.advance(1_200, turn)]);

afterEach(stop);

const token = (claims: Claims = {}) =>
  jsonToken({ sub: "ada", jti: "t1", iat: node.clock.now() / 1_000 - 5, permissions: ALL, ...claims });

async function openPoll() {
  const headers = { host: "app.example:4000", "x-phoenix-authtoken": token() };
  const request = handshake({ transport: "longpoll", target: "/socket/longpoll?vsn=2.0.0", headers });
  const answer = await node.core.longPolls[0]?.answer(request, (async function* () {})());
  return { http: answer?.status, ...JSON.parse(answer?.body ?? "") };
}

describe("a long-poll session", () => {
  it("counts toward the limit of its user as soon as it is open", async () => {
    await start(1);
    expect(await openPoll()).toMatchObject({ status: 410 });
    expect(await openPoll()).toMatchObject({ status: 500, http: 429 });
    expect(node.core.counters.connections).toBe(1);
  });

  it("is refused with 503 if a concurrent session has taken the last permit", async () => {
    await start(1);
    const [first, second] = await Promise.all([openPoll(), openPoll()]);
    expect(first).toMatchObject({ status: 410 });
    expect(second).toEqual({ http: 503, status: 500 });
    await node.clock.advance(60_000);
    expect(node.core.counters.connections).toBe(0);
  });

  it.each<[string, () => unknown]>([
    ["its token is revoked", () => node.core.revoke({ tokenId: "t1" })],
    ["its user is revoked", () => node.core.revoke({ user: "ada" })],
    ["the node stops", () => node.core.stop()],
  ])("ends if %s at any time while it opens", async (_what, change) => {
    for (let moment = 0; moment < 30; moment++) {
      await start();
      const reply = openPoll();
      for (let passed = 0; passed < moment; passed++) await undefined;
      change();
      await node.clock.advance(200, turn);
      await reply;
      expect(node.core.counters.connections, `after ${moment} microtasks`).toBe(0);
      await stop();
    }
  });
});

describe("a WebSocket", () => {
  it("is closed with 4003 if its token is revoked between the handshake and the start of the session", async () => {
    await start();
    const decision = await tryConnect(node, handshake(withToken(token())));
    node.core.revoke({ user: "ada" });
    await node.clock.advance(200);
    if (decision.kind === "refused") throw new Error("the handshake was refused");
    const sink = new FakeSink();
    openSession(node.mount, decision, sink);
    expect(sink.closing).toEqual({ code: 4003, reason: "token revoked" });
  });
});

describe("a waiting message", () => {
  const push = (event: string) => [null, event, "room:1", event, {}];

  it.each([
    ["a running handler", "slow", "quick"],
    ["an async schema", "checked", undefined],
  ])("is not handled if the token is revoked during %s", async (_where, first, second) => {
    await start();
    const client = await node.connect(withToken(token()));
    await client.join("room:1");
    client.send(push(first));
    if (second !== undefined) client.send(push(second));
    node.core.revoke({ user: "ada" });
    await node.clock.advance(200);
    expect(client.sink.closing?.code).toBe(4003);
    proceed();
    await turn();
    expect(handled).toEqual([]);
  });

  describe.each<[string, (client: FakeClient) => void]>([
    ["a running handler", (client) => [push("slow"), push("quick")].forEach(client.send, client)],
    ["an async schema", (client) => client.send(push("checked"))],
    [
      "a join",
      (client) => [["2", "2", "guarded:1", "phx_join", {}], push("quick")].forEach(client.send, client),
    ],
  ])("behind %s, whose client has gone,", (_where, queue) => {
    it.each<[string, boolean, () => unknown]>([
      ["is handled if nothing changes", true, () => {}],
      ["is handled if another user is revoked", true, () => node.core.revoke({ user: "omar" })],
      ["isn't if its user is revoked", false, () => node.core.revoke({ user: "ada" })],
      ["isn't if its token is revoked", false, () => node.core.revoke({ tokenId: "t1" })],
      ["isn't if its socket is revoked", false, () => node.core.revoke({ socketId: "users_socket:ada" })],
      [
        "isn't if all are revoked",
        false,
        () => node.core.revoke({ issuedBefore: new Date(node.clock.now()) }),
      ],
      ["isn't if its token expires", false, () => node.clock.advance(3_000, turn)],
    ])("%s", async (_what, isHandled, change) => {
      await start();
      const claims = { permissions: { "*": ["*"] }, exp: node.clock.now() / 1_000 + 2 };
      const client = await node.connect(withToken(token(claims)));
      await client.join("room:1");
      queue(client);
      client.hangUp();
      await node.clock.advance(200, turn);

      await change();
      await node.clock.advance(200, turn);
      proceed();
      await turn();
      expect(handled.length > 0).toBe(isHandled);
    });
  });

  it("is handled only if it is permitted by a token that was renewed meanwhile", async () => {
    await start();
    const client = await node.connect(withToken(token({ permissions: { "room:1": ["join", "push"] } })));
    await client.join("room:1");
    for (const event of ["slow", "quick", "checked"]) client.send(push(event));
    const renewed = token({ permissions: { "room:1": ["join", "push:checked"] } });
    client.send([null, "r", "phoenix", "access_token", { access_token: renewed }]);
    await client.received();
    proceed();
    expect(await client.received()).toContainEqual([
      "1",
      "quick",
      "room:1",
      "phx_reply",
      { status: "error", response: { reason: "unauthorized" } },
    ]);
    expect(handled).toEqual(["checked"]);
  });
});

it.each(["open", "closed"])("a revoked token may not be tracked, if its connection was %s", async (state) => {
  await start();
  const client = await node.connect(withToken(token()));
  if (state === "closed") client.hangUp();
  expect(client.session.mayTrack("room:1")).toBe(true);

  node.core.revoke({ user: "ada" });
  await node.clock.advance(200);
  expect(client.session.mayTrack("room:1")).toBe(false);
});

describe("a join with an async schema", () => {
  it("does not call the join handler if the token is revoked during validation", async () => {
    await start();
    const client = await node.connect(withToken(token({ permissions: { "*": ["*"] } })));
    client.send(["1", "1", "guarded:1", "phx_join", {}]);
    node.core.revoke({ user: "ada" });
    await node.clock.advance(200);
    proceed();
    await turn();
    expect(handled).toEqual([]);
    expect(node.core.counters.channels).toBe(0);
  });
});
