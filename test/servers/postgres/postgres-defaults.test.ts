/** Every part that uses PostgreSQL, with each default that an application or its database may have changed. */

import pg from "pg";
import { channel, type EndpointOptions, phoenixToken, phoenixTokenVerifier, socket } from "simurgh";
import { connect } from "simurgh/client";
import {
  broadcast,
  installSql,
  type PostgresClientOptions,
  postgres,
  postgresEngine,
  postgresStore,
} from "simurgh/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { useEndpoints } from "../../support/channels/endpoints.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { FakeClock } from "../../support/fake-clock.js";
import { newDatabase } from "../../support/postgres/new-database.js";
import { startPgBouncer } from "../../support/postgres/pgbouncer.js";
import { psql } from "../../support/postgres/postgres.js";
import { simurgh } from "../../support/program.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

interface Change {
  readonly defaults?: Readonly<Record<string, unknown>>;
  /** The ids of the types that get a global parser. */
  readonly parsers?: readonly number[];
  /** The option `client`, which an application may share with its own pool. */
  readonly client?: PostgresClientOptions;
  /** Settings of the database. */
  readonly settings?: readonly string[];
}

const { TEXT, INT8, INT4, NUMERIC, BOOL, JSON: JSON_TEXT, JSONB, BYTEA, TIMESTAMPTZ } = pg.types.builtins;
const [NAME, TEXT_ARRAY, INT8_ARRAY] = [19, 1009, 1016];

/** Its result is of no use to anyone who expects the usual one. */
const parse = (text: string) => ({ parsed: text });

const changes: Readonly<Record<string, Change>> = {
  "pg.defaults.binary": { defaults: { binary: true } },
  "pg.defaults.parseInt8 and rows": { defaults: { parseInt8: true, rows: 1, parseInputDatesAsUTC: true } },
  "a parser for text": { parsers: [TEXT, NAME] },
  "a parser for bool": { parsers: [BOOL] },
  "parsers for numbers": { parsers: [INT8, INT4, NUMERIC] },
  "parsers for JSON, bytes, arrays and times": {
    parsers: [JSON_TEXT, JSONB, BYTEA, TEXT_ARRAY, INT8_ARRAY, TIMESTAMPTZ],
  },
  "binary and types in the option client": {
    client: { binary: true, types: { getTypeParser: () => parse } },
  },
  array_nulls: { settings: ["array_nulls = off"] },
  "other syntax": {
    settings: [
      "standard_conforming_strings = off",
      "backslash_quote = off",
      "transform_null_equals = on",
      "search_path = ''",
    ],
  },
  "other output formats": {
    settings: [
      "bytea_output = escape",
      "DateStyle = 'SQL, DMY'",
      "IntervalStyle = sql_standard",
      "TimeZone = 3.5",
      "extra_float_digits = -15",
      "client_encoding = LATIN1",
      "quote_all_identifiers = on",
    ],
  },
  default_transaction_isolation: { settings: ["default_transaction_isolation = serializable"] },
};

const all = Object.values(changes);
const allChanges: Change = {
  defaults: Object.assign({}, ...all.map(({ defaults }) => defaults)),
  parsers: all.flatMap(({ parsers = [] }) => parsers),
  settings: all.flatMap(({ settings = [] }) => settings),
};

/** It needs escapes in SQL, in an array and in JSON, and isn't Latin-1. */
const ODD = `it's \\ "NULL", {سیمرغ}`;
const ROOM = `game:${ODD}`;
const SECRET = "a secret for the tokens, which is long enough";
const tokens = phoenixToken({ secret: SECRET, salt: "user" });
const pgbouncer = requireServer("pgbouncer");

/** Changes `pg` until the test ends. */
function changePg({ defaults = {}, parsers = [] }: Change): void {
  const oldParsers = parsers.map((id) => [id, pg.types.getTypeParser(id)] as const);
  const oldDefaults = Object.keys(defaults).map((name) => [name, Reflect.get(pg.defaults, name)]);
  onTestFinished(() => {
    Object.assign(pg.defaults, Object.fromEntries(oldDefaults));
    for (const [id, parser] of oldParsers) pg.types.setTypeParser(id, parser);
  });

  Object.assign(pg.defaults, defaults);
  for (const id of parsers) pg.types.setTypeParser(id, parse);
}

/** A database whose settings were changed before the migration. */
async function setUp(change: Change) {
  const { url, folder, client } = await newDatabase("create table public.saved (texts text not null)");
  const alterations = (change.settings ?? []).map((one) => `alter database ${client.database} set ${one};`);
  await psql(url, alterations.join("\n"));
  await psql(url, installSql());

  changePg(change);
  return { url, folder, ...(change.client && { client: change.client }) };
}

async function play({ port }: { readonly port: number }, user: string) {
  const token = tokens.sign(user);
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token: () => token, transport: WebSocket });
  onTestFinished(() => client.disconnect());

  const game = client.channel(ROOM);
  const heard: unknown[] = [];
  game.on("said", (payload) => void heard.push(Object(payload).text));
  await game.join({ since: "-10" });
  return { game, heard };
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("PostgreSQL with other defaults", () => {
  const startEndpoint = useEndpoints();

  /** Uses the engine, rooms with timers and saves, the history, the outbox and revocations on two nodes. */
  async function useEverything(access: { url: string; client?: PostgresClientOptions }): Promise<void> {
    const own = new pg.Client(access.url);
    // The database is dropped with its connections.
    own.on("error", () => {});
    await own.connect();
    onTestFinished(() => own.end());

    const game = channel<{ said: { text: string } }>()
      .state((): { texts: string[] } => ({ texts: [] }))
      .save(
        async ({ state }) =>
          void (await own.query("insert into public.saved values ($1)", [state.texts.join()])),
      )
      .history("said")
      .join()
      .action("write", z.object({ text: z.string() }), (room, { text }) => {
        room.state.texts.push(text);
        room.after(1, "ring");
      })
      .timer("ring", (room) => void room.state.texts.push("rung"))
      .on("say", z.object({ text: z.string() }), (ch, payload) => ch.broadcast("said", payload));
    const app = socket({ auth: { verifier: phoenixTokenVerifier({ tokens }) } }).channel("game:*", game);

    const logger = new MemoryLogger();
    const options = (): EndpointOptions => ({
      sockets: { "/socket": app },
      pubsub: postgresEngine(access),
      store: postgresStore(access),
      outbox: postgres(access),
      rooms: { acceptDataLoss: true },
      logger,
    });
    const [first, second] = await Promise.all([startEndpoint(options()), startEndpoint(options())]);
    const [ada, bob] = await Promise.all([play(first, "ada"), play(second, "bob")]);

    await ada.game.push("write", { text: ODD });
    await until(() => Object(bob.game.state).texts?.join() === `${ODD},rung`, "the action and its timer");
    const saves = () => own.query("select from public.saved where texts = $1", [`${ODD},rung`]);
    await until(async () => (await saves()).rowCount, "the room is saved");

    await ada.game.push("say", { text: ODD });
    await own.query("begin");
    await broadcast(own, ROOM, "said", { text: `pg ${ODD}` });
    // Drizzle's method takes no parameters.
    await broadcast({ execute: (text) => own.query(text) }, ROOM, "said", { text: `literal ${ODD}` });
    await broadcast(own, ROOM, "phx_reply", {});
    await own.query("commit");

    const texts = [ODD, `pg ${ODD}`, `literal ${ODD}`];
    await until(() => bob.heard.length >= texts.length, "the broadcasts");
    const late = await play(second, "eve");
    await until(() => late.heard.length >= texts.length, "the history");
    expect([bob.heard, late.heard]).toEqual([texts, texts]);

    const rejections = () => own.query("select from simurgh.rejected where event = 'phx_reply'");
    await until(async () => (await rejections()).rowCount, "the reserved event is set aside");
    expect((await own.query("select from simurgh.outbox")).rowCount).toBe(0);

    await first.endpoint.revoke({ user: "bob" });
    await until(() => second.endpoint.stats().connections === 1, "the other node has closed the connection");

    const problems = logger.lines.filter(({ level }) => level === "warn" || level === "error");
    expect(
      problems.filter(
        (line) => !/polls for messages|phx_reply|before they are on disk/.test(JSON.stringify(line)),
      ),
    ).toEqual([]);
    await Promise.all([first.endpoint.stop(), second.endpoint.stop()]);
  }

  // The test behind PgBouncer covers the others together.
  const main = /binary|parser for|array_nulls/;
  const variants = Object.entries(changes).flatMap((one) =>
    main.test(one[0]) ? [one] : releaseVariants(one),
  );

  it.each(variants)("works with %s", async (_, change) => {
    const { folder: _folder, ...access } = await setUp(change);

    await useEverything(access);
  });

  it.skipIf(pgbouncer.missing)("works with all of them behind PgBouncer in transaction mode", async () => {
    const { url, folder } = await setUp(allChanges);
    const { port, end } = await startPgBouncer(pgbouncer, { folder }, "transaction", [
      "default_pool_size = 5",
    ]);
    onTestFinished(end);

    await useEverything({ url: `${url}&port=${port}` });
  });

  it.each([
    ["pg.defaults.binary", { defaults: { binary: true } }],
    ["all of them", allChanges],
  ])("notices with %s that the server's files were put back", async (_, change) => {
    const { url } = await setUp(change);
    const clock = new FakeClock();
    const rooms = await openRooms(postgresStore({ url }), undefined, clock);
    const { epoch } = await rooms.read("room:1");

    await psql(url, "delete from simurgh.store_runs");
    // A node checks for that every 10 s.
    await clock.advance(10_000);

    await until(async () => (await rooms.read("room:1")).epoch !== epoch, "a new epoch begins");
  });

  it("doesn't limit the engine's statements to pg.defaults.query_timeout", async () => {
    const { url } = await newDatabase("");
    changePg({ defaults: { query_timeout: 1 } });
    const logger = new MemoryLogger();

    // The engine installs its tables, which takes longer.
    await startEndpoint({ sockets: {}, pubsub: postgresEngine({ url, createTables: true }), logger });

    expect(JSON.stringify(logger.lines)).not.toContain("timeout");
  });

  it("leaves the application's parsers and defaults alone", async () => {
    const { url } = await setUp(allChanges);
    const rooms = await openRooms(postgresStore({ url }));
    await rooms.write(writeAfter());

    const own = new pg.Client(url);
    await own.connect();
    const { rows } = await own.query("select current_setting('array_nulls') as v").finally(() => own.end());

    expect([rows, pg.defaults.binary]).toEqual([[{ v: parse("off") }], true]);
  });

  it("runs the commands with all settings of the database", async () => {
    const { url } = await setUp({ settings: allChanges.settings ?? [] });
    const game = channel()
      .state(() => ({ text: "" }))
      .join()
      .action("touch", () => {});
    const { endpoint } = await startEndpoint({
      sockets: { "/socket": socket().channel("game:*", game) },
      store: postgresStore({ url }),
      rooms: { acceptDataLoss: true },
    });
    await endpoint.room(ROOM).call("touch");
    await endpoint.stop();

    async function run(args: readonly string[], input?: string): Promise<string> {
      const command = simurgh([...args, "--store", "postgres"], { DATABASE_URL: url }, input);
      expect((await command.ended).code, command.stderr).toBe(0);
      return command.stdout;
    }

    await run(["rooms", "set", ROOM, "-"], JSON.stringify({ text: ODD }));
    const exported = await run(["rooms", "export"]);
    await run(["rooms", "erase", ROOM]);
    await run(["rooms", "import", "-", "--replace"], exported);
    await run(["restored"]);
    await run(["release-store", "--outbox"]);

    expect(JSON.parse(await run(["rooms", "show", ROOM, "--state"]))).toEqual({ text: ODD });
  });
});
