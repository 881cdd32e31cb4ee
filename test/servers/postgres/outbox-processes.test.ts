/** The guide's server, as real processes that share one outbox. */

import { describe, expect, it, onTestFinished } from "vitest";
import { ResumingClient } from "../../support/history/resuming-client.js";
import { ask } from "../../support/http.js";
import { dropOnce } from "../../support/postgres/outbox-faults.js";
import { createDatabase, type TestDatabase } from "../../support/postgres/postgres.js";
import { fixture, type Program, simurgh, startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const server = fixture("outbox-guide.mjs");
const launchers = {
  "node server.js": (env: NodeJS.ProcessEnv) => startProgram(process.execPath, [server], env),
  "simurgh node": (env: NodeJS.ProcessEnv) => simurgh(["node", server, "--port", "0"], env),
};

async function newDatabase(): Promise<TestDatabase> {
  const database = await createDatabase();
  onTestFinished(database.end);
  return database;
}

function launch({ url }: TestDatabase, way: keyof typeof launchers, env: NodeJS.ProcessEnv = {}): Program {
  const program = launchers[way]({ DATABASE_URL: url, ...env });
  onTestFinished(() => kill(program));
  return program;
}

async function kill({ child, ended }: Program): Promise<void> {
  child.kill("SIGKILL");
  await ended;
}

const portOf = async (program: Program) => Number((await program.line("port ")).slice(5));

async function join(program: Program, topic: string): Promise<ResumingClient> {
  const client = new ResumingClient("c", await portOf(program), "websocket", "", topic);
  onTestFinished(() => client.end());
  await until(() => client.isJoined, "the client has joined");
  return client;
}

async function send({ client }: TestDatabase, n: number): Promise<void> {
  const text = "select simurgh.broadcast(topic, 'new_msg', $1) from unnest('{room:1,plain:1}'::text[]) topic";
  await client.query(text, [{ from: "w", n }]);
}

describe.skipIf(requireServer("pg_ctlcluster").missing)("the guide's server", () => {
  it.each(["node server.js", "simurgh node"] as const)("twice, with %s: all get all 60", async (way) => {
    const database = await newDatabase();
    const [old, young] = [launch(database, way), launch(database, way)];
    const moving = await join(old, "room:1");
    const others = await Promise.all([join(old, "plain:1"), join(young, "room:1"), join(young, "plain:1")]);

    const numbers = Array.from({ length: 60 }, (_, index) => index + 1);
    for (const n of numbers) {
      await send(database, n);
      await database.client.query("select pg_sleep(0.005)");
    }
    for (const client of [moving, ...others]) {
      await until(() => client.numbersOf("w").length >= 60, "all messages");
      expect(client.numbersOf("w")).toEqual(numbers);
    }
    expect(old.stdout + old.stderr + young.stdout + young.stderr).not.toMatch(/error/i);

    await kill(old);
    await send(database, 61);
    await moving.reconnect(await portOf(young));
    await until(() => moving.numbersOf("w").includes(61), "the client resumes on the other instance");
    expect(moving.received).toEqual([...numbers, 61].map((n) => ({ from: "w", n })));
  });

  it.each([
    ["adds a store", "", "one"],
    ["removes the store", "one", ""],
    ["changes the store", "one", "other"],
  ])(
    "in a deploy that %s: the new one serves no history until the old one stops",
    async (_what, from, to) => {
      const database = await newDatabase();
      const old = launch(database, "node server.js", { STORE_PREFIX: from });
      const clients = [await join(old, "room:1"), await join(old, "plain:1")];
      const young = launch(database, "node server.js", { STORE_PREFIX: to });
      clients.push(await join(young, "plain:1"));
      expect((await ask(await portOf(young), "/ready")).status).toBe(503);

      for (const n of [1, 2, 3]) await send(database, n);
      for (const client of clients) {
        await until(() => client.numbersOf("w").length >= 3, "all messages");
        expect(client.numbersOf("w")).toEqual([1, 2, 3]);
      }

      old.child.kill("SIGTERM");
      const later = await join(young, "room:1");
      await send(database, 4);
      await until(() => later.numbersOf("w").includes(4), "the new instance serves the history");
    },
  );

  describe("while its database is down", () => {
    const down = { url: "postgresql://127.0.0.1:1/none" } as TestDatabase;
    const production = { NODE_ENV: "production" };

    it("doesn't start in production, where it would never be linked", async () => {
      const program = launch(down, "node server.js", production);
      await expect(portOf(program)).rejects.toThrow(/store_unusable.*links the instances.*pubsub: local/);
    });

    it("waits for it under a command", async () => {
      const program = launch(down, "simurgh node", production);
      await until(() => program.stderr.includes("waiting for the store"), "the node waits");
    });

    it("starts in development", async () => {
      expect(await portOf(launch(down, "node server.js"))).toBeGreaterThan(0);
    });
  });

  it("with another secret refuses to start, also while the cluster is scaled to zero", async () => {
    const database = await newDatabase();
    const production = launch(database, "simurgh node", { SIMURGH_SECRET: "the secret of production" });
    await portOf(production);
    await kill(production);
    await send(database, 1);

    const laptop = launch(database, "node server.js");
    await expect(portOf(laptop)).rejects.toThrow(/belongs to a cluster.*release-store/);
    expect((await laptop.ended).code).toBe(1);
    expect((await database.client.query("select from simurgh.outbox")).rowCount).toBe(2);
  });

  it("sends a message once if its connection drops before it has deleted it", async () => {
    const database = await newDatabase();
    await database.client.query(dropOnce("before delete on simurgh.outbox"));
    const client = await join(launch(database, "node server.js"), "plain:1");

    await send(database, 1);
    await until(() => client.numbersOf("w").includes(1), "the first attempt");
    await send(database, 2);

    await until(() => client.numbersOf("w").includes(2), "the next message");
    expect(client.numbersOf("w")).toEqual([1, 2]);
  });
});
