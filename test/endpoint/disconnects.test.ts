/** A disconnect also closes a client whose handshake has read what was true before it. */

import { describe, expect, it, onTestFinished } from "vitest";
import { channel, createEndpoint, type Endpoint, type PubSubAdapter, socket } from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { jsonToken, jsonVerifier } from "../support/auth/json-tokens.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { MemoryLogger } from "../support/channels/node.js";
import { nextJson, openLongPoll, openWire, sendJson } from "../support/clients/wire-client.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { deferred, until } from "../support/wait.js";

const KEY = "the-key-of-an-operator";

/** The steps of a handshake that can wait. */
type Step = "verifier" | "connect" | "subscription";

async function start(cluster: FakeCluster, name: string) {
  const during: Partial<Record<Step, () => unknown>> = {};
  const adapter = cluster.createAdapter();
  const pubsub: PubSubAdapter = {
    ...adapter,
    subscribe(topic) {
      if (topic !== "user:ada" || during.subscription === undefined) return adapter.subscribe(topic);
      return Promise.resolve(during.subscription()).then(() => adapter.subscribe(topic));
    },
  };

  const room = channel<AnyEvents>()
    .join()
    .on("ban", (ch) => void ch.broadcast("disconnect", {}));
  const users = socket({
    auth: {
      param: "token",
      verifier: {
        async verify(text) {
          await during.verifier?.();
          return jsonVerifier.verify(text);
        },
      },
    },
    async connect({ token }) {
      await during.connect?.();
      return { name: token.subject };
    },
    id: ({ assigns }) => `user:${assigns.name}`,
  });

  const logger = new MemoryLogger();
  const endpoint = createEndpoint({
    name,
    pubsub,
    sockets: { "/socket": { socket: users, longpoll: true }, "/admin": socket().channel("user:*", room) },
    api: { keys: [KEY] },
    secretKeyBase: "a secret that all nodes share",
    logger,
  });
  onTestFinished(() => endpoint.stop());
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const publisher = createPublisher({ url: `http://127.0.0.1:${port}/api`, key: KEY });

  /** Resolves with whether the server answers a message. */
  async function isServed(sub: string, transport = "websocket") {
    const token = encodeURIComponent(jsonToken({ sub }));
    const open = transport === "websocket" ? openWire : openLongPoll;
    const client = await open(port, `/socket/${transport}?vsn=2.0.0&token=${token}`).catch(() => undefined);
    if (client === undefined) return false;
    onTestFinished(() => client.close());

    await during.subscription?.();
    await sendJson(client, [null, "1", "phoenix", "heartbeat", {}]);
    return nextJson(client).then(
      () => true,
      () => false,
    );
  }

  /** Resolves when a handshake has reached the step. It continues after `resume`. */
  function pauseAt(step: Step) {
    const [reached, resumed] = [deferred(), deferred()];
    during[step] = () => {
      reached.resolve();
      return resumed.promise;
    };
    return { reached: reached.promise, resume: resumed.resolve };
  }

  return { endpoint: endpoint as Endpoint, port, logger, publisher, during, isServed, pauseAt };
}

type Node = Awaited<ReturnType<typeof start>>;

async function startTwo() {
  const cluster = new FakeCluster(new FakeClock(), { latencyMs: 0 });
  return [await start(cluster, "a@test"), await start(cluster, "b@test")] as const;
}

const ways: Record<string, (node: Node) => unknown> = {
  "endpoint.disconnect": ({ endpoint }) => endpoint.disconnect("user:ada"),
  "endpoint.broadcast": ({ endpoint }) => endpoint.broadcast("user:ada", "disconnect", {}),
  "publisher.disconnect": ({ publisher }) => publisher.disconnect("user:ada"),
  "publisher.broadcast": ({ publisher }) => publisher.broadcast("user:ada", "disconnect", {}),
};

describe.each(["websocket", "longpoll"])("over %s", (transport) => {
  describe.each(Object.entries(ways))("%s closes a client", (_way, disconnect) => {
    it.each<[Step, string]>([
      ["verifier", "its node"],
      ["verifier", "another node"],
      ["connect", "its node"],
      ["connect", "another node"],
      ["subscription", "another node"],
    ])("that waits for its %s, from %s", async (step, from) => {
      const [own, other] = await startTwo();
      const { reached, resume } = own.pauseAt(step);
      const served = [own.isServed("ada", transport), own.isServed("omar", transport)];

      await reached;
      await disconnect(from === "its node" ? own : other);
      resume();

      expect(await Promise.all(served)).toEqual([false, true]);
      expect(await own.isServed("ada", transport)).toBe(true);
    });
  });
});

it("a channel's broadcast closes a client that waits for its connect", async () => {
  const [own, other] = await startTwo();
  const { reached, resume } = own.pauseAt("connect");
  const served = own.isServed("ada");
  await reached;

  const admin = await openWire(other.port, "/admin/websocket?vsn=2.0.0");
  onTestFinished(() => admin.close());
  await sendJson(admin, ["1", "1", "user:ada", "phx_join", {}]);
  await nextJson(admin);
  await sendJson(admin, ["1", "2", "user:ada", "ban", {}]);
  await nextJson(admin);
  resume();

  expect(await served).toBe(false);
});

it.each([0, 1, 2, 3, 5, 8, 13, 21])(
  "a disconnect %i microtasks after connect closes its client",
  async (count) => {
    const [own] = await startTwo();
    const { reached, resume } = own.pauseAt("connect");
    const served = own.isServed("ada", "longpoll");
    await reached;

    resume();
    for (let left = count; left > 0; left--) await undefined;
    own.endpoint.disconnect("user:ada");

    expect(await served).toBe(false);
  },
);

describe("a connect that disconnects the user's older connections", () => {
  it("keeps its own if it does that before its first await", async () => {
    const [own, other] = await startTwo();
    const token = encodeURIComponent(jsonToken({ sub: "ada" }));
    const older = await openWire(other.port, `/socket/websocket?vsn=2.0.0&token=${token}`);

    own.during.connect = () => own.endpoint.disconnect("user:ada");

    expect(await own.isServed("ada")).toBe(true);
    expect(await until(() => older.closing, "the older one is closed")).toMatchObject({ code: 1001 });
    expect(own.logger.at("warn")).toEqual([]);
  });

  it("loses its own afterwards, when that may be someone else's work, and the log has the fix", async () => {
    const [own] = await startTwo();
    own.during.connect = () => Promise.resolve().then(() => own.endpoint.disconnect("user:ada"));

    expect(await own.isServed("ada")).toBe(false);
    expect(own.logger.lines).toContainEqual(
      expect.objectContaining({
        fields: expect.objectContaining({ fix: expect.stringContaining("first await") }),
      }),
    );
  });

  it.each<Step>(["verifier", "connect"])(
    "is closed by another disconnect while its %s waits",
    async (step) => {
      const [own] = await startTwo();
      const { reached, resume } = own.pauseAt(step);
      const pause = own.during.connect;
      own.during.connect = () => {
        for (let count = 0; count < 3; count++) own.endpoint.disconnect("user:ada");
        return pause?.();
      };

      const served = own.isServed("ada");
      await reached;
      own.endpoint.disconnect("user:ada");
      resume();

      expect(await served).toBe(false);
    },
  );
});

it("the clients in the id's topic receive the event once", async () => {
  const [own, other] = await startTwo();
  const events: string[] = [];
  own.endpoint.subscribe("user:ada", ({ event }) => void events.push(event));

  other.endpoint.disconnect("user:ada");
  await other.endpoint.broadcast("user:ada", "last", {});

  await until(() => events.includes("last"), "both have arrived");
  expect(events).toEqual(["disconnect", "last"]);
});
