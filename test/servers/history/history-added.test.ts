import { describe, expect, onTestFinished, test } from "vitest";
import type * as main from "../../../src/index.js";
import { silentLogger } from "../../../src/system/logger.js";
import { startNats, startRedis } from "../../support/brokers/brokers.js";
import { newFolder } from "../../support/history/file-history.js";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { freePort } from "../../support/http.js";
import { lastRelease, loadRelease, type Release } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const servers = { nats: requireServer("nats-server"), redis: requireServer("redis-server") };

type Engine = (code: Release) => Promise<main.PubSubAdapter>;

const engines: Readonly<Record<string, () => Promise<Engine>>> = {
  async mesh() {
    const peers: string[] = [];
    return async (code) => {
      const port = await freePort();
      const earlier = [...peers];
      peers.push(`127.0.0.1:${port}`);
      return code.mesh({
        secret: "a secret of enough bytes for all of them",
        listen: { port },
        peers: earlier,
      });
    };
  },
  async nats() {
    const broker = await startNats(servers.nats);
    onTestFinished(() => broker.end());
    return async (code) => code.nats({ servers: `127.0.0.1:${broker.port}` });
  },
  async redis() {
    const broker = await startRedis(servers.redis);
    onTestFinished(() => broker.end());
    return async (code) => code.redis({ url: `redis://127.0.0.1:${broker.port}` });
  },
};

/** The store of each cluster. */
const folders = new WeakMap<Engine, string>();

/** Starts a node whose rooms keep `new_msg`, or one that keeps nothing, or only the events of other channels. */
async function startNode(name: string, code: Release, engine: Engine, keeps: "rooms" | "halls" | "nothing") {
  folders.set(engine, folders.get(engine) ?? newFolder());
  const channelOf = (isKept: boolean) => {
    const plain = code.channel<{ new_msg: object }>();
    // Both have the same methods.
    const start = isKept ? (plain.history("new_msg") as unknown as typeof plain) : plain;
    return start
      .join(() => ({ node: name }))
      .on("new_msg", (ch, payload) => ch.broadcast("new_msg", Object(payload)));
  };
  const app = code
    .socket()
    .channel("room:*", channelOf(keeps === "rooms"))
    .channel("hall:*", channelOf(keeps === "halls"));

  const endpoint = code.createEndpoint({
    name,
    logger: silentLogger,
    sockets: { "/socket": app },
    pubsub: await engine(code),
    store: code.fileStore({ folder: folders.get(engine) }),
  });
  onTestFinished(() => endpoint.stop());
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  return { endpoint, port };
}

function connect(name: string, port: number): ResumingClient {
  const client = new ResumingClient(name, port);
  onTestFinished(() => client.end());
  return client;
}

const cases = Object.keys(engines).flatMap((engine) => [
  [engine, lastRelease, "nothing"] as const,
  ...releaseVariants([engine, "this one", "nothing"] as const),
  [engine, "this one", "halls"] as const,
]);

describe.skipIf(servers.nats.missing || servers.redis.missing)(
  "a deploy that adds history to a channel",
  () => {
    test.each(cases)(
      "loses no push of its first moments: %s, from release %s that keeps %s",
      async (name, version, keeps) => {
        const engine = await engines[name]?.();
        if (engine === undefined) throw new Error("the engine exists");
        const before = version === "this one" ? thisRelease : await loadRelease(version);
        const reader = connect("reader", (await startNode("old", before, engine, keeps)).port);
        await until(() => reader.isJoined, "the client of the old node has joined");

        // A new node may not have heard of the old node yet.
        const numbers = Array.from({ length: 10 }, (_, at) => at + 1);
        for (const node of ["first", "second"]) {
          const writer = connect(node, (await startNode(node, thisRelease, engine, "rooms")).port);
          for (const n of numbers) {
            writer.push();
            await until(() => writer.answered.has(n), "the push has the reply ok");
          }

          await until(() => reader.numbersOf(node).includes(10), "the last push arrives", 10_000).catch(
            () => {},
          );
          expect(reader.numbersOf(node), node).toEqual(numbers);
          expect(writer.numbersOf(node), node).toEqual(numbers);
        }
      },
    );

    test("loses no broadcast on Redis while the new node only reads the history of the topic", async () => {
      const engine = await engines.redis?.();
      if (engine === undefined) throw new Error("the engine exists");
      const reader = connect("reader", (await startNode("old", thisRelease, engine, "nothing")).port);
      await until(() => reader.isJoined, "the client of the old node has joined");
      const { endpoint } = await startNode("new", thisRelease, engine, "rooms");

      const read = endpoint.history("room:1");
      endpoint.broadcast("room:1", "new_msg", { from: "app", n: 1 });
      await read;

      await until(() => reader.received.length > 0, "the message arrives");
      expect(reader.numbersOf("app")).toEqual([1]);
    });
  },
);
