import { describe, expect, it } from "vitest";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { channel, error, type SocketAuth, socket } from "../../src/index.js";
import { pass, settled } from "../simulator/pages/time.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { useSimulatedClient } from "../support/clients/simulated-client.js";
import { delay } from "../support/rooms/room-cluster.js";

const start = useSimulatedClient();

interface Setup {
  auth?: Omit<SocketAuth, "verifier" | "required">;
  assigns?: object;
  lifetimeS?: number;
  sub?: string;
}

/** A page whose list has one note. */
async function open({ auth, assigns, ...options }: Setup = {}) {
  const server = { joins: 0, orders: 0, isLocked: false };
  const shop = channel<{ note: object }>()
    .join(() => (server.isLocked ? error({ reason: "locked" }) : { join: ++server.joins }))
    .on("note", (ch) => ch.push("note", {}))
    .on("order", z.object({ ms: z.number().default(0) }), async (_ch, { ms }) => {
      server.orders++;
      await delay(ms);
      return { isDone: true };
    });
  const app = socket({
    auth: { verifier: jsonVerifier, ...auth },
    connect: ({ token, params }) => ({ role: token.claims.role, tenant: params.tenant, ...assigns }),
  }).channel("shop:*", shop);

  const started = await start(app, options);
  const joinParams = { shelf: 1 };
  const page = bindChannel(started.client, "shop:1", () => joinParams);
  const lengths: number[] = [];
  page.eventList("note").subscribe(({ length }) => length === lengths.at(-1) || lengths.push(length));
  await settled(page.push("note"));
  await pass(10);
  lengths.shift();

  return { ...started, server, page, lengths, joinParams };
}

describe("a claim that the server never reads", () => {
  it.each([
    ["a reconnect", false],
    ["renewToken() during a reconnect", true],
  ])("keeps the pushes and the list through %s", async (_when, renews) => {
    const { client, network, session, page, lengths } = await open();
    network.drop(500);
    const pushed = page.push("order");
    session.claims = { ipaddr: 2 };
    if (renews) await client.renewToken();

    expect(await settled(pushed)).toEqual({ isDone: true });
    expect(lengths).toEqual(renews ? [1, 0, 1] : [1]);
  });

  const cycle: Record<string, unknown> = {};
  cycle.self = cycle;

  it.each<[string, Setup]>([
    ["a date in the assigns", { assigns: { at: new Date(0) } }],
    ["a cycle in the assigns", { assigns: cycle }],
    ["permissions by topic", { auth: { permissions: () => () => ["*"] } }],
    [
      "other permissions",
      { auth: { permissions: (token) => ({ [token?.claims.ipaddr ? "*" : "shop:*"]: ["*"] }) } },
    ],
    ["an empty subject", { sub: "" }],
  ])("keeps them with %s", async (_what, setup) => {
    const { network, session, page, lengths } = await open(setup);
    network.drop(500);
    session.claims = { ipaddr: 2 };

    expect(await settled(page.push("order"))).toEqual({ isDone: true });
    expect(lengths).toEqual([1]);
  });

  it.each<[string, Setup]>([
    ["a function in the assigns", { assigns: { can: () => true } }],
    ["watchedClaims that name it", { auth: { watchedClaims: ["ipaddr"] } }],
  ])("drops them with %s", async (_what, setup) => {
    const { network, session, page, lengths } = await open(setup);
    network.drop(500);
    session.claims = { ipaddr: 2 };

    await expect(settled(page.push("order"))).rejects.toMatchObject({ reason: "claims changed" });
    await pass(1_000);
    expect(lengths).toEqual([1, 0]);
  });

  it.each([
    ["a", 1],
    ["b", 0],
  ])("is recognized by another node only with the same key: %s", async (key, orders) => {
    const { node, startNode, network, session, page, server } = await open();
    await startNode(key);
    node.kill();
    network.drop(0);
    session.claims = { ipaddr: 2 };

    void page.push("order");
    await pass(3_000);
    expect(server.orders).toBe(orders);
  });
});

it("renewToken() passes neither pushes nor lists to another tenant in the params", async () => {
  const { client, network, session, page, server, lengths } = await open();
  network.drop(500);
  const pushed = page.push("order");
  session.params = { tenant: "other" };
  await client.renewToken();

  await expect(settled(pushed)).rejects.toMatchObject({ status: "closed" });
  await pass(1_000);
  expect([server.orders, lengths]).toEqual([0, [1, 0]]);
});

it.each<[string, (opened: Opened) => unknown]>([
  ["renewToken()", ({ client }) => client.renewToken()],
  ["a changed claim", ({ session }) => Object.assign(session, { claims: { shelf: 2 } })],
])("%s passes neither pushes nor lists to a join with other params", async (_what, change) => {
  const opened = await open();
  const { client, network, page, server, lengths, joinParams } = opened;
  const other = client.channel("shop:2");
  await settled(other.join());

  network.drop(500);
  const pushes = Promise.allSettled([page.push("order"), other.push("order")]);
  joinParams.shelf = 2;
  await change(opened);

  expect(await settled(pushes)).toMatchObject([{ reason: { status: "closed" } }, { status: "fulfilled" }]);
  await settled(page.push("note"));
  await pass(1_000);
  expect([server.orders, lengths]).toEqual([1, [1, 0, 1]]);
});

it("a list is gone if the join is refused after a changed claim", async () => {
  const { network, session, server, lengths } = await open();
  session.claims = { shelf: 2 };
  server.isLocked = true;
  network.drop(0);

  await pass(2_000);
  expect(lengths).toEqual([1, 0]);
});

describe("an automatic renewal", () => {
  it("goes unnoticed, although each token has another claim", async () => {
    const { node, network, session, page, lengths } = await open({ lifetimeS: 10 });

    for (let ipaddr = 0; ipaddr < 30; ipaddr++) {
      session.claims = { ipaddr };
      await settled(page.push("order", { ms: 700 }));
    }
    expect([network.connects, lengths, node.log]).toEqual([1, [1], []]);
  });

  it("does not wait for a reply until the token expires", async () => {
    const { network, page } = await open({ lifetimeS: 4 });
    await settled(page.push("order", { ms: 8_000 }));
    expect(network.connects).toBe(1);
  });

  it("holds no push back", async () => {
    const { client, session, page, server } = await open({ lifetimeS: 10 });
    const other = client.channel("shop:2");
    await settled(other.join());
    session.claims = { ipaddr: 2 };
    void page.push("order", { ms: 8_000 });

    for (let orders = 2; orders < 70; orders++) {
      void other.push("order");
      await pass(100);
      expect(server.orders).toBe(orders);
    }
  });
});

type Opened = Awaited<ReturnType<typeof open>>;

describe("a list that is hidden after an expired token", () => {
  it.each<[string, number[], (opened: Opened) => unknown]>([
    ["comes back for the same user", [1, 0, 1], ({ session }) => Object.assign(session, { claims: {} })],
    ["is gone after another role", [1, 0], ({ session }) => Object.assign(session, { claims: { role: 1 } })],
    [
      "is gone after another user",
      [1, 0],
      ({ session }) => Object.assign(session, { claims: { sub: "omar" } }),
    ],
    ["is gone after a sign-out", [1, 0], ({ session }) => Object.assign(session, { claims: null })],
    [
      "is gone after a refused join",
      [1, 0],
      ({ session, server }) => {
        session.claims = {};
        server.isLocked = true;
      },
    ],
  ])("%s", async (_what, expected, next) => {
    const opened = await open();
    const { client, network, session, page, lengths, server } = opened;
    session.claims = { exp: 1 };
    network.drop(0);
    await pass(1_000);
    expect(lengths).toEqual([1, 0]);

    next(opened);
    await pass(10_000);
    expect(lengths).toEqual(expected);

    session.claims = {};
    server.isLocked = false;
    await settled(client.renewToken());
    await settled(page.push("note"));
    await pass(10);
    expect(lengths).toEqual([...expected, Number(expected.at(-1)) + 1]);
  });
});

it("a list does not come back after a revocation", async () => {
  const { node, session, page, lengths } = await open();
  node.core.revoke({ user: "ada" });
  session.claims = { iat: Date.now() / 1_000 + 5 };

  await pass(20_000);
  expect([page.get().status, lengths]).toEqual(["joined", [1, 0]]);
});

it("a handle that joins during renewToken() shares the join, and pending pushes get their replies", async () => {
  const { client, page } = await open();
  const pushed = page.push("order", { ms: 500 });
  void client.renewToken();

  const handle = client.channel("shop:1");
  const seen: unknown[] = [];
  handle.onStatus(() => seen.push([handle.status, handle.reply]));

  expect(await settled(handle.join())).toEqual({ join: 1 });
  expect(seen).toEqual([
    ["joining", undefined],
    ["joined", { join: 1 }],
  ]);
  expect(await settled(pushed)).toEqual({ isDone: true });
});

it("a handle that joins during a sign-in gets each stored binary event once", async () => {
  const feed = channel<{ bytes: Uint8Array }>().history("bytes").join();
  const app = socket({ auth: { verifier: jsonVerifier }, connect: () => ({}) }).channel("feed", feed);
  const { client, network, node } = await start(app);
  const [first, second] = [client.channel("feed"), client.channel("feed")];
  const send = (byte: number) => node.core.broadcast("feed", "bytes", Uint8Array.of(byte));
  await settled(first.join());
  await pass(1_000);

  const received: number[] = [];
  second.on("bytes", (bytes) => received.push(...new Uint8Array(Object(bytes))));
  send(1);
  await pass(500);
  network.drop(500);
  void client.renewToken();
  void second.join({ since: "-5" });
  send(2);

  await pass(5_000);
  expect(received).toEqual([1, 2]);
});
