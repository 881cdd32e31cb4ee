/** Linked nodes serve the history only from a place that they share. */

import { cpSync, rmSync, writeFileSync } from "node:fs";
import * as current from "simurgh";
import { describe, expect, it, onTestFinished } from "vitest";
import { jsonToken, jsonVerifier } from "../support/auth/json-tokens.js";
import { MemoryLogger } from "../support/channels/node.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { newFolder } from "../support/history/file-history.js";
import { ResumingClient } from "../support/history/resuming-client.js";
import { lastRelease, loadRelease } from "../support/releases/releases.js";
import { shakeHands } from "../support/transports/handshake.js";
import { until } from "../support/wait.js";

const { fileStore, memoryStore } = current;
type Store = current.Store | undefined;

interface Options {
  readonly store?: Store;
  readonly isOld?: boolean;
  readonly hasHistory?: boolean;
  readonly hasAuth?: boolean;
  readonly limit?: string;
}

async function start(name: string, options: Options, peers: readonly { address: string }[] = []) {
  const { store, isOld = false, hasHistory = true, hasAuth = false, limit } = options;
  const code = isOld ? await loadRelease(lastRelease) : current;
  const plain = code.channel<{ new_msg: object }>();
  const room = (hasHistory ? (plain.history("new_msg") as unknown as typeof plain) : plain)
    .join((ch) => {
      if (limit !== undefined) ch.limitHistory(limit);
      return { node: name };
    })
    .on("new_msg", (ch, payload) => ch.broadcast("new_msg", Object(payload)));

  const logger = new MemoryLogger();
  const pubsub = code.mesh({ secret: testSecret, peers: peers.map(({ address }) => address) });
  const sockets = {
    "/socket": code.socket().channel("room:*", room),
    ...(hasAuth && { "/private": code.socket({ auth: { verifier: jsonVerifier } }) }),
  };
  const endpoint = code.createEndpoint({ name, sockets, pubsub, logger, ...(store && { store }) });
  onTestFinished(() => endpoint.stop());

  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  return { endpoint, port, logger, pubsub, address: `127.0.0.1:${pubsub.address?.port}` };
}

async function join(name: string, port: number): Promise<ResumingClient> {
  const client = new ResumingClient(name, port);
  onTestFinished(() => client.end());
  await until(() => client.isJoined, `${name} has joined`);
  return client;
}

/** Each client gets each message once. */
async function expectExchange(...ports: readonly number[]): Promise<void> {
  const clients = await Promise.all(ports.map((port, at) => join(`c${at}`, port)));

  for (const n of [1, 2, 3]) {
    for (const client of clients) client.push();
    const hasAll = (client: ResumingClient) =>
      clients.every(({ name }) => client.numbersOf(name).includes(n));
    await until(() => clients.every(hasAll), "the messages arrive");
  }
  for (const { received } of clients) expect(received).toHaveLength(3 * clients.length);
}

const files = (folder = newFolder()) => fileStore({ folder });
const withoutHistory = ({ rooms }: current.Store): Store => ({ name: "custom", rooms });
const twice = (store: Store): [Store, Store] => [store, store];

describe("two linked nodes with history", () => {
  it.each<[string, () => [Store, Store]]>([
    ["no store", () => twice(undefined)],
    ["a memory store each", () => [memoryStore(), memoryStore()]],
    ["a folder each", () => [files(), files()]],
    ["files and no store", () => [files(), undefined]],
    ["a store that keeps no history", () => twice(withoutHistory(memoryStore()))],
  ])("and %s: the newer one isn't ready, names the flag, and serves none of it", async (_name, stores) => {
    const [first, second] = stores();
    const older = await start("older", { store: first });
    const newer = await start("newer", { store: second }, [older]);

    expect([older.endpoint.ready, newer.endpoint.ready]).toEqual([true, false]);
    expect(JSON.stringify(newer.logger.lines)).toContain("--store files");
    await expect(newer.endpoint.broadcast("room:1", "new_msg", {})).rejects.toThrow("history elsewhere");
    await expect(newer.endpoint.history("room:1")).rejects.toThrow("history elsewhere");
    await expectExchange(older.port);

    await older.endpoint.stop();
    await until(() => newer.endpoint.ready, "the newer node is ready");
    await expectExchange(newer.port);
  });

  it.each<[string, () => [Store, Store]]>([
    ["one memory store", () => twice(memoryStore())],
    ["one folder", (folder = newFolder()) => [files(folder), files(folder)]],
  ])("and %s serve it together", async (_name, stores) => {
    const [first, second] = stores();
    const older = await start("older", { store: first });
    const newer = await start("newer", { store: second }, [older]);

    expect([older.endpoint.ready, newer.endpoint.ready]).toEqual([true, true]);
    await expectExchange(older.port, newer.port);
  });

  it.each([
    ["this release", false],
    ["the last release", true],
  ])("that meet late: one of this release sends its clients away to one of %s", async (_name, isOld) => {
    // The last release can't stand back, so it stays even if it's newer.
    const before = isOld ? undefined : await start("staying", {});
    const leaving = await start("leaving", {});
    const staying = before ?? (await start("staying", { isOld }));
    const client = await join("client", leaving.port);
    client.port = staying.port;

    staying.pubsub.connect(leaving.address);
    await until(() => client.received.includes("told"), "the client is told");
    expect([client.joins, leaving.endpoint.ready]).toEqual([["leaving", "staying"], false]);
  });
});

it.each([
  ["memory", () => memoryStore()],
  ["files", () => files()],
])("a position in %s isn't valid in another topic", async (_name, store) => {
  const { endpoint } = await start("only", { store: store() });
  for (const topic of ["room:1", "room:2", "room:2"]) await endpoint.broadcast(topic, "new_msg", {});

  const { position } = await endpoint.history("room:1");
  const { recovered, messages } = await endpoint.history("room:2", position);
  expect([recovered, messages.length]).toEqual([false, 2]);
});

it("a limit hides what came before it, also after a restore that nobody has announced", async () => {
  const [folder, backup] = [newFolder(), newFolder()];
  const first = await start("first", { store: files(folder) });
  await first.endpoint.broadcast("room:1", "new_msg", { n: 1 });
  cpSync(folder, backup, { recursive: true });
  await first.endpoint.broadcast("room:1", "new_msg", { n: 2 });
  const { position: limit } = await first.endpoint.history("room:1");

  const { endpoint, port } = await start("second", { store: files(backup), limit });
  for (const n of [3, 4]) await endpoint.broadcast("room:1", "new_msg", { from: "server", n });
  const client = new ResumingClient("newcomer", port, "websocket", "-50");
  onTestFinished(() => client.end());

  await until(() => client.numbersOf("server").includes(4), "the replay");
  expect(client.received).toEqual([3, 4].map((n) => ({ from: "server", n })));
});

it("listen can be called again after the folder has refused the history", async () => {
  const folder = newFolder();
  const obstacle = `${folder}/history`;
  const sockets = {
    "/socket": current.socket().channel("room:*", current.channel<{ a: object }>().history("a").join()),
  };
  const endpoint = current.createEndpoint({ sockets, store: files(folder), logger: false });
  onTestFinished(() => endpoint.stop());
  const listen = () => endpoint.listen({ port: 0, host: "127.0.0.1" });

  writeFileSync(obstacle, "");
  await expect(listen()).rejects.toMatchObject({ code: "store_unusable" });

  rmSync(obstacle);
  await listen();
  expect(endpoint.ready).toBe(true);
});

describe("a deploy from the last release", () => {
  it.each([
    ["no store", () => undefined],
    ["files", () => files()],
  ])("is refused if its nodes replicate the history, and the new one has %s", async (_name, store) => {
    const old = await start("old", { isOld: true });
    const fresh = await start("new", { store: store() }, [old]);

    expect(fresh.endpoint.ready).toBe(false);
    expect(JSON.stringify(fresh.logger.lines)).toContain("give the new nodes a shared store");
    await expectExchange(old.port);
  });

  it("keeps a sign-out if the new node starts before the old ones stop, as the log says", async () => {
    const folder = newFolder();
    const token = jsonToken({ sub: "ada", iat: Date.now() / 1_000 - 5 });
    const statusAt = async ({ port }: { port: number }) => {
      const headers = { authorization: `Bearer ${token}` };
      return (await shakeHands(port, "/private/websocket?vsn=2.0.0", { headers })).status;
    };

    const old = await start("old", { isOld: true, hasAuth: true });
    old.endpoint.revoke({ user: "ada" });
    const fresh = await start("new", { store: files(folder), hasAuth: true }, [old]);
    await until(async () => (await statusAt(fresh)) === 401, "the new node has the revocation");
    for (const { endpoint } of [old, fresh]) await endpoint.stop();

    expect(await statusAt(await start("later", { store: files(folder), hasAuth: true }))).toBe(401);
  });

  it.each([
    ["no store", () => undefined],
    ["files", () => files()],
  ])("is refused if its history is in a database, and the new node has %s", async (_name, store) => {
    const old = await start("old", { isOld: true, store: { ...files(), name: "custom" } });
    const fresh = await start("new", { store: store() }, [old]);

    expect(fresh.endpoint.ready).toBe(false);
    expect(JSON.stringify(fresh.logger.lines)).toContain("give all nodes the same store");
    await expectExchange(old.port);
  });

  it("delivers once if the history is in a store, even beside a node without history", async () => {
    // The last release takes it for a store on a server.
    const store = { ...files(), name: "custom" };
    const worker = await start("worker", { isOld: true, hasHistory: false });
    const old = await start("old", { isOld: true, store }, [worker]);
    const fresh = await start("new", { store }, [worker, old]);
    await until(() => old.logger.at("info").some((line) => line.includes("handover began")), "it relays");

    expect(fresh.endpoint.ready).toBe(true);
    await expectExchange(old.port, fresh.port, worker.port);
  });
});
