import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createClient } from "redis";
import { fileStore, type Store } from "simurgh";
import { natsStore } from "simurgh/nats";
import { postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type Broker, startRedis } from "../../support/brokers/brokers.js";
import { askJetStream, startJetStream } from "../../support/brokers/jetstream.js";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "../../support/history/resuming-client.js";
import { freePort } from "../../support/http.js";
import { createDatabase, pgDump } from "../../support/postgres/postgres.js";
import { fixture, startProgram } from "../../support/program.js";
import { lastRelease, moduleOf } from "../../support/releases/releases.js";
import { requireServer } from "../../support/servers.js";
import { newPrefix } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const secret = "0123456789abcdef".repeat(4);

const topics = Array.from({ length: 8 }, (_, n) => `room:${n + 1}`);

/** A function of the package, and its options. */
type Part = { readonly create: string; readonly options: object };

/** Without an engine, the nodes form a mesh. */
interface SetUp {
  readonly engine?: Part;
  readonly store?: Part;
  /** All that the server has of this cluster, as text. */
  dump?(): Promise<string>;
}

async function startNode(name: string, release: string, setUp: SetUp) {
  const env = {
    RELEASE: moduleOf(release),
    NAME: name,
    SET_UP: JSON.stringify(setUp),
    API_KEY: secret,
  };
  const program = startProgram(process.execPath, [fixture("erasing-node.mjs")], env);
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  const [, port = 0, apiPort] = (await program.line("listens")).split(" ").map(Number);

  return {
    child: program.child,

    async join(clientName: string, topic: string, since = "") {
      const client = new ResumingClient(clientName, port, "websocket", since, topic);
      onTestFinished(() => client.end());
      await until(() => client.isJoined && client.position !== since, `${clientName} has joined`);
      return client;
    },

    async history(topic: string) {
      const headers = { authorization: `Bearer ${secret}` };
      const response = await fetch(`http://127.0.0.1:${apiPort}/api/history/${topic}`, { headers });
      expect(response.status).toBe(200);
      return response.text();
    },

    async erase(topic: string) {
      const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
      await sendJson(wire, ["1", "1", `erase:${topic}`, "phx_join", {}]);
      expect(await nextJson(wire)).toContainEqual({ status: "ok", response: {} });
      wire.close();
    },
  };
}

type Node = Awaited<ReturnType<typeof startNode>>;

async function startNodes(setUp: SetUp, releaseOfLast = "this one") {
  const ports = [await freePort(), await freePort(), await freePort()];
  const start = (at: number, release = "this one") => {
    const peers = ports.slice(0, at).map((port) => `127.0.0.1:${port}`);
    const options = { secret, listen: { host: "127.0.0.1", port: ports[at] }, peers };
    return startNode(`n${at}`, release, { engine: { create: "mesh", options }, ...setUp });
  };
  return Promise.all([start(0), start(1), start(2, releaseOfLast)]);
}

/** A client pushes its name and leaves. With the same name, the push is a repeated one. Returns the position before it. */
async function say(node: Node, name: string, topic: string): Promise<string> {
  const client = await node.join(name, topic);
  const { position } = client;

  client.push();
  await until(() => client.answered.size === 1, "the push is answered");
  client.end();
  return position;
}

async function untilErased(nodes: readonly Node[], topic: string): Promise<void> {
  for (const node of nodes)
    await until(async () => !(await node.history(topic)).includes("private"), `${topic} is erased`);
}

async function expectOnlyPublicText({ dump }: SetUp): Promise<void> {
  if (dump === undefined) return;

  const text = await dump();
  expect(text).toContain('"from":"public"');
  expect(text).not.toContain('"from":"private"');
}

function testErase(createSetUp: () => SetUp, older = lastRelease): void {
  it("erases on all nodes, also on one that is frozen meanwhile", async () => {
    const setUp = createSetUp();
    const nodes = await startNodes(setUp);
    const [first, second, frozen] = nodes;
    const staying = await Promise.all(topics.slice(0, 4).map((topic) => frozen.join("staying", topic)));
    const positions = await Promise.all(topics.map((topic) => say(frozen, "private", topic)));
    await say(frozen, "public", "room:10");

    frozen.child.kill("SIGSTOP");
    await Promise.all(topics.map((topic) => first.erase(topic)));
    for (const topic of topics) expect(await first.history(topic)).not.toContain("private");
    frozen.child.kill("SIGCONT");

    const checkTopic = async (topic: string, at: number) => {
      await untilErased(nodes, topic);
      await say(second, "private", topic);
      await say(frozen, "later", topic);

      for (const node of nodes) {
        const resumed = await node.join("resumed", topic, positions[at]);
        const fresh = await node.join("fresh", topic, "-50");
        await until(
          () => [resumed, fresh].every((one) => one.numbersOf("later").length > 0),
          "both have the news",
        );
        expect(resumed.received).toEqual(["told", { from: "later", n: 1 }]);
        expect(fresh.received).toEqual([{ from: "later", n: 1 }]);
      }
    };
    await Promise.all(topics.map(checkTopic));

    for (const { received } of staying)
      expect(received).toEqual([{ from: "private", n: 1 }, "told", { from: "later", n: 1 }]);
    for (const node of nodes) expect(await node.history("room:10")).toContain("public");
    await expectOnlyPublicText(setUp);
  });

  it(`erases while clients push, beside a node of release ${older}`, async () => {
    const setUp = createSetUp();
    const nodes = await startNodes(setUp, older);
    const [first, second, old] = nodes;
    await say(old, "public", "room:10");

    for (const topic of topics) {
      const clients = await Promise.all(nodes.map((node, at) => node.join(`c${at}`, topic)));
      await say(old, "private", topic);

      const pushing = setInterval(() => clients.map((client) => client.waiting < 5 && client.push()), 2);
      await first.erase(topic).finally(() => clearInterval(pushing));
      for (const client of clients) client.push();
      await untilCaughtUp(clients);

      expect(clients.flatMap((client) => [...faultsOf(client, clients), ...client.refusals])).toEqual([]);
      expect(clients.map(({ joins }) => joins.length)).toEqual([1, 1, 1]);
      await untilErased([first, second], topic);
    }
    await expectOnlyPublicText(setUp);
  });
}

function testStore(
  create: (prefix: string) => Store,
  setUpOf: (prefix: string) => SetUp,
  older?: string,
): void {
  testErase(() => setUpOf(newPrefix()), older);

  it("erases without a node, and adds nothing for a topic without history", async () => {
    const prefix = newPrefix();
    const setUp = setUpOf(prefix);
    const nodes = await startNodes(setUp);
    const [first, second, third] = nodes;
    await second.join("staying", "room:1");
    await say(first, "private", "room:1");
    await say(first, "public", "room:10");

    for (const topic of ["room:1", "room:1", "room:unused"]) await create(prefix).eraseHistory?.(topic);
    await expectOnlyPublicText(setUp);
    expect(await setUp.dump?.()).not.toContain("room:unused");
    await untilErased(nodes, "room:1");

    await say(third, "private", "room:1");
    await say(first, "later", "room:1");
    for (const node of nodes)
      await until(async () => (await node.history("room:1")).includes("later"), "the node has the news");
    await expectOnlyPublicText(setUp);
  });
}

describe("the history in files", () => {
  let parent: string;
  beforeEach(() => {
    parent = testFolder();
  });

  async function dump(folder: string): Promise<string> {
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
    const text = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8")).join();
    return text + text.split('"').map((part) => Buffer.from(part, "base64").toString());
  }

  testStore(
    (prefix) => fileStore({ folder: join(parent, prefix) }),
    (prefix) => ({
      store: { create: "fileStore", options: { folder: join(parent, prefix) } },
      dump: () => dump(join(parent, prefix)),
    }),
    "this one",
  );
});

const redisServer = requireServer("redis-server");

describe.skipIf(redisServer.missing)("the history in Redis", () => {
  let url: string;

  beforeAll(async () => {
    const server = await startRedis(redisServer);
    url = `redis://127.0.0.1:${server.port}`;
    return () => server.end();
  });

  async function dump(prefix: string): Promise<string> {
    const client = await createClient({ url }).connect();
    const keys = await client.keys(`${prefix}:*`);
    const texts = [...keys];

    for (const key of keys) {
      const entries = (await client.type(key)) === "stream" ? await client.xRange(key, "-", "+") : [];
      texts.push(...(entries ?? []).map(({ message }) => String(message.entry)));
    }
    client.destroy();
    return texts.join();
  }

  describe("as the engine", () =>
    testErase(() => {
      const prefix = newPrefix();
      return { engine: { create: "redis", options: { url, prefix } }, dump: () => dump(prefix) };
    }));

  testStore(
    (prefix) => redisStore({ url, prefix }),
    (prefix) => ({ store: { create: "redisStore", options: { url, prefix } }, dump: () => dump(prefix) }),
  );
});

describe.skipIf(requireServer("pg_ctlcluster").missing)("the history in PostgreSQL", () => {
  let url: string;

  beforeAll(async () => {
    const database = await createDatabase();
    url = database.url;
    await database.client.query(`alter database ${database.client.database} set bytea_output = 'escape'`);
    return () => database.end();
  });

  testStore(
    (prefix) => postgresStore({ url, prefix }),
    (prefix) => ({ store: { create: "postgresStore", options: { url, prefix } }, dump: () => pgDump(url) }),
  );

  it("creates no tables to erase", async () => {
    await expect(
      postgresStore({ url, schema: "absent", createTables: true }).eraseHistory?.("room:1"),
    ).resolves.toBeUndefined();
    expect(await pgDump(url)).not.toContain("SCHEMA absent");
  });
});

const natsServer = requireServer("nats-server");

describe.skipIf(natsServer.missing)("the history in NATS", () => {
  let server: Broker;
  const optionsOf = (prefix: string) => ({ servers: `127.0.0.1:${server.port}`, prefix });

  beforeAll(async () => {
    server = await startJetStream(natsServer);
    return () => server.end();
  });

  async function dump(prefix: string): Promise<string> {
    type Found = { message: { seq: number; subject: string; data?: string } };
    const { state } = await askJetStream<{ state: { last_seq: number } }>(
      server,
      `STREAM.INFO.${prefix}_history`,
    );
    let text = "";

    for (let seq = 1; seq <= state.last_seq; ) {
      const { message } = await askJetStream<Found>(server, `STREAM.MSG.GET.${prefix}_history`, {
        seq,
        next_by_subj: ">",
      });
      text += message.subject + Buffer.from(message.data ?? "", "base64");
      seq = message.seq + 1;
    }
    return text;
  }

  testStore(
    (prefix) => natsStore(optionsOf(prefix)),
    (prefix) => ({ store: { create: "natsStore", options: optionsOf(prefix) }, dump: () => dump(prefix) }),
  );

  it("creates no stream to erase", async () => {
    await expect(natsStore(optionsOf("absent")).eraseHistory?.("room:1")).resolves.toBeUndefined();
    expect(JSON.stringify(await askJetStream(server, "STREAM.NAMES"))).not.toContain("absent");
  });
});
