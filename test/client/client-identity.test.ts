/** Each kind of work, through each way in which the identity can change or stay, with each kind of credentials. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { effectScope, ref } from "vue";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { connect, setPresence } from "../../src/client.js";
import { channel, refuse, type SocketAuth, socket } from "../../src/index.js";
import { useChannel } from "../../src/vue.js";
import { withDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { editorsIn } from "../simulator/pages/editors.js";
import { pass, settled } from "../simulator/pages/time.js";
import { type Claims, jsonVerifier } from "../support/auth/json-tokens.js";
import { type Setup, useSimulatedClient } from "../support/clients/simulated-client.js";
import { delay } from "../support/rooms/room-cluster.js";

const start = useSimulatedClient();
const proofs = ["token", "jwt", "cookie"] as const;

interface Shop extends Setup {
  extra?: () => object;
  identity?: (socket: { assigns: { user: string; org: string; role: unknown } }) => unknown;
  auth?: Pick<SocketAuth, "permissions">;
}

async function open({ extra, identity, auth, ...setup }: Shop = {}) {
  /** The application's database, and what its handlers have seen. */
  const server = { org: "acme", runs: [] as string[], editors: new Set<string>() };
  const assignsOf = (claims: Claims) => ({
    user: claims.sub ?? "",
    org: server.org,
    role: claims.role,
    ...extra?.(),
  });
  type Assigns = ReturnType<typeof assignsOf> & { desk?: string };

  const shop = channel<{ note: { for: string }; kept: { id: number } }, Assigns>()
    .join(
      z.object({ desk: z.string().default("") }),
      (ch, { desk }) => void Object.assign(ch.assigns, { desk }),
    )
    .on("order", z.object({ ms: z.number().default(0) }), async (ch, { ms }) => {
      server.runs.push(`${ch.assigns.user} ${ch.assigns.org} ${ch.assigns.desk}`.trim());
      await delay(ms);
      ch.push("note", { for: ch.assigns.user });
    });
  const counter = channel<object, Assigns>()
    .state(() => ({ count: 0 }))
    .join()
    .presence(z.object({ x: z.number() }))
    .action("add", (room) => void room.state.count++);

  const common = { ...(identity && { identity }) };
  const base =
    setup.proof === "cookie"
      ? socket({
          connect: ({ info }) => (info.session ? assignsOf(Object(info.session)) : refuse()),
          user: ({ assigns }) => assigns.user,
          ...common,
        })
      : socket({
          auth: { verifier: jsonVerifier, ...auth },
          connect: ({ token }) => assignsOf(token.claims),
          ...common,
        });
  const app = base
    .channel("shop:*", shop)
    .channel("chat", channel<{ kept: { id: number } }>().history("kept").join())
    .channel("counter", counter)
    .channel("doc", withDocument(channel().join(() => ({ canWrite: true }))));

  const session = ({ cookie }: { cookie: string | undefined }) => cookie && JSON.parse(cookie);
  const started = await start({ socket: app, session }, setup);
  started.node.core.mounts[0]?.sessionListeners.add((one) =>
    one.attach({
      onFrameIn({ assigns }, frame) {
        if (editorsIn(String(frame)).length > 0) server.editors.add(Object(assigns).user);
      },
    }),
  );

  const params = { desk: "" };
  const page = bindChannel(started.client, "shop:1", () => params);
  const list = page.eventList("note");
  onTestFinished(list.subscribe(() => {}));
  const order = (ms = 0) =>
    page.push("order", { ms }).then(
      () => "ok",
      (error) => error.reason ?? error.status,
    );

  if (!setup.isOffline) {
    await settled(order());
    await pass(10);
    server.runs.length = 0;
  }
  return { ...started, server, page, params, list, order };
}

type Opened = Awaited<ReturnType<typeof open>>;

function openEditor({ client }: Opened) {
  const provider = documentProvider(client, "doc");
  onTestFinished(provider.destroy);
  const type = () => {
    provider.doc.getText().insert(0, "secret");
    provider.awareness.setLocalState({ name: "Ada" });
  };
  return { provider, type };
}

describe.each(proofs)("with a %s", (proof) => {
  const changes: [string, string, (opened: Opened) => unknown][] = [
    [
      "another user",
      "another user has signed in",
      ({ session }) => Object.assign(session, { claims: { sub: "bob" } }),
    ],
    ["another organization", "claims changed", ({ server }) => Object.assign(server, { org: "globex" })],
    [
      "another role",
      "claims changed",
      ({ session }) => Object.assign(session, { claims: { role: "guest" } }),
    ],
  ];

  describe.each(["on another device", "with renewToken()"])("a change %s", (where) => {
    it.each(changes)("to %s ends the waiting pushes and the list", async (_what, reason, change) => {
      const opened = await open({ proof });
      opened.network.drop(1_000);
      const ordered = opened.order();
      change(opened);
      if (where === "with renewToken()") void opened.client.renewToken();

      expect(await settled(ordered)).toBe(reason);
      await pass(3_000);
      expect([opened.server.runs, [...opened.list.get()]]).toEqual([[], []]);
      expect(await settled(opened.order())).toBe("ok");
    });
  });

  it.each<[string, (opened: Opened) => unknown]>([
    ["rejoin(params)", ({ page }) => page.rejoin({ desk: "globex" })],
    [
      "renewToken()",
      ({ params, client }) => Object.assign(params, { desk: "globex" }) && client.renewToken(),
    ],
  ])("other params by %s end the waiting pushes and the list, but not later pushes", async (_how, change) => {
    const opened = await open({ proof });
    opened.network.drop(1_000);
    const earlier = opened.order();
    void change(opened);

    expect(await settled(Promise.all([earlier, opened.order()]))).toEqual(["params changed", "ok"]);
    await pass(100);
    expect([opened.server.runs, opened.list.get().length]).toEqual([["ada acme globex"], 1]);
  });

  it("a slow push of the same user gets its reply and its event through renewToken()", async () => {
    const { client, session, server, order, list } = await open({ proof });
    const paid = order(4_000);
    await pass(200);
    session.claims = { ipaddr: 2 };
    void client.renewToken();

    expect(await settled(Promise.all([paid, order()]))).toEqual(["ok", "ok"]);
    await pass(100);
    expect([server.runs.length, list.get().length]).toEqual([2, 3]);
  });

  it("the next user's page gets no event that was sent to the previous one", async () => {
    const { client, session, order } = await open({ proof });
    void order(10);
    session.claims = { sub: "bob" };
    void client.renewToken();

    const received: unknown[] = [];
    const ofBob = client.channel("shop:1");
    ofBob.on("note", (note) => received.push(note));
    await settled(ofBob.join());
    await settled(ofBob.push("order"));
    expect(received).toEqual([{ for: "bob" }]);
  });

  it.each([
    ["after a sign-in", false],
    ["before the first greeting", true],
  ])(
    "work from an outage %s doesn't pass to a user who signs in in another tab",
    async (_when, isOffline) => {
      let user = isOffline ? "ada" : "bob";
      let expected = "ada";
      const opened = await open({
        proof,
        isOffline,
        options: proof === "cookie" ? { user: () => expected } : {},
      });
      const { client, network, session, server, order } = opened;
      if (!isOffline) {
        network.drop(2_000);
        session.claims = { sub: user };
        expected = user;
        await client.renewToken();
      }

      const refunded = order();
      const { provider, type } = openEditor(opened);
      type();
      await pass(100);
      [user, session.claims] = [expected, { sub: "carol" }];

      expect(await settled(refunded)).not.toBe("ok");
      await pass(10_000);
      expect([server.runs, server.editors.size, provider.hasUnsavedChanges]).toEqual([[], 0, true]);
      expect(provider.error ?? client.error).toMatchObject({ reason: "another user has signed in" });

      session.claims = { sub: user };
      void client.renewToken();
      await pass(2_000);
      expect([[...server.editors], provider.hasUnsavedChanges, provider.error]).toEqual([
        [user],
        false,
        undefined,
      ]);
    },
  );

  it("work from before the first greeting continues for the same user, although the token is a new one", async () => {
    const opened = await open({ proof, isOffline: true });
    const ordered = opened.order();
    const { provider, type } = openEditor(opened);
    type();

    expect(await settled(ordered)).toBe("ok");
    await settled(provider.whenSaved());
    expect([opened.server.runs, opened.client.error]).toEqual([["ada acme"], undefined]);
  });

  it.each(changes)(
    "unsaved edits and the caret are sent only as their user, after a change to %s",
    async (what, _reason, change) => {
      const opened = await open({ proof });
      const { provider, type } = openEditor(opened);
      await pass(500);
      opened.network.drop(1_000);
      type();
      change(opened);
      void opened.client.renewToken();
      await pass(5_000);

      const isAda = what !== "another user";
      expect([[...opened.server.editors], provider.hasUnsavedChanges, provider.canWrite]).toEqual([
        isAda ? ["ada"] : [],
        !isAda,
        isAda,
      ]);
    },
  );

  it("an optimistic change doesn't flicker after renewToken() with a new role", async () => {
    const { client, session } = await open({ proof });
    const counter = client.channel("counter");
    const shown: unknown[] = [];
    counter.onState((state) => shown.at(-1) === Object(state).count || shown.push(Object(state).count));
    await settled(counter.join());

    session.claims = { role: "admin" };
    void client.renewToken();
    await settled(counter.push("add", {}, { optimistic: (state) => ({ count: Object(state).count + 1 }) }));
    await pass(500);
    expect(shown).toEqual([0, 1]);
  });
});

describe("an automatic renewal during a payment of 4 seconds", () => {
  it.each<[string, Shop, Claims, number]>([
    ["with another address", {}, { ipaddr: 2 }, 1],
    [
      "with another address and a permissions function",
      { auth: { permissions: () => () => ["*"] } },
      { ipaddr: 2 },
      1,
    ],
    [
      "with a role that isn't part of the identity",
      { identity: ({ assigns }) => assigns.org },
      { role: "admin" },
      2,
    ],
  ])("%s loses nothing", async (_what, shop, claims, connects) => {
    const { network, session, order, list } = await open({ lifetimeS: 10, ...shop });
    session.claims = claims;
    await pass(3_500);

    expect(await settled(order(4_000))).toBe("ok");
    await pass(1_000);
    expect([network.connects, list.get().length]).toEqual([connects, 2]);
  });

  it("with a claim that comes with other params answers it, and then joins with those", async () => {
    const { session, params, server, order, list } = await open({ lifetimeS: 10 });
    await pass(3_500);
    const paid = order(4_000);
    [session.claims, params.desk] = [{ desk: "globex" }, "globex"];

    expect(await settled(paid)).toBe("ok");
    await pass(1_000);
    await settled(order());
    await pass(10);
    expect([server.runs, list.get().length]).toEqual([["ada acme", "ada acme globex"], 1]);
  });
});

it.each(["renewToken()", "an automatic renewal"])(
  "%s reconnects if a claim comes with other params for the socket",
  async (how) => {
    const { client, session, network } = await open({ lifetimeS: 10 });
    [session.claims, session.params] = [{ org: "globex" }, { org: "globex" }];
    if (how === "renewToken()") void client.renewToken();
    await pass(6_000);
    expect(network.connects).toBe(2);
  },
);

it("an event that waits for a sign-in doesn't reach a later join of its topic", async () => {
  const { client } = await open({ proof: "cookie" });
  const [slow, earlier, later] = ["shop:3", "shop:2", "shop:2"].map((topic) => client.channel(topic));
  await settled(Promise.all([slow?.join(), earlier?.join({ desk: "acme" })]));
  void slow?.push("order", { ms: 2_000 });
  earlier?.push("order", { ms: 100 }).catch(() => {});
  void client.renewToken();
  await pass(500);

  const received: unknown[] = [];
  earlier?.leave();
  later?.on("note", (note) => received.push(note));
  await settled(Promise.resolve(later?.join({ desk: "globex" })));
  expect(received).toEqual([]);
});

it("a listener can call renewToken() whenever the client is open", async () => {
  const { client, network, order } = await open();
  client.onStatus(() => client.status === "open" && void client.renewToken());
  network.drop(0);
  await pass(5_000);
  expect([network.connects, await settled(order())]).toEqual([2, "ok"]);
});

it.each(["token", "cookie"] as const)(
  "renewToken() while the first greeting is on its way keeps the same user's push, with a %s",
  async (proof) => {
    const cached = JSON.stringify({ sub: "ada", iat: Date.now() / 1_000 });
    const { client, network, order } = await open({
      proof,
      isOffline: true,
      options: proof === "token" ? { token: () => cached } : {},
    });
    const ordered = order();
    for (let ms = 0; ms < 10_000 && !Object(client.channel("doc")).socket().connection.isOpen; ms++)
      await pass(1);

    expect([network.connects, client.status]).toEqual([1, "connecting"]);
    void client.renewToken();
    expect(await settled(ordered)).toBe("ok");
  },
);

it("the caret of a provider that has never synced doesn't pass to the next user", async () => {
  const opened = await open();
  opened.network.drop(1_000);
  openEditor(opened).provider.awareness.setLocalState({ name: "Ada" });
  opened.session.claims = { sub: "bob" };
  void opened.client.renewToken();
  await pass(5_000);
  await settled(opened.client.renewToken());
  await pass(500);
  expect(opened.server.editors.size).toBe(0);
});

it.each(["token", "jwt"] as const)(
  "edits belong to the user that the page expects, whoever's %s it gets",
  async (proof) => {
    let expected = "carol";
    const opened = await open({ proof, isOffline: true, options: { user: () => expected } });
    openEditor(opened).type();
    await pass(5_000);

    expected = "ada";
    void opened.client.renewToken();
    await pass(5_000);
    expect([opened.client.status, opened.server.editors.size]).toEqual(["open", 0]);
  },
);

it("the console says why a presence from under an expired first token is dropped", async () => {
  const { client, network, session, warnings } = await open({ isOffline: true, lifetimeS: 1 });
  const counter = client.channel("counter");
  setPresence(counter, Object({ x: 1 }));
  network.drop(5_000);
  session.claims = { exp: 9e9 };
  await settled(counter.join());
  expect(warnings).toContainEqual(expect.stringMatching(/presence was dropped.*`user`/));
});

it("the first fallback to long polling opens one session, although each token is a new one", async () => {
  let tokens = 0;
  const token = () => JSON.stringify({ sub: "ada", iat: Date.now() / 1_000, jti: String(++tokens) });
  const app = socket({ auth: { verifier: jsonVerifier } }).channel(
    "shop",
    channel()
      .join()
      .on("order", () => {}),
  );
  const { network } = await start({ socket: app, longpoll: true }, { options: { token } });
  network.blocksWebSockets = true;
  vi.stubGlobal("fetch", network.poll.bind(network));
  onTestFinished(() => void vi.unstubAllGlobals());

  const client = connect("ws://node/socket", {
    transport: network.transport,
    token,
    longPollFallbackMs: 1_000,
  });
  onTestFinished(client.disconnect);
  const shop = client.channel("shop");
  const before = network.connects;
  await settled(Promise.all([shop.join(), shop.push("order")]));
  expect(network.connects - before).toBe(1);
});

it("params that change alone, such as a ticket, end nothing", async () => {
  const { network, params, order, list } = await open();
  network.drop(500);
  const ordered = order();
  params.desk = "a new ticket";

  expect(await settled(ordered)).toBe("ok");
  await pass(10);
  expect(list.get()).toHaveLength(2);
});

it("a Vue component that changes its topic just before renewToken() keeps its waiting push", async () => {
  const { client, network, server } = await open();
  const desk = ref("a");
  const scope = effectScope();
  onTestFinished(() => scope.stop());
  const shop = scope.run(() =>
    useChannel(
      client,
      () => `shop:${desk.value}`,
      () => ({ desk: desk.value }),
    ),
  );
  await pass(500);

  network.drop(500);
  const earlier = shop?.push("order");
  desk.value = "b";
  void client.renewToken();
  await settled(Promise.all([earlier, shop?.push("order")]));
  expect(server.runs.sort()).toEqual(["ada acme a", "ada acme b"]);
});

it("pushes and edits between two unanswered calls of renewToken() don't run with a token that arrives late", async () => {
  let sub = "ada";
  const token = () => delay(100).then(() => JSON.stringify({ sub, iat: Date.now() / 1_000 }));
  const opened = await open({ options: { token } });
  const { client, server, order } = opened;

  sub = "bob";
  void client.renewToken();
  const ofBob = order();
  openEditor(opened).type();
  sub = "carol";
  void client.renewToken();

  expect(await settled(Promise.all([ofBob, order()]))).toEqual(["another user has signed in", "ok"]);
  await pass(1_000);
  expect([server.runs, server.editors.size]).toEqual([["carol acme"], 0]);
});

it("a push after renewToken() continues if its first token is the expired one of the previous connection", async () => {
  const issue = () => JSON.stringify({ sub: "ada", iat: Date.now() / 1_000, exp: Date.now() / 1_000 + 600 });
  let cached = issue();
  const { client, network, order } = await open({ options: { token: () => cached } });
  network.drop(700_000);
  await pass(701_000);

  void client.renewToken();
  const ordered = order();
  cached = issue();
  expect(await settled(ordered)).toBe("ok");
});

it.each([
  ["jwt", undefined, true],
  ["token", () => "ada", true],
  ["token", undefined, false],
] as const)(
  "edits under an expired first %s, with the user option %s, are stored: %s",
  async (proof, user, isStored) => {
    const opened = await open({ proof, isOffline: true, lifetimeS: 1, options: user ? { user } : {} });
    const { provider, type } = openEditor(opened);
    type();
    opened.network.drop(20_000);
    opened.session.claims = { exp: 9e9 };
    await pass(40_000);

    expect([provider.hasUnsavedChanges, provider.error?.message.includes("`user`")]).toEqual(
      isStored ? [false, undefined] : [true, true],
    );
  },
);

describe("assigns that vary", () => {
  const extra = () => ({ at: Date.now() });

  it("are named in the console at the first reconnect, and in each rejection", async () => {
    const { network, order, warnings } = await open({ extra });
    network.drop(0);
    await pass(1_000);
    expect(warnings).toEqual([expect.stringContaining("`identity`")]);

    network.drop(500);
    expect(await settled(order())).toBe("claims changed");
    expect(warnings).toHaveLength(1);
  });

  it("are named in the message of a rejection", async () => {
    const { network, page } = await open({ extra });
    network.drop(500);
    await expect(settled(page.push("order"))).rejects.toThrow(/claims changed.*`identity`/);
  });

  it("don't count with the identity option", async () => {
    const { network, order, list, warnings } = await open({ extra, identity: () => null });
    network.drop(500);
    expect(await settled(order())).toBe("ok");
    await pass(10);
    expect([list.get().length, warnings]).toEqual([2, []]);
  });

  it.each([
    ["ada", {}, [2, 3, 4]],
    ["ada", { since: "-1" }, [1, 2, 3, 4]],
    ["bob", { since: "-1" }, [4]],
  ])("let a list with history refill for %s, with the params %o", async (sub, params, expected) => {
    const { node, client, network, session } = await open({ extra });
    const keep = (id: number) => settled(node.core.broadcast("chat", "kept", { id }));
    for (const id of [0, 1]) await keep(id);
    const list = bindChannel(client, "chat", params).eventList("kept");
    onTestFinished(list.subscribe(() => {}));
    await pass(500);
    for (const id of [2, 3]) await keep(id);
    await pass(500);

    network.drop(500);
    session.claims = { sub };
    await keep(4);
    await pass(3_000);
    expect(list.get().map((event) => Object(event).id)).toEqual(expected);
  });
});

it("a presence is shown again when a token gives the permission back", async () => {
  const permissions: SocketAuth["permissions"] = (token) => ({
    "*": token?.claims.isMuted ? ["join"] : ["*"],
  });
  const { node, client, session } = await open({ auth: { permissions } });
  const counter = client.channel("counter");
  await settled(counter.join());
  const shown = () =>
    Math.max(...[...node.core.presences.values()].map(({ topics }) => topics.count("counter").metas));

  const counts: number[] = [];
  for (const isMuted of [false, true, false]) {
    session.claims = { isMuted };
    await settled(client.renewToken());
    setPresence(counter, Object({ x: 1 }));
    await pass(500);
    counts.push(shown());
  }
  expect(counts).toEqual([1, 0, 1]);
});
