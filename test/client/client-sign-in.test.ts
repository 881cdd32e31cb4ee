import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { type ConnectOptions, connect } from "../../src/client.js";
import { channel, refuse, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { speedUpTime } from "../support/fast-time.js";
import { until } from "../support/wait.js";

const start = useEndpoints();

const verifier: TokenVerifier = {
  verify: (token) => {
    const issuedAtS = Date.now() / 1_000;
    const expiresAtS = issuedAtS + (token === "brief" ? 8 : 3_600);
    return { ok: true, token: { subject: token, issuedAtS, expiresAtS, claims: {} } };
  },
};

/** An endpoint that stops would wait for a handler that hangs. */
const hanging: (() => void)[] = [];
afterEach(() => {
  for (const finish of hanging.splice(0)) finish();
});

const inbox = channel<object, { user: string }>()
  .join((ch) => ({ user: ch.assigns.user }))
  .on("never", () => new Promise<void>((finish) => hanging.push(finish)));

const bySession = socket({
  connect: ({ params: { session = "guest" } }) =>
    session.startsWith("bad") ? refuse({ reason: `${session} has expired` }) : { user: session },
  id: () => "all",
}).channel("inbox", inbox);
const byToken = socket({
  auth: { verifier, warningLeadMs: 60_000 },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
}).channel("inbox", inbox);

async function open(path: "/session" | "/token", options: ConnectOptions) {
  const { port, endpoint } = await start({
    sockets: { "/session": { socket: bySession, longpoll: true }, "/token": byToken },
    secretKeyBase: "a".repeat(64),
  });
  const client = connect<typeof byToken>(`ws://127.0.0.1:${port}${path}`, {
    transport: WebSocket,
    ...options,
  });
  onTestFinished(() => client.disconnect());

  const changes: string[] = [];
  client.onStatus(() => changes.push(`${client.status} ${client.error?.reason ?? ""}`.trim()));
  const handle = client.channel("inbox");
  return { endpoint, client, changes, handle, joined: handle.join() };
}

beforeEach(() => {
  const spies = [vi.spyOn(console, "warn"), vi.spyOn(console, "error")];
  for (const spy of spies) spy.mockImplementation(() => {});
  return () => vi.restoreAllMocks();
});

class Blocked {
  constructor() {
    throw new Error("no WebSockets");
  }
}

describe("a client that the server refuses", () => {
  it.each([
    ["a WebSocket", {}],
    ["long polling", { transport: Blocked, longPollFallbackMs: 1_000 }],
  ])("tells each reason once, and keeps trying, over %s", async (_way, options) => {
    let session = "bad 1";
    const params = () => ({ session });
    const { endpoint, client, changes, joined } = await open("/session", { ...options, params });

    await until(() => endpoint.stats().refused_connects_total >= 2 && client.error, "two attempts");
    expect(client.error).toMatchObject({ isRefused: true, reason: "bad 1 has expired" });

    session = "bad 2";
    await until(() => client.error?.reason === "bad 2 has expired", "the next reason", 10_000);

    session = "ada";
    await client.renewToken();
    expect(await joined).toEqual({ user: "ada" });
    expect(changes).toEqual([
      "connecting bad 1 has expired",
      "connecting bad 2 has expired",
      "connecting",
      "open",
    ]);
  });

  it("does not take a later outage for a refusal", async () => {
    speedUpTime(5);
    const { endpoint, client } = await open("/session", { params: { session: "bad" } });
    await until(() => client.error?.isRefused, "the refusal");

    await endpoint.stop();
    await until(() => client.error?.message.startsWith("cannot connect"), "the outage", 10_000);
    expect(client.error?.isRefused).toBeUndefined();
  });
});

it("a client whose node has drained doesn't blame its settings", async () => {
  speedUpTime(5);
  const { endpoint, client, joined } = await open("/session", {});
  await joined;

  await endpoint.drain();
  await endpoint.stop();
  const { message } = await until(() => client.error, "the explanation");
  expect(message).toMatch(/^cannot connect to \S+ \(.*\): the client keeps trying$/);
});

it("the function `params` is called for each connection, and leaves out what it does not know", async () => {
  let session: string | undefined;
  const { endpoint, handle, joined } = await open("/session", { params: () => ({ session }) });
  expect(await joined).toEqual({ user: "guest" });

  session = "ada";
  endpoint.disconnect("all");
  await until(() => handle.reply?.user === "ada", "the next connection has the session");
});

it("an object of `params` is read once", async () => {
  const params = { session: "ada" };
  // It runs between the call of `connect` and the connection.
  const token = () => void Object.assign(params, { session: "omar" });
  const { joined } = await open("/session", { params, token });

  expect(await joined).toEqual({ user: "ada" });
});

describe("a sign-out", () => {
  function noSession(): never {
    throw new Error("no session");
  }

  it.each([
    ["throws", noSession, "connection lost"],
    ["returns null", () => null, "another user has signed in"],
    ["returns undefined", () => undefined, "another user has signed in"],
  ])("closes the user's connection if the function `token` %s", async (_how, signedOut, reason) => {
    const token = vi.fn<NonNullable<ConnectOptions["token"]>>(() => "ada");
    const { endpoint, client, handle, joined } = await open("/token", { token });
    await joined;
    const ofAda = handle.push("never");

    token.mockImplementation(signedOut);
    await client.renewToken();
    expect(client.status).toBe("connecting");
    await expect(ofAda).rejects.toMatchObject({ reason });
    await until(() => endpoint.stats().connections === 0 && client.error, "the connection is closed");

    token.mockImplementation(() => "omar");
    await client.renewToken();
    await until(() => handle.reply?.user === "omar", "the next user has joined");
  });

  it("is not assumed if the function fails before the token expires", async () => {
    speedUpTime(5);
    const token = vi.fn<() => string>(noSession).mockReturnValueOnce("brief");
    const { endpoint, client, joined } = await open("/token", { token });
    await joined;

    await until(() => client.error, "the renewal has failed");
    expect([client.status, endpoint.stats().connections]).toEqual(["open", 1]);
  });
});
