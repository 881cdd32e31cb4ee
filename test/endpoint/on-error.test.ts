import {
  type AnyChannel,
  channel,
  createEndpoint,
  type EndpointOptions,
  type ErrorContext,
  presence,
  socket,
  type TokenVerifier,
} from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { turn } from "../../src/testing/connection.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { forEver, pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

/** Not an `Error`, so that only the thrown value itself passes a test. */
const thrown = { code: 42 };
const fail = (): never => {
  throw thrown;
};
const reject = async (): Promise<never> => fail();

function tracker() {
  const reports: (ErrorContext & { readonly error: unknown })[] = [];
  const onError = (error: unknown, context: ErrorContext) => void reports.push({ error, ...context });
  return { reports, onError };
}

function expectOnly(reports: readonly { readonly error: unknown }[], context: ErrorContext): void {
  expect(reports).toEqual([{ error: thrown, ...context }]);
  expect(reports[0]?.error).toBe(thrown);
}

const topic = "room:1";
const user = "Ada";
const plain = () => channel<{ said: object }>();
const room = () => channel().state(() => ({ count: 0, isBroken: false }));

describe("onError in a channel", () => {
  const cluster = useRoomCluster();

  /** Joins, pushes `go` and disconnects. */
  async function visit(route: AnyChannel, options: Partial<EndpointOptions> = {}) {
    const { reports, onError } = tracker();
    const node = await cluster().start(route, { onError, ...options });
    const client = await node.connect(topic);

    await client.ask("phx_join");
    await pass(10);
    void client.push("go");
    await pass(100);
    client.terminate();
    await pass(100);
    return { reports, node };
  }

  describe.each([
    ["throws", fail],
    ["rejects", reject],
  ])("if a callback %s", (_, crash) => {
    const saying = () =>
      plain()
        .join()
        .on("go", (ch) => ch.broadcast("said", {}));

    it.each<[string, AnyChannel, Partial<ErrorContext>]>([
      ["join", plain().join(crash), {}],
      ["afterJoin", plain().join((ch) => ch.afterJoin(crash)), {}],
      ["handler", plain().join().on("go", crash), { event: "go" }],
      ["handler", plain().join().onOther(crash), { event: "go" }],
      ["intercept", saying().intercept("said", crash), { event: "said" }],
      ["intercept", saying().history("said").intercept("said", crash), { event: "said" }],
      ["terminate", plain().join().terminate(crash), {}],
      [
        "info",
        plain()
          .join((ch) => ch.subscribe("news"))
          .on("go", (ch) => ch.broadcast("said", {}, "news"))
          .info(crash),
        { event: "said" },
      ],
    ])("gets the error of %s (case %#)", async (kind, route, more) => {
      const { reports } = await visit(route);
      expect(reports).toEqual([{ error: thrown, kind, topic, user, ...more }]);
    });

    it("gets the error of a room's initializer", async () => {
      const { reports } = await visit(channel().state<object>(crash).join());
      expectOnly(reports, { kind: "state", topic });
    });

    it("gets the error of each attempt at a task", async () => {
      const starting = room()
        .join()
        .action("go", (one) => one.start("save"))
        .task("save", (task) => (task.attempt <= 2 ? crash() : Promise.resolve()));

      const { reports } = await visit(starting);
      expectOnly(reports, { kind: "task", topic, event: "save" });

      await pass(20_000);
      expect(reports).toHaveLength(2);
    });

    it("gets the error of handleMetas", async () => {
      const online = presence({ handleMetas: (_topic, { joins }) => (user in joins ? crash() : undefined) });
      const tracking = plain().join((ch) => ch.afterJoin(() => void online.track(ch, user, {})));

      const { reports } = await visit(tracking, { presence: online });
      expectOnly(reports, { kind: "presence", topic });
    });

    it("gets the error of a presence's fetch", async () => {
      const { reports, onError } = tracker();
      const online = presence({ fetch: crash });
      await cluster().start(plain().join(), { onError, presence: online });

      await online.list(topic);
      await pass(1);
      expectOnly(reports, { kind: "presence", topic });
    });

    it("gets the error of a listener of endpoint.subscribe, which is still logged", async () => {
      const { reports, onError } = tracker();
      const node = await cluster().start(plain().join(), { onError });

      node.endpoint.subscribe("news", crash);
      node.core.broadcast("news", "said", {});
      await pass(1);

      expectOnly(reports, { kind: "subscribe", topic: "news", event: "said" });
      expect(node.log).toEqual([expect.stringContaining("subscriber crashed")]);
    });
  });

  it("gets the error of a presence that a client sets", async () => {
    const { reports, onError } = tracker();
    const node = await cluster().start(plain().join().presence(z.object({}), fail), { onError });

    const ada = await node.join(topic);
    expect(await ada.ask("phx_set_presence", { value: {} })).toMatchObject({
      response: { reason: "presence crashed" },
    });
    expectOnly(reports, { kind: "presence", topic, user });
  });

  it("gets the error of the key function of latest, and may broadcast", async () => {
    const { reports, onError } = tracker();
    const node = await cluster().start(plain().join().latest("said", fail), {
      onError(error, context) {
        onError(error, context);
        node.core.broadcast(topic, "failed", {});
      },
    });
    const slow = await node.join(topic);
    const fast = await node.join(topic, "Bob");

    slow.isReading = false;
    for (const event of ["filler", "said"]) {
      node.core.broadcast(topic, event, {});
      await pass(1);
    }

    await pass(1);
    expectOnly(reports, { kind: "latest", topic, event: "said" });
    expect(fast.events.map(({ event }) => event)).toEqual(["filler", "said", "failed"]);
  });

  it.each<[string, AnyChannel, Partial<ErrorContext>]>([
    ["action", room().join().action("go", fail), { event: "go", user }],
    ["view", room().join().view(fail), { user }],
    [
      "view",
      room()
        .join()
        .action("go", ({ state }) => {
          state.isBroken = true;
        })
        .view((state) => (state.isBroken ? fail() : state)),
      { user },
    ],
    ["enter", room().join().enter(fail), { user }],
    ["leave", room().join().leave({ afterMs: 10 }, fail), { user }],
    [
      "timer",
      room()
        .join()
        .action("go", (one) => one.after(1, "tick"))
        .timer("tick", fail),
      { event: "tick" },
    ],
    [
      "task",
      room()
        .join()
        .action("go", (one) => one.start("save"))
        .task("save", (task) => task.update(fail)),
      { event: "save" },
    ],
    [
      "task",
      room()
        .join()
        .action("go", (one) => {
          one.start("save");
          one.end();
        })
        .task("save", fail),
      { event: "save" },
    ],
  ])("gets the error of a room's %s once (case %#)", async (kind, route, more) => {
    const { reports } = await visit(route);
    await pass(300);
    expect(reports).toEqual([{ error: thrown, kind, topic, ...more }]);
  });

  it("gets what a Zod refinement of an action throws as the cause", async () => {
    const { reports } = await visit(room().join().action("go", z.object({}).refine(fail), fail));

    expect(reports).toMatchObject([{ kind: "action", topic, event: "go", user }]);
    expect(reports[0]?.error).toHaveProperty("cause", thrown);
  });

  it("gets the errors of givenUp and idle", async () => {
    const { reports, onError } = tracker();
    const lost = new Error("the task has failed");
    const route = channel()
      .state(() => ({}), { idleMs: 5_000 })
      .join()
      .action("go", (one) => one.start("save"))
      .task("save", { retryMs: 0 }, () => Promise.reject(lost))
      .givenUp(fail)
      .idle(fail);
    const node = await cluster().start(route, { onError });

    await settled(node.endpoint.room(topic).call("go"));
    await pass(9_000);

    expect(reports).toEqual([
      { error: lost, kind: "task", topic, event: "save" },
      { error: thrown, kind: "givenUp", topic, event: "save" },
      { error: thrown, kind: "idle", topic },
    ]);
  });

  it.each([
    ["throws", fail, ["onError crashed"]],
    ["rejects", reject, ["onError crashed"]],
    ["hangs", forEver, []],
  ])("changes nothing for clients if it %s", async (_, onError, lines) => {
    const route = room()
      .join()
      .action("go", fail)
      .action("add", ({ state }) => ({ count: ++state.count }));
    const node = await cluster().start(route, { onError });
    const ada = await node.join(topic);

    expect(await ada.ask("go")).toMatchObject({ response: { reason: "action crashed" } });
    expect(await ada.ask("add")).toMatchObject({ response: { count: 1 } });
    await settled(node.endpoint.stop());

    expect(node.log.map((line) => line.split(" {")[0])).toEqual(["action crashed", ...lines]);
  });

  it("gets each error, although the log leaves out repeated ones", async () => {
    const { reports, onError } = tracker();
    const node = await cluster().start(room().join().action("go", fail), { onError });
    const ada = await node.join(topic);

    for (let push = 0; push < 5; push++) await ada.ask("go");

    expect(reports).toHaveLength(5);
    expect(node.log).toHaveLength(1);
  });
});

describe("onError for an action that runs more than once", () => {
  const cluster = useRoomCluster();

  async function start() {
    const { reports, onError } = tracker();
    const runs = { count: 0 };
    const route = room()
      .join()
      .action("add", ({ state }) => void state.count++)
      .action("go", () => {
        runs.count++;
        fail();
      });

    const [first] = await cluster().startThree(route, { onError });
    const add = () => settled(first.endpoint.room(topic).call("add"));
    const [owner, other] = await cluster().ownerAndOthers(add);
    return { reports, runs, owner, ada: await other.join(topic) };
  }

  const context = { kind: "action", topic, event: "go", user } as const;

  it.each([
    ["a conflict", async () => false],
    ["a failed write", () => Promise.reject(new Error("connection reset"))],
  ])("reports it once after %s", async (_, fault) => {
    const { reports, runs, owner, ada } = await start();
    owner.writeFault = () => {
      owner.writeFault = undefined;
      return fault();
    };

    await ada.ask("go");
    await pass(2_000);

    expect(runs.count).toBeGreaterThan(1);
    expectOnly(reports, context);
  });

  it("reports it once if the store has the commit, but its answer is lost", async () => {
    const { reports, owner, ada } = await start();
    owner.writeFault = async (_write, passOn) => {
      owner.writeFault = undefined;
      await passOn();
      throw new Error("connection reset");
    };

    await ada.ask("go");
    await pass(2_000);
    expectOnly(reports, context);
  });

  it("reports it once if another node takes over from a frozen owner", async () => {
    const { reports, runs, owner, ada } = await start();
    let thaw = () => {};
    owner.writeFault = async (_write, passOn) => {
      owner.writeFault = undefined;
      await new Promise<void>((resolve) => {
        const thawNode = owner.freeze();
        thaw = () => {
          thawNode();
          resolve();
        };
      });
      return passOn();
    };

    await ada.ask("go");
    thaw();
    await pass(2_000);

    expect(runs.count).toBeGreaterThan(1);
    expectOnly(reports, context);
  });

  it("reports it once if a write that has timed out arrives after the next attempt", async () => {
    const { reports, runs, owner, ada } = await start();
    owner.writeFault = async (_write, passOnFirst) => {
      owner.writeFault = async (_next, passOnSecond) => {
        owner.writeFault = undefined;
        await passOnFirst();
        return passOnSecond();
      };
      throw new Error("timeout");
    };

    await ada.ask("go");
    await pass(2_000);

    expect(runs.count).toBe(2);
    expectOnly(reports, context);
  });

  it("gets a user that JSON can't encode as text, from another node", async () => {
    const { reports, onError } = tracker();
    const route = room()
      .join()
      .action("go", fail)
      .action("add", () => {});
    // @ts-expect-error Plain JavaScript can return anything.
    const sockets = { "/socket": socket({ user: () => 42n }).channel("room:*", route) };
    const [first] = await cluster().startThree(route, { onError, sockets });
    const [, other] = await cluster().ownerAndOthers(() => settled(first.endpoint.room(topic).call("add")));

    await (await other.join(topic)).ask("go");
    await pass(1);

    expectOnly(reports, { ...context, user: "42" });
    expect(other.log).toEqual([]);
  });

  it("reports it once if its client retries the push", async () => {
    const { reports, ada } = await start();

    await ada.ask("go", {}, "once:1");
    await ada.ask("go", {}, "late:1");
    expectOnly(reports, context);
  });
});

describe("onError outside of channels", () => {
  const listen = useEndpoints();
  const verifier: TokenVerifier = {
    verify: (subject) => ({ ok: true, token: { subject, issuedAtS: Date.now() / 1_000, claims: {} } }),
  };

  async function request(options: EndpointOptions, path: string) {
    const { reports, onError } = tracker();
    const { port } = await listen({ ...options, onError });

    const headers = { authorization: `Bearer ${user}`, origin: `http://127.0.0.1:${port}` };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
    await response.text();
    await turn();
    return reports;
  }

  const polled = (mount: EndpointOptions["sockets"][string]): EndpointOptions => ({
    sockets: { "/socket": { ...("socket" in mount ? mount : { socket: mount }), longpoll: true } },
  });

  it.each<[string, EndpointOptions["sockets"][string], ErrorContext]>([
    ["connect", socket({ connect: reject }), { kind: "connect" }],
    ["connect after a token", socket({ auth: { verifier }, connect: fail }), { kind: "connect", user }],
    ["id", socket({ id: fail }), { kind: "connect" }],
    ["checkOrigin", { socket: socket(), checkOrigin: fail }, { kind: "connect" }],
    [
      "a session reader that connect awaits",
      {
        socket: socket({ connect: async ({ info }) => ({ session: await info.session }) }),
        session: reject,
      },
      { kind: "connect" },
    ],
    ["a verifier", socket({ auth: { verifier: { verify: reject } } }), { kind: "auth" }],
    ["permissions", socket({ auth: { verifier, permissions: reject } }), { kind: "auth", user }],
  ])("gets the error of %s", async (_, mount, context) => {
    expectOnly(await request(polled(mount), "/socket/longpoll?vsn=2.0.0"), context);
  });

  it("gets the error of the http listener", async () => {
    expectOnly(await request({ sockets: {}, http: reject }, "/orders"), { kind: "http" });
  });

  it("gets the error of authorize", async () => {
    const reports = await request({ sockets: {}, api: { authorize: reject } }, "/api/history/chat");
    expectOnly(reports, { kind: "api" });
  });

  it("gets the error of a function that authorize returns, but never the secret as the user", async () => {
    const token = { subject: "7", issuedAtS: Date.now() / 1_000, claims: {} };
    const ask = (rights: object) => {
      const authorize = () => ({ anonymous: true, actions: ["history" as const], topics: fail, ...rights });
      return request({ sockets: {}, api: { authorize } }, "/api/history/chat");
    };

    expectOnly(await ask({ token }), { kind: "api", topic: "chat", user: "7" });
    expectOnly(await ask({}), { kind: "api", topic: "chat" });
  });

  it("gets the error about invalid rights", async () => {
    const api = { authorize: () => ({ anonymous: true }) };
    // @ts-expect-error Plain JavaScript can return anything.
    const reports = await request({ sockets: {}, api }, "/api/history/chat");
    expect(reports).toMatchObject([{ kind: "api", error: { code: "endpoint_config_invalid" } }]);
  });

  it("gets nothing from a verifier that accepts a client without returning a token", async () => {
    // @ts-expect-error Plain JavaScript can leave out the token.
    const mount = socket({ auth: { verifier: { verify: () => ({ ok: true }) } } });
    expect(await request(polled(mount), "/socket/longpoll?vsn=2.0.0")).toEqual([]);
  });

  it("has the endpoint as this", async () => {
    const names: string[] = [];
    const endpoint = createEndpoint({
      name: "n1",
      sockets: {},
      logger: false,
      onError() {
        names.push(this.name);
      },
    });

    endpoint.subscribe("news", fail);
    endpoint.localBroadcast("news", "said", {});
    await turn();
    expect(names).toEqual(["n1"]);
  });

  it("doesn't block the node if it causes the next error", async () => {
    let calls = 0;
    const endpoint = createEndpoint({
      sockets: {},
      logger: false,
      onError() {
        if (++calls < 1_000) this.localBroadcast("errors", "failed", {});
      },
    });

    const unsubscribe = endpoint.subscribe("errors", reject);
    endpoint.localBroadcast("errors", "failed", {});
    await turn();
    unsubscribe();

    expect(calls).toBeLessThan(10);
  });

  it("runs the query that a listener returns once", async () => {
    let queries = 0;
    const endpoint = createEndpoint({ sockets: {}, logger: false, onError() {} });

    // biome-ignore lint/suspicious/noThenProperty: the query builders of Knex and Drizzle are such objects
    endpoint.subscribe("news", () => ({ then: () => queries++ }));
    endpoint.localBroadcast("news", "said", {});
    await turn();

    expect(queries).toBe(1);
  });

  it("must be a function", () => {
    // @ts-expect-error Plain JavaScript can pass anything.
    expect(() => createEndpoint({ sockets: {}, onError: {} })).toThrow("onError must be a function");
  });
});

describe("onError on a node whose peers change", () => {
  const cluster = useRoomCluster();

  it("gets the error of a watcher", async () => {
    const { reports, onError } = tracker();
    const { endpoint } = await cluster().start(plain().join(), { onError });
    // The fake cluster's type shows only a part of the endpoint.
    const watched = endpoint as ReturnType<typeof createEndpoint>;
    watched.watch(fail);
    // The same function counts once.
    watched.watch(fail);

    await cluster().start(plain().join());
    expectOnly(reports, { kind: "watch" });
  });

  it("gets the error of a topic's permissions", async () => {
    const { reports, onError } = tracker();
    const auth = { verifier: { verify: fail }, required: false, permissions: () => fail };
    const sockets = { "/socket": socket({ auth }).channel("room:*", plain().join()) };
    const node = await cluster().start(plain().join(), { onError, sockets });

    const ada = await node.connect(topic);
    await ada.ask("phx_join");
    expectOnly(reports, { kind: "auth", topic });
  });
});
