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
    ["a function in the assigns", { assigns: { can: () => true } }],
    ["a hidden field in the assigns", { assigns: { user: Object.defineProperty({}, "role", { value: 1 }) } }],
    ["a cycle in the assigns", { assigns: cycle }],
    ["permissions by topic", { auth: { permissions: () => () => ["*"] } }],
    [
      "other permissions",
      { auth: { permissions: (token) => ({ [token?.claims.ipaddr ? "*" : "shop:*"]: ["*"] }) } },
    ],
    ["watchedClaims that name it", { auth: { watchedClaims: ["ipaddr"] } }],
    ["an empty subject", { sub: "" }],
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

  it("is compared by the permissions of the latest token", async () => {
    const permissions: SocketAuth["permissions"] = (token) => ({ [token?.tokenId ?? "shop:*"]: ["*"] });
    const { client, network, session, page } = await open({ auth: { permissions } });
    session.claims = { jti: "*" };
    await settled(client.renewToken());

    network.drop(500);
    session.claims = { jti: "*", ipaddr: 2 };
    expect(await settled(page.push("order"))).toEqual({ isDone: true });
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
  it("goes unnoticed although it reconnects, and the node says so once", async () => {
    const { node, network, session, page, lengths } = await open({ lifetimeS: 10 });

    for (let ipaddr = 0; ipaddr < 30; ipaddr++) {
      session.claims = { ipaddr };
      await settled(page.push("order", { ms: 700 }));
    }
    expect(network.connects).toBeGreaterThan(3);
    expect(lengths).toEqual([1]);
    expect(node.log.filter((line) => line.includes("watchedClaims"))).toHaveLength(1);
  });

  it("does not wait for a reply until the token expires", async () => {
    const { network, page } = await open({ lifetimeS: 4 });
    await settled(page.push("order", { ms: 8_000 }));
    expect(network.connects).toBe(1);
  });

  it.each([
    ["a short timeout", {}, { timeoutMs: 500 }],
    ["assigns that can't be compared", { at: new Date(0) }, {}],
  ])("doesn't hold a push with %s", async (_what, assigns, options) => {
    const { client, page, server } = await open({ lifetimeS: 10, assigns });
    const other = client.channel("shop:2");
    await settled(other.join());
    void page.push("order", { ms: 8_000 });
    await pass(5_500);

    void other.push("order", {}, options);
    await pass(100);
    expect(server.orders).toBe(2);
  });

  it.each([{}, { ipaddr: 2 }])(
    "keeps holding a push while other topics are joined and left, with claims %o",
    async (claims) => {
      const { client, session, page, server } = await open({ lifetimeS: 10 });
      const [stays, leaves] = [client.channel("shop:2"), client.channel("shop:3")];
      await settled(Promise.all([stays.join(), leaves.join()]));
      session.claims = claims;
      void page.push("order", { ms: 6_000 });
      await pass(5_500);

      const done = Promise.all([stays.push("order", { ms: 1_000 }), client.channel("shop:4").join()]);
      leaves.leave();
      await pass(100);
      expect(server).toMatchObject({ orders: 1, joins: 4 });
      expect(await settled(done)).toMatchObject([{ isDone: true }, {}]);
    },
  );

  it.each(["leave", "disconnect"])("sends the pushes that it holds before %s()", async (end) => {
    const { client, page, server } = await open({ lifetimeS: 10 });
    const other = client.channel("shop:2");
    await settled(other.join());
    void page.push("order", { ms: 8_000 });
    await pass(5_500);

    void other.push("order");
    await pass(100);
    expect(server.orders).toBe(1);

    if (end === "leave") other.leave();
    else client.disconnect();
    await pass(100);
    expect(server.orders).toBe(2);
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
