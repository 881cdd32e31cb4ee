/** A seat is never sold twice because nobody named a store, or because another cluster uses the same one. */

import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createClient } from "redis";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, dumpDatabase, psql } from "../../support/postgres/postgres.js";
import { descendants, fixture, main, runSimurgh, startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { lastingStores, runOn } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

const app = fixture("seat-app.mjs");
const node = [main, "node", app, "--port", "0"];
const up = [main, "up", app, "--nodes", "1", "--balancer", "embedded", "--port", "0"];
const [PRODUCTION, OTHER] = ["the secret of production", "the secret of a developer"];

const historyOnly = { NO_ROOMS: "1", HISTORY: "1" };

let folder = "";

beforeEach(() => {
  const made = mkdtempSync(join(tmpdir(), "simurgh-seats-"));
  folder = made;
  onTestFinished(() => rmSync(made, { recursive: true, force: true }));
});

/** `result` is "started", or the refusal. */
async function start(args: readonly string[], env: NodeJS.ProcessEnv) {
  const program = startProgram(process.execPath, args, env, folder);
  const output = () => program.stdout + program.stderr;
  const stop = async () => {
    if (program.child.exitCode === null && program.child.signalCode === null)
      for (const pid of [program.pid, ...descendants(program.pid)]) process.kill(pid, "SIGKILL");
    await program.ended;
  };
  onTestFinished(stop);

  const outcome = /selling at (\S+)|((?:endpoint_config_invalid|store_unusable): .*)/;
  await until(() => outcome.test(output()), "the program starts, or is refused", 20_000).catch((cause) => {
    throw new Error(output(), { cause });
  });
  const [, url, refusal] = outcome.exec(output()) ?? [];

  return {
    result: refusal ?? "started",
    stop,
    ask: async (path: string) => (await fetch(url + path)).text(),
  };
}

describe("a store that nobody has named", () => {
  const production = { NODE_ENV: "production", SIMURGH_SECRET: PRODUCTION };
  const DATABASE_URL = "postgresql://127.0.0.1:1/none";
  const fourVariables = { DATABASE_URL, SIMURGH_STORE: "postgres", SIMURGH_ENGINE: "postgres" };

  it.each<[string, readonly string[], NodeJS.ProcessEnv, RegExp]>([
    ["simurgh node with only DATABASE_URL", node, { ...production, DATABASE_URL }, /SIMURGH_STORE=postgres/],
    ["node with the four variables", [app], { ...production, ...fourVariables }, /only the commands read it/],
    [
      "simurgh up in a release's folder",
      up,
      production,
      /SIMURGH_STORE_FOLDER=\/.*seats-.*\/.simurgh\/store/,
    ],
    ["the workers of node:cluster", [app], { WORKERS: "1" }, /node:cluster.*postgresStore/],
    [
      "linked workers with history",
      [app],
      { ...historyOnly, WORKERS: "1", MESH: PRODUCTION },
      /share their history.*fileStore/,
    ],
    [
      "linked workers with history, even in named memory",
      [app],
      { ...historyOnly, WORKERS: "1", MESH: PRODUCTION, SIMURGH_STORE: "memory" },
      /share their history.*fileStore/,
    ],
    [
      "a folder on Heroku",
      node,
      { DYNO: "1", SIMURGH_STORE: "files", SIMURGH_STORE_FOLDER: "a" },
      /discards/,
    ],
  ])("stops the start of %s", async (_what, args, env, refusal) => {
    expect((await start(args, env)).result).toMatch(refusal);
    expect(existsSync(join(folder, ".simurgh", "store"))).toBe(false);
  });

  it.each<[string, NodeJS.ProcessEnv]>([
    ["one node with history", { ...production, ...historyOnly, MESH: PRODUCTION }],
    ["linked workers without history", { NO_ROOMS: "1", WORKERS: "1", MESH: PRODUCTION }],
  ])("doesn't stop %s", async (_what, env) => {
    expect((await start([app], env)).result).toBe("started");
  });

  it("is named by the setting in the message, which keeps today's rooms", async () => {
    const before = await start(up, {});
    expect(await before.ask("/buy")).toBe("ok");
    await before.stop();

    const SIMURGH_STORE_FOLDER = /SIMURGH_STORE_FOLDER=(\S+)/.exec((await start(up, production)).result)?.[1];
    expect(SIMURGH_STORE_FOLDER).toBeDefined();
    expect(await (await start(up, { ...production, SIMURGH_STORE_FOLDER })).ask("/buy")).toBe("error");
  });

  it.each([
    [{}, /store_unusable.*a restart can undo it.*SIMURGH_STORE=memory/],
    [{ SIMURGH_STORE: "memory" }, /^revoked$/],
  ])("fails a sign-out, but not the start, of a node without rooms: %j", async (env, result) => {
    const { ask } = await start(node, { ...production, NO_ROOMS: "1", ...env });
    expect(await ask("/sign-out")).toMatch(result);
  });
});

const isRefused = expect.stringMatching(
  /another secret.*(--prefix|folder).*SIMURGH_ACCEPTED_SECRETS.*release-store/,
);

for (const store of lastingStores) {
  it.skipIf(store.program !== undefined && requireServer(store.program).missing)(
    `${store.name} remembers its cluster until a command releases it`,
    async () => {
      const server = await store.start();
      onTestFinished(() => server.end());
      const env = { SIMURGH_STORE: store.name, [store.variable]: server.address };

      const production = await start(node, { ...env, SIMURGH_SECRET: PRODUCTION });
      expect(await production.ask("/buy")).toBe("ok");
      await production.stop();

      const before = await server.dump();
      const laptop = await start([main, "dev", app, "--port", "0"], { ...env, STATE_VERSION: "2" });
      expect(laptop.result).toEqual(isRefused);
      expect((await start(node, { ...env, SIMURGH_SECRET: OTHER, NO_ROOMS: "1" })).result).toEqual(isRefused);
      // The clocks of these servers expire entries, and NATS tells the time by a message.
      if (store.name === "files" || store.name === "postgres") expect(await server.dump()).toBe(before);

      expect(await runOn(store, server.address, ["rooms", "list"])).toContain("show:1");
      expect(await runOn(store, server.address, ["release-store"])).toContain("is released");
      expect(await (await start(node, { ...env, SIMURGH_SECRET: OTHER })).ask("/buy")).toBe("error");
    },
  );
}

describe("simurgh dev", () => {
  const dev = [main, "dev", app, "--port", "0"];
  const inProduction = { NODE_ENV: "production" };
  const withSecret = { SIMURGH_SECRET: PRODUCTION };

  async function resultOf(args: readonly string[], env: NodeJS.ProcessEnv) {
    const { result, ask, stop } = await start(args, {
      SIMURGH_STORE: "files",
      SIMURGH_STORE_FOLDER: join(folder, "rooms"),
      ...env,
    });
    if (result === "started" && !env.NO_ROOMS) await ask("/buy");
    await stop();
    return result;
  }

  it.each([
    ["rooms", {}],
    ["only history", historyOnly],
  ])("with %s is refused by production's store, even with all of its variables", async (_what, kind) => {
    const env = { ...kind, ...withSecret };
    expect(await resultOf(node, env)).toBe("started");
    expect(await resultOf(dev, env)).toBe("started");

    expect(await resultOf(node, { ...env, ...inProduction })).toBe("started");
    // A worker may lack NODE_ENV.
    expect(await resultOf(node, env)).toBe("started");
    expect(await resultOf(dev, { ...env, ...inProduction, STATE_VERSION: "2" })).toMatch(
      /cluster in production.*variables of its own.*release-store/,
    );
  });

  it.each([
    ["its secret", withSecret],
    ["no secret", {}],
  ])(
    "is refused by the outbox of a production with %s, even with all of its variables",
    async (_what, secret) => {
      const { url, end } = await createDatabase();
      onTestFinished(end);
      const env = { ...secret, NO_ROOMS: "1", OUTBOX: "1", DATABASE_URL: url, SIMURGH_STORE: "memory" };

      expect(await resultOf(dev, { ...env, ...inProduction })).toBe("started");
      expect(await resultOf(node, env)).toBe("started");
      expect(await resultOf(dev, env)).toBe("started");

      expect(await resultOf(node, { ...env, ...inProduction })).toBe("started");
      for (const variables of [env, { ...env, ...inProduction }])
        expect(await resultOf(dev, variables)).toMatch(/is read in production.*release-store/);
      expect(await resultOf(node, { ...env, ...inProduction })).toBe("started");
    },
  );

  it("is still refused by the outbox after a migration tool has dropped the claim", async () => {
    const { url, end } = await createDatabase();
    onTestFinished(end);
    const env = { ...withSecret, NO_ROOMS: "1", OUTBOX: "1", DATABASE_URL: url, SIMURGH_STORE: "memory" };
    const hasClaim = async () => (await dumpDatabase(url)).includes("read by the cluster");

    await start(node, { ...env, ...inProduction });
    await until(hasClaim, "production claims the outbox");
    await psql(url, "comment on table simurgh.rejected is null");
    await until(hasClaim, "production claims it again", 10_000);

    expect(await resultOf(dev, env)).toMatch(/is read in production/);
  });

  it("doesn't claim the store of a production that has no secret", async () => {
    expect(await resultOf(dev, { SIMURGH_SECRET: OTHER })).toBe("started");
    expect(await resultOf(node, inProduction)).toBe("started");
  });
});

describe.skipIf(requireServer("redis-server").missing)(
  "Redis as the engine of a node without a secret",
  () => {
    const production = { SIMURGH_STORE: "redis", SIMURGH_SECRET: PRODUCTION };

    async function startServer() {
      const server = await (lastingStores.find(({ name }) => name === "redis") ?? expect.fail()).start();
      onTestFinished(() => server.end());

      const resultOf = async (env: NodeJS.ProcessEnv) => {
        const laptop = { ...historyOnly, SIMURGH_ENGINE: "redis", REDIS_URL: server.address };
        const { result, stop } = await start(node, { ...laptop, ...env });
        await stop();
        return result;
      };
      return { url: new URL(server.address), resultOf };
    }

    it("doesn't open the history of a claimed store", async () => {
      const { resultOf } = await startServer();

      expect(await resultOf({})).toBe("started");
      expect(await resultOf(production)).toBe("started");

      expect(await resultOf({})).toEqual(isRefused);
      expect(await resultOf({ SIMURGH_STORE: "files" })).toEqual(isRefused);
      // These have other keys.
      expect(await resultOf({ SIMURGH_SECRET: OTHER })).toBe("started");
      expect(await resultOf({ SIMURGH_PREFIX: "laptop" })).toBe("started");
    });

    it("doesn't either if its user has only an engine's permissions, and can't read the claim", async () => {
      const { url, resultOf } = await startServer();
      const admin = await createClient({ url: url.href }).connect();
      const rules =
        "~simurgh:* &simurgh:* -@all +@connection +@pubsub +role +@read +@write +@scripting +time +info";
      await admin.sendCommand(["ACL", "SETUSER", "app", "on", ">secret", ...rules.split(" ")]);
      admin.destroy();
      const laptop = { REDIS_URL: `redis://app:secret@${url.host}` };

      expect(await resultOf({ SIMURGH_STORE: "redis" })).toBe("started");
      expect(await resultOf(laptop)).toBe("started");

      // Production may add its history later.
      expect(await resultOf({ ...production, NO_ROOMS: "", HISTORY: "" })).toBe("started");
      expect(await resultOf(laptop)).toMatch(
        /^store_unusable: .* which cluster has claimed it.*another --prefix/,
      );

      await runSimurgh(["release-store", "--store", "redis"], { REDIS_URL: url.href });
      expect(await resultOf(laptop)).toBe("started");
    });

    it("doesn't either if its first connection fails", async () => {
      const { url, resultOf } = await startServer();
      await resultOf(production);

      let hasFailed = false;
      const proxy = createServer((client) => {
        if (hasFailed) pipeline(client, connect(Number(url.port), url.hostname), client, () => {});
        else client.destroy();
        hasFailed = true;
      }).listen(0, "127.0.0.1");
      onTestFinished(() => void proxy.close());
      await once(proxy, "listening");

      expect(await resultOf({ REDIS_URL: `redis://127.0.0.1:${Object(proxy.address()).port}` })).toEqual(
        isRefused,
      );
    });
  },
);

describe("on PostgreSQL", () => {
  async function startProduction() {
    const { url, end } = await createDatabase(undefined, "");
    onTestFinished(end);
    const env = { SIMURGH_STORE: "postgres", SIMURGH_ENGINE: "postgres", SIMURGH_SECRET: PRODUCTION };

    await start(node, { ...env, DATABASE_URL: `${url}&schema=production` });
    return { url, env };
  }

  it("staging is refused if its URL differs only in Prisma's schema, and runs with a prefix", async () => {
    const { url, env } = await startProduction();
    const staging = { ...env, DATABASE_URL: `${url}&schema=staging`, SIMURGH_SECRET: OTHER };

    expect((await start(node, staging)).result).toEqual(isRefused);
    expect((await start([...node, "--prefix", "staging"], staging)).result).toBe("started");

    // The command in the message must not release production.
    const { result } = await start([...node, "--prefix", "staging"], { ...staging, SIMURGH_SECRET: "" });
    await runSimurgh(result.split("hand it over with: simurgh ")[1]?.split(" ") ?? [], staging);
    expect((await start([...node, "--prefix", "staging"], { ...staging, SIMURGH_SECRET: "" })).result).toBe(
      "started",
    );
    expect((await start(node, staging)).result).toEqual(isRefused);
  });

  it("releasing staging's store leaves production's outbox alone, although both run as production", async () => {
    const { url, end } = await createDatabase();
    onTestFinished(end);
    const env = { NODE_ENV: "production", SIMURGH_STORE: "postgres", DATABASE_URL: url };
    const staging = { ...env, SIMURGH_PREFIX: "staging", SIMURGH_SECRET: OTHER };

    await (await start(node, { ...env, OUTBOX: "1", SIMURGH_SECRET: PRODUCTION })).stop();
    await (await start(node, staging)).stop();

    expect((await runSimurgh(["release-store"], staging)).stdout).toContain("prefix staging is released");
    expect((await start(node, { ...staging, OUTBOX: "1" })).result).toMatch(/outbox .* another secret/);
  });

  it("a node without rooms starts while its store is away", async () => {
    const env = { SIMURGH_STORE: "postgres", DATABASE_URL: "postgresql://127.0.0.1:1/none", NO_ROOMS: "1" };
    expect((await start(node, env)).result).toBe("started");
  });

  it("a copy of the database still belongs to its cluster", async () => {
    const { url, env } = await startProduction();
    const copy = await createDatabase(undefined, "");
    onTestFinished(copy.end);
    await psql(copy.url, await dumpDatabase(url));
    const ofCopy = { ...env, DATABASE_URL: copy.url };

    expect((await start(node, { ...ofCopy, SIMURGH_SECRET: OTHER })).result).toEqual(isRefused);
    expect((await start(node, ofCopy)).result).toBe("started");
    expect((await runSimurgh(["release-store", "--prefix", "mistyped"], ofCopy)).stdout).toContain(
      "no cluster",
    );
  });
});
