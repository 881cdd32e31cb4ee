/** Several readers of one outbox: each way in which they can be linked or not, the claim, and dropped connections. */

import pg from "pg";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { local } from "../../../src/adapters/memory/local-engine.js";
import { mesh } from "../../../src/adapters/mesh/mesh.js";
import { releaseOutbox } from "../../../src/adapters/postgres/outbox/outbox-claim.js";
import type { EndpointOptions } from "../../../src/endpoint/endpoint-types.js";
import { channel, createEndpoint, memoryStore, socket } from "../../../src/index.js";
import { postgres, postgresEngine, postgresStore } from "../../../src/postgres.js";
import { connect } from "../../../src/testing/index.js";
import { useEndpoints } from "../../support/channels/endpoints.js";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { controlTime } from "../../support/fast-time.js";
import { dropOnce, leastRole } from "../../support/postgres/outbox-faults.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { Relay } from "../../support/relay.js";
import { readStored } from "../../support/releases/releases.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { shakeHands } from "../../support/transports/handshake.js";
import { until } from "../../support/wait.js";

type Options = Partial<EndpointOptions>;

const [OLD, NEW] = ["the secret before the change", "the secret after the change"];

const app = socket()
  .channel("room:*", channel<{ said: object }>().history("said").join())
  .channel("plain:*", channel<{ said: object }>().join());
const withRooms = app.channel(
  "game:*",
  channel()
    .state(() => ({}))
    .join(),
);

const newMesh = () => mesh({ secret: OLD, listen: { host: "127.0.0.1", port: 0 } });
const onBroker = (
  url: string,
  { prefix = "simurgh", secret }: { prefix?: string; secret?: string } = {},
): Options => ({
  pubsub: postgresEngine({ url, prefix, secret }),
  store: postgresStore({ url, prefix }),
  fleet: { statusPeriodMs: 100 },
});
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

describe.skipIf(requireServer("pg_ctlcluster").missing)("the readers of an outbox", () => {
  const startEndpoint = useEndpoints();
  afterEach(() => void vi.unstubAllEnvs());

  async function newDatabase(sql?: string): Promise<TestDatabase> {
    const database = await createDatabase(undefined, sql);
    onTestFinished(database.end);
    return database;
  }

  async function asLeastRole({ url, client }: TestDatabase, name = "least"): Promise<string> {
    const role = `${name}_${client.database}`;
    await client.query(leastRole(role));
    return url.replace("postgres@", `${role}@`);
  }

  async function start(url: string, options: Options = {}) {
    const errors: string[] = [];
    const error = (message: string, fields?: object) => void errors.push(JSON.stringify([message, fields]));
    const logger = { debug() {}, info() {}, warn() {}, error };
    const outbox = postgres({ url });
    const { endpoint, port } = await startEndpoint({
      sockets: { "/socket": app },
      outbox,
      logger,
      ...options,
    });

    const received = { kept: [] as unknown[], plain: [] as unknown[] };
    endpoint.subscribe("room:1", ({ payload }) => void received.kept.push(Object(payload).n));
    endpoint.subscribe("plain:1", ({ payload }) => void received.plain.push(Object(payload).n));
    await endpoint.history("room:1");
    // On the engine of PostgreSQL, a subscription takes an exchange.
    await until(() => !endpoint.stats().pubsub.queued_bytes, "the node has subscribed");
    return { endpoint, port, outbox, received, errors };
  }
  type Node = Awaited<ReturnType<typeof start>>;

  async function send({ client }: TestDatabase, from: number, to = from): Promise<void> {
    await client.query(`select simurgh.broadcast(topic, 'said', jsonb_build_object('n', n))
      from (select * from generate_series(${from}, ${to}) n, unnest('{room:1,plain:1}'::text[]) topic order by n) messages`);
  }

  async function expectAll(nodes: readonly Node[], count: number): Promise<void> {
    for (const { received } of nodes) {
      await until(() => received.kept.includes(count) && received.plain.includes(count), "the last message");
      expect(received).toEqual({ kept: upTo(count), plain: upTo(count) });
    }
  }

  async function sendSlowly(database: TestDatabase, from: number, to: number): Promise<void> {
    for (let n = from; n <= to; n++) {
      await send(database, n);
      await database.client.query("select pg_sleep(0.004)");
    }
  }

  const waiting = async ({ client }: TestDatabase) =>
    (await client.query("select from simurgh.outbox")).rowCount;

  const setUps: Record<string, (url: string, index: number) => Options> = {
    "no engine": () => ({}),
    "no engine, one name, and long poll without a key": () => ({
      name: "n1",
      sockets: { "/socket": { socket: app, longpoll: true } },
    }),
    "no engine, and rooms in memory": () => ({ sockets: { "/socket": withRooms } }),
    "no engine, and rooms in a store": (url) => ({
      sockets: { "/socket": withRooms },
      store: postgresStore({ url }),
      rooms: { acceptDataLoss: true },
    }),
    "the engine local": () => ({ pubsub: local() }),
    "two meshes with the same names": () => ({ name: "n1", pubsub: newMesh() }),
    "two prefixes": (url, index) => onBroker(url, { prefix: `p${index}` }),
    "a mesh and a broker": (url, index) => (index ? { pubsub: newMesh() } : onBroker(url, { secret: OLD })),
    "a change of the secret on a broker": (url, index) => {
      vi.stubEnv("SIMURGH_ACCEPTED_SECRETS", OLD);
      return onBroker(url, { secret: index ? NEW : OLD });
    },
  };

  const variants = [
    "no engine, and rooms in a store",
    "a mesh and a broker",
    "two prefixes",
    "the engine local",
  ];
  const rows = Object.entries(setUps).flatMap((row) =>
    variants.includes(row[0]) ? releaseVariants(row) : [row],
  );

  it.each(rows)("all get each message once, in order: %s", async (_, optionsOf) => {
    const database = await newDatabase();
    const { url } = database;
    const nodes = [await start(url, optionsOf(url, 0)), await start(url, optionsOf(url, 1))];

    await sendSlowly(database, 1, 20);
    // More than the copies that may wait for a reader.
    await send(database, 21, 400);

    await expectAll(nodes, 400);
    expect(nodes.map(({ endpoint, errors }) => [endpoint.ready, errors])).toEqual([
      [true, []],
      [true, []],
    ]);
  });

  it("all get each message before and during a split of the mesh", async () => {
    const database = await newDatabase();
    const [left, right, store] = [newMesh(), newMesh(), memoryStore()];
    const nodes = [
      await start(database.url, { name: "a", pubsub: left, store }),
      await start(database.url, { name: "b", pubsub: right, store }),
    ];
    left.connect(`127.0.0.1:${right.address?.port}`);
    await until(() => nodes.every(({ endpoint }) => endpoint.fleet().length === 2), "the nodes have met");
    await sendSlowly(database, 1, 10);
    await expectAll(nodes, 10);

    left.disconnect("b");
    await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 0), "the split");
    await sendSlowly(database, 11, 20);

    for (const { received } of nodes) {
      await until(() => received.plain.includes(20), "the last message");
      expect(received.plain).toEqual(upTo(20));
    }
  });

  it("without an engine: one starts while the database is down, and gets all messages afterwards", async () => {
    const database = await newDatabase();
    const url = await asLeastRole(database);
    const role = new URL(url).username;
    await database.client.query(
      `grant all on all tables in schema simurgh to ${role}; alter role ${role} nologin`,
    );
    const nodes = [await start(url), await start(database.url)];

    await database.client.query(`alter role ${role} login`);
    const readers = async () => (await database.client.query("select from simurgh.outbox_readers")).rowCount;
    await until(async () => (await readers()) === 2, "both read");
    await sendSlowly(database, 1, 20);

    await expectAll(nodes, 20);
  });

  it("don't wait for a dead reader for long", async () => {
    const faster = controlTime();
    const database = await newDatabase();
    await database.client.query(
      "insert into simurgh.outbox_readers values ('dead', now() - interval '10 s')",
    );
    const node = await start(database.url, { pubsub: local() });

    await send(database, 1, 400);

    await faster(10, () => expectAll([node], 400));
    expect((await database.client.query("select from simurgh.outbox_copies")).rowCount).toBe(0);
  });

  it.each([
    ["0.2.0", "outbox-install.sql"],
    ["0.7.0", "postgres-install.sql"],
  ])("all get each message on the tables of %s, without a migration", async (version, file) => {
    const database = await newDatabase(readStored(version, file));
    const options = { secretKeyBase: OLD.repeat(3) };
    const nodes = [await start(database.url, options), await start(database.url, options)];

    await sendSlowly(database, 1, 20);

    await expectAll(nodes, 20);
    await expect(start(database.url)).rejects.toThrow("belongs to a cluster");
  });

  it("with the least grants: one works, and a second is refused unless it's linked", async () => {
    const database = await newDatabase(readStored("0.7.0", "postgres-install.sql"));
    const url = await asLeastRole(database);
    const first = await start(url);

    // In real time: a start goes on without a database that seems to take too long.
    await expect(start(url)).rejects.toThrow(/Another instance.*grant select/);
    await send(database, 1);
    await expectAll([first], 1);
    await first.endpoint.stop();

    const linked = [await start(url, onBroker(database.url)), await start(url, onBroker(database.url))];
    await send(database, 1, 5);
    await expectAll(linked, 5);
  });

  it("with the least grants: a second gets its share once the role has more", async () => {
    const database = await newDatabase();
    const url = await asLeastRole(database);
    const first = await start(url);

    await database.client.query(`grant all on all tables in schema simurgh to ${new URL(url).username}`);
    const second = await start(url);
    await sendSlowly(database, 1, 20);
    await expectAll([first, second], 20);
  });

  async function asFullRole(database: TestDatabase, name: string): Promise<string> {
    const url = await asLeastRole(database, name);
    await database.client.query(`grant all on all tables in schema simurgh to ${new URL(url).username}`);
    return url;
  }

  const roles = { least: asLeastRole, full: asFullRole };
  type Pair = [keyof typeof roles, keyof typeof roles];
  const pairsOfRoles: Pair[] = [
    ["full", "least"],
    ...releaseVariants<Pair[]>(["least", "least"], ["least", "full"]),
  ];

  it.each(pairsOfRoles)(
    "with two roles, of the %s and the %s grants: a second is refused",
    async (first, second) => {
      const database = await newDatabase();
      const node = await start(await roles[first](database, "first"));

      await expect(start(await roles[second](database, "second"))).rejects.toThrow("Another instance");
      await sendSlowly(database, 1, 10);
      await expectAll([node], 10);
    },
  );

  it("with the least grants: a second is refused behind a busy pooler", async () => {
    const database = await newDatabase();
    const role = new URL(await asLeastRole(database)).username;
    const pooled = `${database.client.database} = host=${database.folder} user=${role}`;
    const bouncer = await startPgBouncer(requireServer("pgbouncer"), database, "transaction", [
      `[databases]\n${pooled}`,
    ]);
    const url = `${database.url}&port=${bouncer.port}`;
    const first = await start(url);

    const application = new pg.Client(url);
    await application.connect();
    const timer = setInterval(() => void application.query("select"), 4);
    try {
      await expect(start(url)).rejects.toThrow("Another instance");
    } finally {
      clearInterval(timer);
      await application.query("select");
      await Promise.all([application.end(), first.endpoint.stop()]);
      await bouncer.end();
    }
  });

  async function setLogin({ client }: TestDatabase, url: string, mayLogIn: boolean): Promise<void> {
    const role = new URL(url).username;
    await client.query(`alter role ${role} ${mayLogIn ? "login" : "nologin"}`);
    if (!mayLogIn)
      await client.query(`select pg_terminate_backend(pid) from pg_stat_activity where usename = '${role}'`);
  }

  it.each(["since later", ...releaseVariants("since before its start")])(
    "with the least grants: one that was without the database %s isn't ready while another reads",
    async (when) => {
      const database = await newDatabase();
      const url = await asLeastRole(database);
      if (when !== "since later") await setLogin(database, url, false);
      const away = await start(url);
      const { position } = await away.endpoint.history("room:1");
      await setLogin(database, url, false);
      const other = await start(await asLeastRole(database, "other"));

      await setLogin(database, url, true);
      await until(() => !away.endpoint.ready, "the node is refused", 15_000);
      await sendSlowly(database, 1, 10);
      await expectAll([other], 10);

      await other.endpoint.stop();
      await until(() => away.endpoint.ready, "the node reads");
      await until(
        async () => !(await away.endpoint.history("room:1", position)).recovered,
        "the gap is told",
      );
    },
  );

  it.each(["full" as const, ...releaseVariants("least" as const)])(
    "with the least and the %s grants: messages wait while the mesh is split",
    async (role) => {
      const database = await newDatabase();
      const url = await asLeastRole(database);
      const [left, right, store] = [newMesh(), newMesh(), memoryStore()];
      const first = await start(url, { name: "a", pubsub: left, store });
      const starting = start(await roles[role](database, "second"), { name: "b", pubsub: right, store });
      await until(() => right.address, "the second node listens");
      const link = () => left.connect(`127.0.0.1:${right.address?.port}`);
      link();
      const nodes = [first, await starting];

      left.disconnect("b");
      await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 0), "the split");
      await sendSlowly(database, 1, 10);
      await until(
        () => nodes.every(({ errors }) => errors.join().includes("Another instance")),
        "the errors",
      );
      expect(await waiting(database)).toBe(20);

      link();
      for (const { received } of nodes) {
        await until(() => received.plain.includes(10), "the last message");
        expect(received.plain).toEqual(upTo(10));
      }
    },
  );

  it.each(pairsOfRoles)(
    "with the %s grants: one tells its clients that another with the %s has read in its place",
    async (own, other) => {
      const database = await newDatabase();
      const url = await roles[own](database, "away");
      const away = await start(url, { pubsub: local() });
      const { position } = await away.endpoint.history("room:1");

      await setLogin(database, url, false);
      const visitor = await start(await roles[other](database, "visitor"));
      await send(database, 1);
      await expectAll([visitor], 1);
      await visitor.endpoint.stop();
      await setLogin(database, url, true);

      await until(
        async () => !(await away.endpoint.history("room:1", position)).recovered,
        "the gap is told",
      );
      const fresh = await away.endpoint.history("room:2", "");
      expect(await away.endpoint.history("room:2", fresh.position)).toMatchObject({ recovered: true });
    },
  );

  it.each(["a stall", "an outage"])(
    "with the least grants: one that returns after %s takes nothing from the owner that has replaced it",
    async (fault) => {
      const database = await newDatabase();
      const url = await asLeastRole(database);
      const { username, pathname, searchParams } = new URL(url);
      const relay = await Relay.start(`${searchParams.get("host")}/.s.PGSQL.5432`);
      const away = await start(`postgresql://${username}@${relay.address}${pathname}`);

      const resume = fault === "a stall" ? relay.stallAt("insert into simurgh.rejected") : undefined;
      await (resume ? until(() => relay.isStalled, "the renewal stalls") : setLogin(database, url, false));
      // It looks rarely, so the first message is still there when the other one returns.
      const outbox = postgres({ url: database.url, pollMs: 500 });
      const owner = await start(database.url, { pubsub: local(), outbox });
      const silent = 'select from simurgh.rejected where payload @> \'{"state": "listed", "hasLeft": true}\'';
      await until(async () => (await database.client.query(silent)).rowCount === 1, "nobody asks the owner");

      let count = 1;
      await send(database, count);
      await (resume ? resume() : setLogin(database, url, true));
      await until(() => send(database, ++count).then(() => !away.endpoint.ready), "the node is refused");
      await expectAll([owner], count);
    },
  );

  it("with the least grants: one that can't write its row is refused", async () => {
    const database = await newDatabase();
    await database.client.query("alter table simurgh.rejected enable row level security");
    await expect(start(await asLeastRole(database))).rejects.toThrow(/row-level security.*grant select/);
  });

  it("tell their clients if they have lost their copies", async () => {
    const database = await newDatabase();
    const url = await asFullRole(database, "away");
    const away = await start(url, { pubsub: local() });
    await send(database, 1);
    await expectAll([away], 1);
    const { position } = await away.endpoint.history("room:1");
    const client = await openWire(away.port, "/socket/websocket?vsn=2.0.0");
    onTestFinished(() => client.close());
    await sendJson(client, ["1", "1", "room:1", "phx_join", { since: position }]);
    await nextJson(client);

    await setLogin(database, url, false);
    await database.client.query("delete from simurgh.outbox_readers");
    const other = await start(database.url, { pubsub: local() });
    await send(database, 2);
    await until(() => other.received.kept.includes(2), "the other reader has taken the message");
    await setLogin(database, url, true);

    await until(() => away.errors.join().includes("may have missed"), "the error");
    await until(async () => JSON.stringify(await nextJson(client)).includes('"recovered":false'), "the gap");
    expect(await away.endpoint.history("room:1", position)).toMatchObject({ recovered: false });

    const after = await away.endpoint.history("room:1");
    expect(await away.endpoint.history("room:1", after.position)).toMatchObject({ recovered: true });
  });

  it("without a secret: production doesn't hear a laptop's broadcasts", async () => {
    const database = await newDatabase();
    const laptop = await start(database.url);
    vi.stubEnv("NODE_ENV", "production");
    const production = await start(database.url);

    for (const topic of ["room:1", "plain:1"]) await laptop.endpoint.broadcast(topic, "said", { n: 0 });
    await sendSlowly(database, 1, 5);
    await expectAll([production], 5);
  });

  it("without a secret: production keeps a laptop out, also while it's scaled to zero", async () => {
    const database = await newDatabase();
    const run = async (NODE_ENV: string, secret = "") => {
      vi.stubEnv("NODE_ENV", NODE_ENV);
      vi.stubEnv("SIMURGH_SECRET", secret);
      await (await start(database.url)).endpoint.stop();
    };

    await run("development");
    await run("production");
    await send(database, 1);
    for (const secret of ["", NEW])
      await expect(run("development", secret)).rejects.toThrow(/is read in production.*release-store/);
    expect(await waiting(database)).toBe(2);

    // The first secret takes the claim over.
    await run("production");
    await run("production", OLD);
    await expect(run("production")).rejects.toThrow("belongs to a cluster");

    await releaseOutbox({ url: database.url });
    await run("development");
  });

  it("a test's endpoint doesn't claim the outbox for production", async () => {
    const { url } = await newDatabase();
    vi.stubEnv("NODE_ENV", "production");
    const tested = createEndpoint({ sockets: { "/socket": app }, outbox: postgres({ url }), logger: false });
    await connect(tested);
    await tested.stop();

    vi.stubEnv("NODE_ENV", "test");
    expect((await start(url)).endpoint.ready).toBe(true);
  });

  it("one that is refused later sends its clients away, and doesn't take them back", async () => {
    const { url } = await newDatabase();
    const { port } = await start(url);
    const client = await openWire(port, "/socket/websocket?vsn=2.0.0");
    onTestFinished(() => client.close());

    await start(url, { secretKeyBase: OLD.repeat(3) });
    expect((await until(() => client.closing, "the connection is closed")).code).toBe(1012);
    expect((await shakeHands(port, "/socket/websocket?vsn=2.0.0")).status).toBe(503);
  });

  it("one that is refused during a client's connect doesn't admit it", async () => {
    const { url } = await newDatabase();
    let admit: ((assigns: object) => void) | undefined;
    const slow = socket({ connect: () => new Promise<object>((resolve) => (admit = resolve)) });
    const { endpoint, port } = await startEndpoint({
      sockets: { "/socket": slow },
      outbox: postgres({ url }),
      logger: false,
    });
    const handshake = shakeHands(port, "/socket/websocket?vsn=2.0.0");
    await until(() => admit, "connect runs");

    await start(url, { secretKeyBase: OLD.repeat(3) });
    await until(() => !endpoint.ready, "it's refused");
    admit?.({});
    expect((await handshake).status).toBe(503);
  });

  it.each([
    ["the older node", false],
    ["an unlinked one", true],
  ])("one whose history was fenced tells of the gap, if %s has relayed", async (_name, hasThird) => {
    const database = await newDatabase();
    const { url } = database;
    const [olderMesh, newerMesh] = [newMesh(), newMesh()];
    const outbox = postgres({ url, pollMs: hasThird ? 60_000 : 20 });
    const older = await start(url, { pubsub: olderMesh, outbox });
    const newer = await start(url, { pubsub: newerMesh });
    const witness = hasThird ? await start(url, { pubsub: newMesh() }) : older;
    await send(database, 1);
    await expectAll([newer], 1);
    const { position } = await newer.endpoint.history("room:1");

    newerMesh.connect(`127.0.0.1:${olderMesh.address?.port}`);
    await until(() => !newer.endpoint.ready, "the newer node is fenced");
    await send(database, 2);
    await expectAll([witness], 2);
    await until(() => newer.received.plain.includes(2), "the fenced node has passed the message");
    await older.endpoint.stop();
    await until(() => newer.endpoint.ready, "the fence is lifted");

    expect(await newer.endpoint.history("room:1", position)).toMatchObject({ recovered: false });
  });

  it("one whose history is fenced leaves the messages to the others, even if it's first by name", async () => {
    const database = await newDatabase();
    const old = await start(database.url, { name: "z" });
    const outbox = postgres({ url: database.url });
    const errors: string[] = [];
    const { endpoint } = await startEndpoint({
      name: "a",
      sockets: { "/socket": app },
      outbox,
      store: postgresStore({ url: database.url }),
      logger: { debug() {}, info() {}, warn() {}, error: (message) => void errors.push(message) },
    });
    expect(endpoint.ready).toBe(false);

    await sendSlowly(database, 1, 20);
    await expectAll([old], 20);
    // Only the first reader has statistics.
    expect([old.outbox.stats !== undefined, outbox.stats]).toEqual([true, undefined]);
    expect(errors).not.toContain("outbox not relayed");
  });

  it("one whose history is fenced doesn't let the copies of an unlinked reader pile up", async () => {
    const database = await newDatabase();
    const { url } = database;
    // The older node looks so rarely that the unlinked one relays.
    const older = await start(url, { outbox: postgres({ url, pollMs: 60_000 }) });
    const nodes = [older, await start(url, { pubsub: local() })];
    const sockets = { "/socket": app };
    await startEndpoint({ sockets, outbox: postgres({ url }), store: postgresStore({ url }), logger: false });

    // More than the copies that may wait for a reader.
    await send(database, 1, 600);
    await expectAll(nodes, 600);
  });

  it("in production, one whose link fails doesn't start, unless it names the engine local", async () => {
    const database = await newDatabase();
    const url = await asFullRole(database, "single");
    await database.client.query(`alter role ${new URL(url).username} connection limit 1`);
    const sockets = { "/socket": socket() };
    const startWith = (options: Options) =>
      startEndpoint({ sockets, outbox: postgres({ url }), logger: false, ...options });
    vi.stubEnv("NODE_ENV", "production");

    await expect(startWith({})).rejects.toThrow(/store_unusable.*too many connections.*pubsub: local/);
    expect((await startWith({ pubsub: local() })).endpoint.ready).toBe(true);
  });

  it.each([
    ["without history", socket(), 1],
    ["with history", app, 2],
  ])("in production, one %s can listen again after its link has failed", async (_name, app, limit) => {
    const database = await newDatabase();
    const url = await asFullRole(database, "limited");
    const allow = (count: number) =>
      database.client.query(`alter role ${new URL(url).username} connection limit ${count}`);
    vi.stubEnv("NODE_ENV", "production");
    const endpoint = createEndpoint({
      sockets: { "/socket": app },
      outbox: postgres({ url }),
      logger: false,
    });
    onTestFinished(() => endpoint.stop());
    const listen = () => endpoint.listen({ host: "127.0.0.1", port: 0 });

    await allow(limit);
    await expect(listen()).rejects.toThrow(/can't link this instance/);
    await allow(-1);
    await listen();

    await startEndpoint({ sockets: { "/socket": app }, outbox: postgres({ url }), logger: false });
    await until(() => endpoint.nodes().length === 1, "another instance is linked");
  });

  it("aren't claimed by a secondary cluster, or released with another cluster's store", async () => {
    const { url } = await newDatabase();
    const options = {
      sockets: { "/socket": withRooms },
      store: postgresStore({ url }),
      rooms: { acceptDataLoss: true },
    };
    await start(url, options);
    await (await start(url, { ...options, secretKeyBase: NEW.repeat(3) })).endpoint.stop();

    await start(url, { secretKeyBase: OLD.repeat(3) });
    expect([await releaseOutbox({ url, of: ["another"] }), await releaseOutbox({ url })]).toEqual([
      false,
      true,
    ]);
  });

  it("are claimed after a release by a cluster that starts as the secondary", async () => {
    const { url, client } = await newDatabase();
    await (await start(url, { secretKeyBase: OLD.repeat(3) })).endpoint.stop();
    await releaseOutbox({ url });

    const options = {
      sockets: { "/socket": withRooms },
      store: postgresStore({ url }),
      rooms: { acceptDataLoss: true },
    };
    const former = await start(url, options);
    await start(url, { ...options, secretKeyBase: NEW.repeat(3) });
    await former.endpoint.stop();

    const claim = "select where obj_description('simurgh.rejected'::regclass) ~ '[0-9a-f]{16}'";
    await until(async () => (await client.query(claim)).rowCount === 1, "the outbox is claimed");
    await expect(start(url)).rejects.toThrow("belongs to a cluster");
  });

  it.each(["the owner", "a role with the least grants"])("belong to one cluster, as %s", async (who) => {
    const database = await newDatabase();
    const url = who === "the owner" ? database.url : await asLeastRole(database);
    const run = async (secret: string, accepted = "") => {
      vi.stubEnv("SIMURGH_SECRET", secret);
      vi.stubEnv("SIMURGH_ACCEPTED_SECRETS", accepted);
      await (await start(url)).endpoint.stop();
    };

    await run("");
    await run(OLD);
    await send(database, 1);
    for (const other of ["", NEW]) await expect(run(other)).rejects.toThrow(/store_unusable.*release-store/);
    expect(await waiting(database)).toBe(2);

    await run(NEW, OLD);
    await run(OLD);
    await run(NEW);
    await expect(run(OLD)).rejects.toThrow("belongs to a cluster");

    expect(await releaseOutbox({ url })).toBe(true);
    await run(OLD);
    await expect(run(NEW)).rejects.toThrow("belongs to a cluster");
    expect(await releaseOutbox({ url, schema: "none" })).toBe(false);
  });

  it("stop when a cluster claims the outbox, and don't claim a released one again", async () => {
    const database = await newDatabase();
    const laptop = await start(database.url);
    const production = await start(database.url, { secretKeyBase: OLD.repeat(3) });

    await sendSlowly(database, 1, 10);
    await expectAll([production], 10);
    await until(() => laptop.errors.join().includes("belongs to a cluster"), "the error");
    expect([laptop.received.plain, laptop.endpoint.ready]).toEqual([[], false]);

    await releaseOutbox({ url: database.url });
    await start(database.url, { secretKeyBase: NEW.repeat(3) });
    await until(() => production.errors.join().includes("belongs to a cluster"), "the error");
  });

  it.each([
    ["deletes the messages", dropOnce("before delete on simurgh.outbox"), {}],
    ["deletes their places", dropOnce("before delete on simurgh.committed"), {}],
    ["commits", dropOnce("after delete on simurgh.outbox", true), {}],
    ["sets a message aside", dropOnce("before insert on simurgh.rejected"), {}],
    ["stores the history", dropOnce("before insert on simurgh.messages"), {}],
    ["leaves copies", dropOnce("before insert on simurgh.outbox_copies"), { unlinked: true }],
    ["deletes its copies", dropOnce("before delete on simurgh.outbox_copies"), { unlinked: true }],
  ])("send each message once if the connection drops while one %s", async (_, fault, setUp) => {
    const database = await newDatabase();
    const startNode = () => start(database.url, "unlinked" in setUp ? { pubsub: local() } : {});
    const nodes = [await startNode(), await startNode()];
    await database.client.query(fault);

    await database.client.query("begin; select simurgh.broadcast('room:1', 'phx_close', '{}')");
    await send(database, 1, 3);
    await database.client.query("commit");
    const attempts = async () =>
      Number((await database.client.query("select last_value from attempts")).rows[0].last_value);
    await until(async () => (await attempts()) > 1, "the second attempt");
    await send(database, 4);

    await expectAll(nodes, 4);
  });

  it("don't send what a linked reader has sent and couldn't delete", async () => {
    const database = await newDatabase();
    const url = await asLeastRole(database);
    const role = new URL(url).username;
    await database.client.query(`grant all on all tables in schema simurgh to ${role}`);
    const nodes = [await start(url, { name: "a" }), await start(database.url, { name: "b" })];
    await database.client.query(`revoke delete on simurgh.outbox from ${role}`);

    await send(database, 1, 3);
    await expectAll(nodes, 3);
    await nodes[0]?.endpoint.stop();
    await send(database, 4);

    await expectAll(nodes.slice(1), 4);
  });
});
