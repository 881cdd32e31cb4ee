import { readFileSync } from "node:fs";
import { createClient } from "redis";
import { redis, redisStore } from "simurgh/redis";
import { roomStoreCases } from "simurgh/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Broker, durableRedis, startRedis } from "../../support/brokers/brokers.js";
import { startRedisCluster } from "../../support/brokers/redis-cluster.js";
import { Relay } from "../../support/relay.js";
import { requireServer } from "../../support/servers.js";
import { pushBoth, startNotesNode, startUser } from "../../support/stores/notes-app.js";
import {
  createRooms,
  listAll,
  newPrefix,
  openerOf,
  openRooms,
  writeAfter,
} from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const redisServer = requireServer("redis-server");

const storeAt = ({ port }: Broker, prefix = newPrefix()) =>
  redisStore({ url: `redis://127.0.0.1:${port}`, prefix });

async function start(config: readonly string[] = []): Promise<Broker> {
  const server = await startRedis(redisServer, config);
  onTestFinished(() => server.end());
  return server;
}

describe.skipIf(redisServer.missing)("the room store in Redis", () => {
  const synced = [...durableRedis, "--dir", "."];
  let shared: Broker;

  beforeAll(async () => {
    shared = await startRedis(redisServer);
  });
  afterAll(() => shared.end());

  it.each(roomStoreCases(openerOf((prefix) => storeAt(shared, prefix))))("$name", ({ run }) => run());

  it.each([
    ["the default settings", [], "set appendonly to yes, appendfsync to always"],
    [
      "an eviction policy",
      [...synced, "--maxmemory-policy", "allkeys-lru"],
      "set maxmemory-policy to noeviction",
    ],
    ["a forbidden CONFIG", [...synced, "--rename-command", "CONFIG", ""], "not known to sync each write"],
  ])("reports the risk of %s", async (_name, config, risk) => {
    const rooms = await openRooms(storeAt(await start(config)));
    expect(rooms.dataLossRisk).toContain(risk);
  });

  it("has its rooms, and another epoch, after a synced server was killed", async () => {
    const server = await start(synced);
    const rooms = await openRooms(storeAt(server));
    expect(rooms.dataLossRisk).toBeUndefined();

    const write = writeAfter();
    await rooms.write(write);
    const before = await rooms.read(write.room);

    await server.kill();
    await expect(rooms.read(write.room)).rejects.toThrow();
    await server.restart();

    const after = await until(() => rooms.read(write.room), "the store answers");
    expect(after.record).toBe(write.record);
    expect(after.epoch).not.toBe(before.epoch);
    expect(await rooms.write(writeAfter(write))).toBe(true);
  });

  it("keeps its identity when the server has lost everything", async () => {
    const server = await start();
    const store = storeAt(server);
    const rooms = await openRooms(store);

    await server.kill();
    await server.restart();
    await until(() => rooms.read("room:1"), "the store answers");

    expect((await openRooms(store)).identity).toBe(rooms.identity);
  });

  it("removes old entries from the log of a busy room", async () => {
    const rooms = await openRooms(storeAt(shared, "busy"), 1_000);
    const admin = await createClient({ url: `redis://127.0.0.1:${shared.port}` }).connect();
    onTestFinished(() => admin.destroy());
    const first = writeAfter();
    await rooms.write(first);

    const [key = expect.fail("no log")] = await admin.keys("{busy}:rooms:log:*");
    let last = first;
    await until(async () => {
      last = writeAfter(last);
      await rooms.write(last);
      return (await admin.zCount(key, first.version, first.version)) === 0;
    }, "the first entry is gone");
    expect(await rooms.log(first.room, 0)).toContain(last.entry);
  });

  it("says how to get out of a full server", async () => {
    const server = await start();
    const rooms = await openRooms(storeAt(server));
    const admin = await createClient({ url: `redis://127.0.0.1:${server.port}` }).connect();
    await admin.configSet("maxmemory", "1");
    admin.destroy();

    await expect(rooms.write(writeAfter())).rejects.toThrow(/store_refused.*raise maxmemory/);
  });

  it("leaves no connection open if the server refuses its scripts", async () => {
    const { port } = await start(["--rename-command", "SCRIPT", ""]);
    const relay = await Relay.start(`127.0.0.1:${port}`);

    await expect(openRooms(redisStore({ url: `redis://${relay.address}` }))).rejects.toThrow("SCRIPT");

    await until(() => relay.connections === 0, "the connections are closed");
  });

  it("finds its server in a Redis Cluster", async () => {
    const prefix = newPrefix();
    const servers = await startRedisCluster(redisServer, 2);
    let write = writeAfter();

    for (const server of servers) {
      const rooms = await openRooms(storeAt(server, prefix));
      expect(await rooms.write(write)).toBe(true);
      expect(await rooms.tags(["room:2", write.room])).toEqual([undefined, write.tag]);
      expect(await rooms.now?.()).toBeLessThanOrEqual(Date.now());
      expect(await listAll(rooms)).toEqual({ names: [write.room], unnamed: 0 });
      await rooms.eraseLog?.(write.room, write.version);
      expect(await rooms.log(write.room, 0)).toEqual([write.entry]);
      write = writeAfter(write);
    }
  });

  it("refuses a cursor from before a restart, which would skip rooms", async () => {
    const server = await start(synced);
    const rooms = await openRooms(storeAt(server));
    // More keys than one page looks at.
    await createRooms(rooms, 3_000);
    const request = { prefix: "other", cursor: undefined, limit: 1 };
    const page = await rooms.list?.(request);
    expect(page?.cursor).toBeDefined();

    await server.kill();
    await server.restart();
    await until(() => rooms.read("room:1"), "the store answers");

    await expect(rooms.list?.({ ...request, cursor: page?.cursor })).rejects.toThrow("restart the listing");
  });

  it("serves rooms and history with the documented permissions", async () => {
    const [, rules = ""] = /^ACL SETUSER app on >… (.+)/m.exec(readFileSync("docs/redis.md", "utf8")) ?? [];
    const { port } = await start(["--user", "app", "on", ">secret", ...rules.split(" ")]);
    const options = { url: `redis://app:secret@127.0.0.1:${port}` };

    const node = await startNotesNode(redisStore(options), { pubsub: redis(options) });
    const user = await startUser(node.port);
    await Promise.all([user.write("first"), user.say("first")]);
    await redisStore(options).markRestored?.();

    expect(node.countLines("NOPERM")).toBe(0);

    const rooms = await openRooms(redisStore(options));
    expect(await rooms.now?.()).toBeLessThanOrEqual(Date.now());
    expect(rooms.dataLossRisk).toContain("set appendonly to yes");
    expect((await listAll(rooms)).names).not.toEqual([]);
    await rooms.eraseLog?.("room:1", 1);
  });

  it.each([
    ["channels", ["~*"], "allow this user the channels simurgh:*"],
    ["the keys of rooms", ["~simurgh*", "&*"], "allow this user the keys {simurgh}:*"],
  ])("does not start without permission for %s, and says which", async (_what, rules, fix) => {
    const { port } = await start(["--user", "app", "on", ">secret", "resetchannels", ...rules, "+@all"]);
    const starting = startNotesNode(redisStore({ url: `redis://app:secret@127.0.0.1:${port}` }));

    await expect(starting).rejects.toMatchObject({
      code: "store_unusable",
      message: expect.stringContaining(fix),
    });
  });

  it("lets a join wait while Redis refuses the channel of its topic, and goes on when it is allowed", async () => {
    const channelsOfStart = ["&{simurgh}:*", "&simurgh:history.era", "&simurgh:history:t:phx*"];
    const rules = ["~*", "resetchannels", ...channelsOfStart, "+@all"];
    const { port } = await start(["--user", "app", "on", ">secret", ...rules]);
    const node = await startNotesNode(redisStore({ url: `redis://app:secret@127.0.0.1:${port}` }));
    const joining = startUser(node.port);
    await until(() => node.countLines("NOPERM") > 0, "the node logs the refusal");

    const admin = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
    await admin.sendCommand(["ACL", "SETUSER", "app", "&*"]);
    admin.destroy();

    await pushBoth(await joining, "first");
  });

  it("says what to do about a missing password", async () => {
    const server = await start(["--requirepass", "secret"]);
    await expect(openRooms(storeAt(server))).rejects.toThrow(/^store_unusable: redis: .*add the password/);
  });
});
