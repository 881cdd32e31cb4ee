import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { broadcast, type Transaction } from "simurgh/postgres";
import { beforeAll, describe, expect, it } from "vitest";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { requireServer, skipWithout } from "../../support/servers.js";

/**
 * The folder with the libraries. Most are too large for this repository. To test all:
 *
 *     npm install --prefix /tmp/libraries pg postgres drizzle-orm kysely knex typeorm prisma @prisma/client @prisma/adapter-pg
 *     npm install --prefix /tmp/libraries @neondatabase/serverless
 *     SIMURGH_POSTGRES_LIBRARIES=/tmp/libraries npx vitest run --project servers test/servers/postgres/postgres-libraries.test.ts
 */
const folder = process.env.SIMURGH_POSTGRES_LIBRARIES ?? fileURLToPath(new URL("../../..", import.meta.url));
const { resolve } = createRequire(join(folder, "test.js"));

/** A library without its types, because it may be missing. */
// biome-ignore lint/suspicious/noExplicitAny: see above
type Library = any;

function load(name: string): Promise<Library> {
  return import(/* @vite-ignore */ pathToFileURL(resolve(name)).href);
}

/** Writes a row and calls `send` in a transaction, then closes the connection. If `send` rejects, it is rolled back. */
type Run = (url: string, send: (tx: Transaction) => Promise<void>) => Promise<void>;

const insert = "insert into messages (body) values ('hi')";

/** Creates a client in the folder, as an application does. It needs no download. */
async function prismaClient(): Promise<Library> {
  const schema = join(folder, "simurgh.prisma");
  const models = "model messages {\n  id Int @id @default(autoincrement())\n  body String\n}";
  const generator = 'generator client {\n  provider = "prisma-client"\n  output = "./simurgh-prisma"\n}';
  writeFileSync(schema, `${generator}\ndatasource db {\n  provider = "postgresql"\n}\n${models}\n`);
  execFileSync(join(folder, "node_modules/.bin/prisma"), ["generate", "--schema", schema], { cwd: folder });
  return import(/* @vite-ignore */ join(folder, "simurgh-prisma/client.ts"));
}

const libraries: Readonly<Record<string, Run>> = {
  pg: async (url, send) => {
    const { default: pg } = await load("pg");
    const client = new pg.Client(url);
    await client.connect();
    await client.query("begin");
    try {
      await client.query(insert);
      await send(client);
      await client.query("commit");
    } finally {
      await client.end();
    }
  },
  postgres: async (url, send) => {
    const { default: postgres } = await load("postgres");
    // This library reads the folder of a Unix socket from its options only.
    const sql = postgres(url, { host: new URL(url).searchParams.get("host") });
    const work = async (tx: Library) => {
      await tx`insert into messages (body) values (${"hi"})`;
      await send(tx);
    };
    await sql.begin(work).finally(() => sql.end());
  },
  "drizzle-orm": async (url, send) => {
    const { drizzle } = await load("drizzle-orm/node-postgres");
    const db = drizzle(url);
    const work = async (tx: Library) => {
      await tx.execute(insert);
      await send(tx);
    };
    await db.transaction(work).finally(() => db.$client.end());
  },
  "drizzle-orm/postgres-js": async (url, send) => {
    const { drizzle } = await load("drizzle-orm/postgres-js");
    const { default: postgres } = await load("postgres");
    const client = postgres(url, { host: new URL(url).searchParams.get("host") });
    const work = async (tx: Library) => {
      await tx.execute(insert);
      await send(tx);
    };
    await drizzle({ client })
      .transaction(work)
      .finally(() => client.end());
  },
  kysely: async (url, send) => {
    const { CamelCasePlugin, Kysely, PostgresDialect } = await load("kysely");
    const { default: pg } = await load("pg");
    const dialect = new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) });
    const db = new Kysely({ dialect, plugins: [new CamelCasePlugin()] });
    const work = async (tx: Library) => {
      await tx.insertInto("messages").values({ body: "hi" }).execute();
      await send(tx);
    };
    await db
      .transaction()
      .execute(work)
      .finally(() => db.destroy());
  },
  knex: async (url, send) => {
    const { default: knex } = await load("knex");
    const db = knex({ client: "pg", connection: { connectionString: url } });
    const work = async (tx: Library) => {
      await tx("messages").insert({ body: "hi" });
      await send(tx);
    };
    await db.transaction(work).finally(() => db.destroy());
  },
  typeorm: async (url, send) => {
    const { DataSource } = await load("typeorm");
    const source = new DataSource({ type: "postgres", url, extra: { connectionString: url } });
    await source.initialize();
    const work = async (tx: Library) => {
      await tx.query(insert);
      await send(tx);
    };
    await source.transaction(work).finally(() => source.destroy());
  },
  "@prisma/client": async (url, send) => {
    const { PrismaPg } = await load("@prisma/adapter-pg");
    const { PrismaClient } = await prismaClient();
    const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
    const work = async (tx: Library) => {
      await tx.messages.create({ data: { body: "hi" } });
      await send(tx);
    };
    await prisma.$transaction(work).finally(() => prisma.$disconnect());
  },
};

function isInstalled(name: string): boolean {
  try {
    return Boolean(resolve(name));
  } catch {
    return false;
  }
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("broadcast in a transaction", () => {
  let database: TestDatabase;
  beforeAll(async () => {
    database = await createDatabase();
    await database.client.query("create table messages (id serial primary key, body text not null)");
    return database.end;
  });

  const installed = Object.entries(libraries).filter(([name]) => isInstalled(name));
  it.each(installed)("of %s", async (name, run) => {
    const { client, url } = database;
    await client.query("truncate messages, simurgh.outbox");
    const [topic, event, payload] = [
      "room:it's \\",
      "new ? $1 :msg",
      { text: "'; \\' -- \" ? $1 :a 😀", name },
    ];
    await run(url, (tx) => broadcast(tx, topic, event, payload));
    const fail = async (tx: Transaction) => {
      await broadcast(tx, topic, event, payload);
      throw new Error("the application failed");
    };
    await expect(run(url, fail)).rejects.toThrow("the application failed");
    expect((await client.query("select body from messages")).rows).toEqual([{ body: "hi" }]);
    const { rows } = await client.query("select topic, event, payload from simurgh.outbox");
    expect(rows).toEqual([{ topic, event, payload }]);
  });

  const neonPackage = "@neondatabase/serverless";
  it.skipIf(skipWithout(neonPackage, isInstalled(neonPackage)))("of Neon's driver over HTTP", async () => {
    const { client } = database;
    await client.query("truncate simurgh.outbox");
    const { neon, neonConfig } = await load(neonPackage);
    // In place of Neon's proxy.
    neonConfig.fetchFunction = async (_url: string, request: { body: string }) => {
      const { query, params } = JSON.parse(request.body);
      return Response.json(await client.query({ text: query, values: params, rowMode: "array" }));
    };

    await broadcast(neon("postgresql://user:secret@neon.invalid/db"), "room:1", "new_msg", { n: 1 });

    expect((await client.query("select payload from simurgh.outbox")).rows).toEqual([{ payload: { n: 1 } }]);
  });

  it("of a client whose `unsafe` only builds SQL, as Neon's does", async () => {
    const { client } = database;
    await client.query("truncate simurgh.outbox");
    const sql = Object.assign(() => {}, {
      unsafe: (text: string) => ({ sql: text }),
      query: (text: string, values: string[]) => client.query(text, values),
    });

    await broadcast(sql, "room:1", "new_msg", { n: 1 });

    expect((await client.query("select payload from simurgh.outbox")).rows).toEqual([{ payload: { n: 1 } }]);
  });

  it.each([
    ["a builder of SQL", { raw: (text: string) => ({ text }) }],
    ["an object without a known method", { commit: () => {} }],
    ["nothing", undefined],
  ])("is refused with %s", async (_, tx) => {
    // JavaScript has no compiler that would refuse it.
    const sent = broadcast(tx as never, "room:1", "new_msg", {});
    await expect(sent).rejects.toMatchObject({ code: "transaction_unknown" });
  });
});
