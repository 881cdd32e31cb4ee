import { createConnection, createServer, type Socket } from "node:net";
import { inspect } from "node:util";
import { createClient } from "redis";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { connectClient } from "../../../src/adapters/redis/connection/redis-client.js";
import type { RedisOptions } from "../../../src/adapters/redis/connection/redis-driver.js";
import { RedisLink } from "../../../src/adapters/redis/connection/redis-link.js";
import { redis } from "../../../src/adapters/redis/redis-engine.js";
import type { SimurghError } from "../../../src/shared/errors.js";
import { Authority } from "../../support/auth/certificates.js";
import { type Broker, startRedis, startRedisTls, startSentinel } from "../../support/brokers/brokers.js";
import { startRedisCluster } from "../../support/brokers/redis-cluster.js";
import { type EngineNode, startEngineNode } from "../../support/engines/engine-node.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { freePort } from "../../support/http.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const server = requireServer("redis-server");
const openssl = requireServer("openssl");

/** Waits for a broker, and stops it after the test. */
const stopAfterTest = async (starting: Promise<Broker>) => {
  const broker = await starting;
  onTestFinished(() => broker.end());
  return broker;
};
/** Connects a Redis client. */
async function connect(broker: Broker) {
  const client = createClient({ url: urlOf(broker) });
  // The test can stop the broker before the client.
  client.on("error", () => {});
  await client.connect();
  onTestFinished(() => client.destroy());
  return client;
}
const urlOf = ({ port }: Broker) => `redis://127.0.0.1:${port}`;

async function startPair(options: RedisOptions) {
  const a = await startEngineNode("a@test", redis(options));
  const b = await startEngineNode("b@test", redis(options));
  await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "the nodes are connected");
  return [a, b] as const;
}

test.skipIf(server.missing)(
  "the clients of two servers share the class that takes so long to build",
  async () => {
    const classOfClientAt = async (broker: Broker) => {
      const access = {
        url: urlOf(broker),
        where: "redis",
        client: {},
        nodeName: "a@test",
        timeoutMs: 30_000,
      };
      const client = await connectClient({ ...access, clock: systemParts.clock }, () => {});
      client.destroy();
      return client.constructor;
    };

    const first = await classOfClientAt(await stopAfterTest(startRedis(server)));
    const second = await classOfClientAt(await stopAfterTest(startRedis(server)));

    expect(second).toBe(first);
  },
);

describe.skipIf(server.missing)("the redis engine and its channels", () => {
  test("subscribes to one channel for each topic", async () => {
    const broker = await stopAfterTest(startRedis(server));
    const node = await startEngineNode("a@test", redis({ url: urlOf(broker) }));
    await Promise.all(["room:1", "room 2"].map((topic) => node.adapter.subscribe(topic)));
    const client = await connect(broker);
    const channels = async () =>
      String(await client.sendCommand(["PUBSUB", "CHANNELS"]))
        .split(",")
        .sort();
    expect(await channels()).toEqual(["simurgh:n", "simurgh:t:room:1", "simurgh:t:room=00202"]);
    node.adapter.unsubscribe("room:1");
    await until(async () => (await channels()).length === 2, "the channel is unsubscribed");
  });

  test("does not deliver a node's own messages, also not those of an earlier connection", async () => {
    const broker = await stopAfterTest(startRedis(server));
    const node = await startEngineNode("a@test", redis({ url: urlOf(broker) }));
    await node.adapter.subscribe("room:1");
    const channel = "simurgh:t:room:1";
    const [reader, writer] = [await connect(broker), await connect(broker)];
    const seen: Buffer[] = [];
    await reader.subscribe(channel, (message) => void seen.push(message), true);
    node.say("room:1", "own");
    await until(() => seen.length === 1, "the message is received");
    await writer.sendCommand(["CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"]);
    await until(() => node.happened.includes("engine_up"), "the node has reconnected");
    for (const message of [...seen, Buffer.from("12345678other")]) await writer.publish(channel, message);
    await until(() => node.texts("room:1").length > 0, "the message of another node is received");
    expect(node.texts("room:1")).toEqual(["other"]);
  });

  test("uses the next server if the first one closes its connections", async () => {
    const broker = await stopAfterTest(startRedis(server));
    const sockets: Socket[] = [];
    // Only the first of the two connections is answered, until the second one begins.
    const proxy = createServer((near) => {
      const far = createConnection(broker.port, "127.0.0.1");
      for (const socket of [near, far]) socket.on("error", () => {});
      near.pipe(far).pipe(near);
      if (sockets.push(near, far) > 2) for (const socket of sockets.splice(0)) socket.destroy();
    });
    onTestFinished(() => void proxy.close());
    const port = await freePort();
    await new Promise<void>((resolve) => void proxy.listen(port, "127.0.0.1", resolve));
    const url = [`redis://127.0.0.1:${port}`, urlOf(broker)];
    await startEngineNode("a@test", redis({ url, timing: { startTimeoutMs: 1_000 } }));
  });

  test("rejects subscriptions of a closed link at once", async () => {
    const broker = await stopAfterTest(startRedis(server));
    const { clock } = systemParts;
    const access = { url: urlOf(broker), where: "", client: {}, nodeName: "a@test", timeoutMs: 5_000, clock };
    const ignore = () => {};
    const handler = { onMessage: ignore, onLost: ignore, onRefused: ignore, onLeaving: ignore };
    const link = await RedisLink.connect(access, new Uint8Array(8), handler);
    link.destroy();
    await expect(link.subscribe(["a"])).rejects.toThrow("closed");
  });

  describe("with a server that has no HELLO", () => {
    async function startWithoutHello(): Promise<string> {
      const config = ["--rename-command", "HELLO", "", "--requirepass", "hunter2"];
      const { port } = await stopAfterTest(startRedis(server, config));
      return `redis://:hunter2@127.0.0.1:${port}`;
    }

    test("uses version 2 of the protocol", async () => {
      const [a, b] = await startPair({ url: await startWithoutHello() });
      await b.adapter.subscribe("news");

      a.say("news", "hello");

      await until(() => b.texts("news").length > 0, "the message is delivered");
    });

    test.each([
      "unsupported command 'HELLO'",
      "ERR unsupported command `hello`",
      "NOAUTH Authentication required.",
    ])("uses version 2 behind a proxy that answers: %s", async (refusal) => {
      const broker = await stopAfterTest(startRedis(server));
      const proxy = createServer((client) => {
        client.on("error", () => client.destroy());
        client.once("data", (first) => {
          if (first.includes("HELLO")) {
            client.write(`-${refusal}\r\n`);
            return;
          }

          const upstream = createConnection(broker.port, "127.0.0.1").on("error", () => client.destroy());
          upstream.write(first);
          client.pipe(upstream).pipe(client);
        });
      });
      const port = await freePort();
      proxy.listen(port, "127.0.0.1");
      onTestFinished(() => void proxy.close());

      const node = await startEngineNode("a@test", redis({ url: `redis://127.0.0.1:${port}` }));

      expect(node.adapter.healthy).toBe(true);
    });

    test("fails for version 3, without the password that the server repeats", async () => {
      const options = {
        url: await startWithoutHello(),
        client: { RESP: 3 },
        timing: { startTimeoutMs: 1 },
      } as const;

      const error = await startEngineNode("a@test", redis(options)).catch((cause: unknown) => cause);

      expect(inspect(error, { depth: 10 })).toContain("set client.RESP to 2");
      expect(inspect(error, { depth: 10 })).not.toContain("hunter2");
    });
  });

  test("logs channels without permission, and delivers the others", async () => {
    const acl = "--user default on nopass resetchannels &simurgh:n* &simurgh:t:open* +@all -ping".split(" ");
    const broker = await stopAfterTest(startRedis(server, acl));
    const [a, b] = await startPair({ url: urlOf(broker) });
    await Promise.all([b.adapter.subscribe("open")]);
    await b.adapter.subscribe("closed");
    a.say("closed", "hello");
    a.say("open", "hello");
    const denied = ({ lines }: EngineNode) => lines.flatMap(({ fields }) => fields.operation ?? []);
    await until(
      () => b.texts("open").length > 0 && denied(a).length > 0,
      "one topic is delivered, one denied",
    );
    expect([denied(a), denied(b)]).toEqual([["publish simurgh:t:closed"], ["subscribe simurgh:t:closed"]]);
    expect([b.adapter.healthy, a.adapter.healthy]).toEqual([true, true]);
  });
});

describe.skipIf(server.missing)("the redis engine with the address of a Sentinel", () => {
  test("uses the primary, and its replica when it fails", async () => {
    const primary = await stopAfterTest(startRedis(server, ["--repl-diskless-sync-delay", "0"]));
    const replica = await stopAfterTest(startRedis(server, ["--replicaof", "127.0.0.1", `${primary.port}`]));
    const client = await connect(replica);
    const role = async () => String(await client.sendCommand(["ROLE"]));
    await until(async () => (await role()).includes("connected"), "the replica has a copy");
    const sentinel = await stopAfterTest(startSentinel(server, primary.port));
    const [a, b] = await startPair({ url: urlOf(sentinel) });
    await b.adapter.subscribe("room:1");
    a.say("room:1", "one");
    await until(() => b.texts("room:1").length === 1, "the message is delivered");
    await primary.kill();
    const reconnected = () => [a, b].every(({ happened }) => happened.includes("engine_up"));
    await until(reconnected, "the nodes use the replica", 20_000);
    a.say("room:1", "two");
    await until(() => b.texts("room:1").length === 2, "the next message is delivered");
  });
});

describe.skipIf(server.missing)("the redis engine on a Redis Cluster", () => {
  test("delivers messages between servers, and uses another server if one fails", async () => {
    const brokers = await startRedisCluster(server, 3);
    const urls = brokers.map(urlOf);
    const a = await startEngineNode("a@test", redis({ url: urls }));
    const b = await startEngineNode("b@test", redis({ url: urls.toReversed().join(", ") }));
    await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "the nodes are connected");
    await b.adapter.subscribe("room:1");
    a.say("room:1", "one");
    await until(() => b.texts("room:1").includes("one"), "the message is delivered");
    await brokers[0]?.kill();
    await until(() => !a.adapter.healthy, "the node has lost its server");
    await until(() => a.adapter.healthy, "the node uses another server", 20_000);
    a.say("room:1", "two");
    await until(() => b.texts("room:1").includes("two"), "the next message is delivered");
  });
});

describe.skipIf(server.missing || openssl.missing)("the redis engine with TLS", () => {
  const authority = new Authority(openssl.path);
  afterAll(() => authority.dispose());

  test("sends its client certificate, and connects only if the certificate authority is trusted", async () => {
    const { cert, key } = authority.issue("IP:127.0.0.1");
    const files = { "cert.pem": cert, "key.pem": key, "ca.pem": authority.ca };
    const config = [
      "--tls-cert-file",
      "cert.pem",
      "--tls-key-file",
      "key.pem",
      "--tls-ca-cert-file",
      "ca.pem",
    ];
    const broker = await stopAfterTest(startRedisTls(server, files, config));
    const url = `rediss://127.0.0.1:${broker.port}`;
    const own = authority.issue("DNS:a.test");
    const client = { socket: { tls: true as const, ca: authority.ca, ...own } };
    const a = await startEngineNode("a@test", redis({ url, client }));
    expect(a.adapter.healthy).toBe(true);
    const error: SimurghError = await startEngineNode("b@test", redis({ url })).catch((thrown) => thrown);
    expect(error.code).toBe("engine_refused");
    const plain = { url: url.replace("rediss", "redis"), timing: { startTimeoutMs: 100 } };
    await expect(startEngineNode("c@test", redis(plain))).rejects.toThrow("may need TLS");
  });
});
