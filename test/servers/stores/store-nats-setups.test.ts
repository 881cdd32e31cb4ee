import { connect, jwtAuthenticator } from "@nats-io/transport-node";
import { natsStore } from "simurgh/nats";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Broker, startNats } from "../../support/brokers/brokers.js";
import { askJetStream, startJetStreamCluster } from "../../support/brokers/jetstream.js";
import { hostedAccount } from "../../support/brokers/nats-accounts.js";
import { freePort } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { Relay } from "../../support/relay.js";
import { requireServer } from "../../support/servers.js";
import { pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { createRooms, firstPage, listAll, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const natsServer = requireServer("nats-server");
const jetStream = "jetstream { store_dir: data }";

const storeAt = ({ port }: Pick<Broker, "port">) => natsStore({ servers: `127.0.0.1:${port}` });

async function start(config: string): Promise<Broker> {
  const server = await startNats(natsServer, config);
  onTestFinished(() => server.end());
  return server;
}

function startWithAccount(limits: string): Promise<Broker> {
  return start(
    `${jetStream}\naccounts { app { jetstream { ${limits} }, users: [{ user: app }] } }\nno_auth_user: app`,
  );
}

/** Resolves with the leaf. */
async function startLeaf(hubConfig: string, leafConfig: string): Promise<Broker> {
  const port = await freePort();
  const hub = await start(`leafnodes { listen: "127.0.0.1:${port}" }\n${hubConfig}`);
  const leaf = await start(
    `server_name: leaf\nleafnodes { remotes: [{ url: "nats://127.0.0.1:${port}" }] }\n${leafConfig}`,
  );

  await until(() => hub.output.includes("Leafnode connection created"), "the leaf has connected");
  await until(() => askJetStream(leaf, "INFO"), "JetStream answers at the leaf");
  return leaf;
}

describe.skipIf(natsServer.missing)("the store in a NATS as people have it", () => {
  it("reads long histories although the account allows no further consumer", async () => {
    const server = await startWithAccount("max_consumers: 1");
    const topics = Array.from({ length: 10 }, (_, index) => `chat:${index}` as const);
    const writer = await startNotesNode(storeAt(server));

    // Each message is a batch of its own.
    async function keep(n: number) {
      for (const topic of topics) writer.endpoint.broadcast(topic, "said", { text: String(n) });
      const hasIt = async (topic: string) => (await writer.endpoint.history(topic)).messages.length === n;
      await until(async () => (await Promise.all(topics.map(hasIt))).every(Boolean), "the messages are kept");
    }

    // The only consumer is taken while the histories are short. Later, a read of the writer could still hold it.
    await keep(1);
    await askJetStream(server, "CONSUMER.DURABLE.CREATE.simurgh_history.other", {
      stream_name: "simurgh_history",
      config: { durable_name: "other", ack_policy: "explicit" },
    });
    for (let n = 2; n <= 30; n++) await keep(n);

    const reader = await startNotesNode(storeAt(server));
    const pages = await Promise.all(topics.map((topic) => reader.endpoint.history(topic)));
    expect(pages.map(({ messages }) => messages.length)).toEqual(topics.map(() => 30));
    expect(reader.countLines("failed")).toBe(0);
  });

  it("creates its streams in an account that demands their size, and leaves half of the account", async () => {
    const server = await startWithAccount("max_bytes_required: true, max_file: 80000000");
    const user = await startUser((await startNotesNode(storeAt(server))).port);
    await Promise.all([user.write("first"), user.say("first")]);

    for (const kind of ["rooms", "log", "due", "history"]) {
      const { config } = await askJetStream<{ config: object }>(server, `STREAM.INFO.simurgh_${kind}`);
      expect(config).toMatchObject({ max_bytes: 10_000_000, discard: "new" });
    }
  });

  it.each([
    [1, ["R1"], { num_replicas: 1, max_bytes: 15_000_000 }],
    [3, ["R1", "R3"], { num_replicas: 3, max_bytes: 5_000_000 }],
  ])("fits its streams into a hosted account: %i servers, limits for %j", async (count, tiers, expected) => {
    const limits = { disk_storage: 120_000_000, streams: 10, consumer: 10, max_bytes_required: true };
    const { config, token, seed } = hostedAccount(Object.fromEntries(tiers.map((tier) => [tier, limits])));
    const login = { authenticator: jwtAuthenticator(token, seed) };

    const ports = await Promise.all(Array.from({ length: count }, () => freePort()));
    const routes = ports.map((port) => `nats://127.0.0.1:${port}`).join(", ");
    const clusterAt = (port: number) =>
      `cluster { name: test, listen: "127.0.0.1:${port}", routes: [${routes}] }`;
    const [server = expect.fail()] = await Promise.all(
      ports.map((port) =>
        start(`server_name: n${port}\n${jetStream}\n${count > 1 ? clusterAt(port) : ""}${config}`),
      ),
    );
    const ask = (name: string, body?: object) =>
      askJetStream<{ config: object }>({ ...server, login }, name, body);
    const probe = { name: "probe", num_replicas: count, max_bytes: 1_000_000 };
    await until(() => ask("STREAM.CREATE.probe", probe), "the servers can create streams", 40_000);

    const node = await startNotesNode(natsStore({ servers: `127.0.0.1:${server.port}`, client: login }));
    await pushBoth(await startUser(node.port), "first");

    for (const kind of ["rooms", "log", "due", "history"]) {
      expect((await ask(`STREAM.INFO.simurgh_${kind}`)).config).toMatchObject(expected);
    }
  });

  // A server gives this answer if another node creates the same stream in the same moment.
  it("waits for the stream of another node if its subjects are taken", async () => {
    const server = await start(jetStream);
    await askJetStream(server, "STREAM.CREATE.other", { name: "other", subjects: ["simurgh.>"] });
    const spy = await connect({ servers: `127.0.0.1:${server.port}` });
    onTestFinished(() => spy.close());
    const searches = spy.subscribe("$JS.API.STREAM.INFO.simurgh_rooms", { callback() {} });
    await spy.flush();

    const opening = openRooms(storeAt(server));
    await Promise.race([opening, until(() => searches.getReceived() > 1, "the node looks again")]);
    await askJetStream(server, "STREAM.DELETE.other");
    const other = await openRooms(storeAt(server));

    expect((await opening).identity).toBe(other.identity);
  });

  it("names a stream of somebody else that has its subjects", async () => {
    const server = await start(jetStream);
    await askJetStream(server, "STREAM.CREATE.other", { name: "other", subjects: ["simurgh.>"] });

    await expect(openRooms(storeAt(server))).rejects.toThrow("subjects overlap");
  });

  it("takes a leaf node with its own JetStream for a single server, and notices its restart", async () => {
    const leaf = await startLeaf("", "jetstream { store_dir: data, domain: leaf }");
    const rooms = await openRooms(storeAt(leaf));
    const { epoch } = await rooms.read("room:1");
    expect(rooms.dataLossRisk).toBeUndefined();

    await leaf.kill();
    await leaf.restart();
    expect((await until(() => rooms.read("room:1"), "the store answers")).epoch).not.toBe(epoch);
  });

  it("refuses a message behind a leaf node if reading it would close the leaf connection", async () => {
    const sharesApi = 'default_js_domain: { "$G": "" }';
    const leaf = await startLeaf(`${jetStream}\n${sharesApi}`, sharesApi);
    const user = await startUser((await startNotesNode(storeAt(leaf))).port);

    await expect(user.say("x".repeat(850_000))).rejects.toThrow();
    await user.say("x".repeat(780_000));

    const { messages } = await (await startNotesNode(storeAt(leaf))).endpoint.history("chat:1");
    expect(messages.map(({ payload }) => Object(payload).text.length)).toEqual([780_000]);
    expect(leaf.output).not.toMatch(/maximum payload|connection closed/i);
  });

  it("lists more names behind a leaf node than fit into one message", async () => {
    const config = 'default_js_domain: { "$G": "" }\nmax_payload: 20000';
    const leaf = await startLeaf(`${jetStream}\n${config}`, config);
    const rooms = await openRooms(storeAt(leaf));
    await rooms.write(writeAfter());
    expect((await listAll(rooms)).names).toEqual(["room:1"]);

    const names = Array.from({ length: 100 }, (_, index) => String(index).padEnd(200, "x"));
    await Promise.all(names.map((room) => rooms.write(writeAfter(undefined, { room }))));

    expect((await listAll(rooms)).names).toEqual([...names, "room:1"].sort());
    expect(leaf.output).not.toMatch(/maximum payload|connection closed/i);
  });

  it("fails to erase a topic if the stream denies purges", async () => {
    const server = await start(jetStream);
    const { endpoint, port } = await startNotesNode(storeAt(server));
    await (await startUser(port)).say("secret");

    const { config } = await askJetStream<{ config: object }>(server, "STREAM.INFO.simurgh_history");
    await askJetStream(server, "STREAM.UPDATE.simurgh_history", { ...config, deny_purge: true });

    await expect(endpoint.storedRooms.erase("chat:1")).rejects.toThrow(/purge/);
  });

  it("keeps a record of the largest size that it states for a small max_payload", async () => {
    const rooms = await openRooms(storeAt(await start(`${jetStream}\nmax_payload: 20000`)));
    const record = "1".repeat(rooms.recordBytesMax ?? expect.fail("the store states no limit"));

    expect(await rooms.write(writeAfter(undefined, { record }))).toBe(true);
    expect((await rooms.read("room:1")).record).toBe(record);
  });

  it("downloads neither all names nor the records for a page", async () => {
    const server = await start(jetStream);
    const relay = await Relay.start(`127.0.0.1:${server.port}`);
    const rooms = await openRooms(natsStore({ servers: relay.address }));
    await rooms.write(writeAfter(undefined, { room: "large", record: "1".repeat(100_000) }));
    await createRooms(rooms, 2_000);

    const bytesBefore = relay.answeredBytes;
    expect((await firstPage(rooms, 10)).names).toContain("large");
    expect(relay.answeredBytes - bytesBefore).toBeLessThan(60_000);
  });

  it("lists rooms, also rewritten ones, although the account allows no further consumer", async () => {
    const server = await startWithAccount("max_consumers: 1");
    const rooms = await openRooms(storeAt(server));
    const writes = await createRooms(rooms, 30);
    await askJetStream(server, "CONSUMER.DURABLE.CREATE.simurgh_rooms.other", {
      stream_name: "simurgh_rooms",
      config: { durable_name: "other", ack_policy: "explicit" },
    });

    const { cursor } = await firstPage(rooms, 7);
    await Promise.all(writes.map((write) => rooms.write(writeAfter(write))));
    expect((await listAll(rooms, 7, cursor)).names).toEqual(writes.map(({ room }) => room));
  });

  it("refuses a cursor from before a restore", async () => {
    const store = storeAt(await start(jetStream));
    const rooms = await openRooms(store);
    await createRooms(rooms, 5);
    const { cursor } = await firstPage(rooms, 2);

    await store.markRestored?.();
    await expect(listAll(await openRooms(store), 2, cursor)).rejects.toThrow("restart the listing");
  });

  it("compares large quiet rooms and topics without downloading them, and sees each change", async () => {
    const server = await start(jetStream);
    const relay = await Relay.start(`127.0.0.1:${server.port}`);
    const counted = natsStore({ servers: relay.address, client: { ignoreClusterUpdates: true } });
    const [writer, reader] = [await openRooms(storeAt(server)), await openRooms(counted)];
    const record = JSON.stringify("x".repeat(50_000));
    const writes = ["a", "b", "c"].map((room) => writeAfter(undefined, { room, record }));
    const [first = expect.fail(), second = expect.fail(), third = expect.fail()] = writes;
    const tags = () => reader.tags(["a", "b", "c"]);

    for (const write of writes) await writer.write(write);
    await tags();
    const user = await startUser((await startNotesNode(counted)).port);
    await user.say("x".repeat(50_000));
    await lasting(1_200);

    const bytesBefore = relay.answeredBytes;
    expect(await tags()).toEqual(writes.map(({ tag }) => tag));
    await lasting(1_200);
    expect(relay.answeredBytes - bytesBefore).toBeLessThan(50_000);

    const changed = writeAfter(first, { record });
    await writer.write(changed);
    await writer.remove(second.room, second.tag);
    expect(await tags()).toEqual([changed.tag, undefined, third.tag]);
  });

  it("tells clients once if a stream is deleted while one of two nodes has no clients", async () => {
    const server = await start(jetStream);
    const [busy, idle] = [await startNotesNode(storeAt(server)), await startNotesNode(storeAt(server))];
    const first = await startUser(busy.port);
    await Promise.all([first.write("before"), first.say("before")]);

    for (const kind of ["history", "rooms"]) await askJetStream(server, `STREAM.DELETE.simurgh_${kind}`);
    await until(() => first.heard.includes("told") && first.roomGaps > 0, "the first client is told");

    const second = await startUser(idle.port);
    for (const [n, user] of [second, first, second, first].entries()) {
      await Promise.all([user.write(String(n)), user.say(String(n))]);
      await until(
        () =>
          [first, second].every(({ heard, texts }) => heard.includes(String(n)) && texts()?.length === n + 1),
        "both have it",
      );
    }

    expect([first.heard, first.roomGaps]).toEqual([["before", "told", "0", "1", "2", "3"], 1]);
    expect([second.heard, second.roomGaps]).toEqual([["0", "1", "2", "3"], 0]);
  });

  it("keeps its link when several nodes of a cluster move the same timers", async () => {
    const servers = await startJetStreamCluster(natsServer);
    onTestFinished(async () => void (await Promise.all(servers.map((server) => server.end()))));
    const nodes = [];
    for (const server of [...servers, ...servers]) nodes.push(await openRooms(storeAt(server)));
    const [writer = expect.fail()] = nodes;
    const nowMs = Date.now();

    // With many rooms, nodes delete what another one reads. With a single one, they add its marker in the same moment.
    const roomsByRound: number[] = [...Array(5).fill(20), ...Array(30).fill(1)];

    for (const [round, length] of roomsByRound.entries()) {
      const early = Array.from({ length }, (_, index) =>
        writeAfter(undefined, { room: `room:${round}:${index}`, dueAtMs: nowMs }),
      );
      await Promise.all(early.map((write) => writer.write(write)));
      await Promise.all(
        early.map((write) => writer.write(writeAfter(write, { dueAtMs: nowMs + 3_600_000 }))),
      );

      const due = await Promise.all(nodes.map((rooms) => rooms.due(0, nowMs, 100)));
      expect(due.flat()).toEqual([]);
    }
  });
});
