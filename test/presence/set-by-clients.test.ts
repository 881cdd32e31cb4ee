import { once } from "node:events";
import { Presence } from "phoenix";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { type AnyChannels, otherPresences, presenceList, setPresence } from "../../src/client.js";
import { connect } from "../../src/client-node.js";
import {
  channel,
  createEndpoint,
  type EndpointOptions,
  presence,
  socket,
  type TokenVerifier,
} from "../../src/index.js";
import { isRecord } from "../../src/shared/json.js";
import * as testing from "../../src/testing/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { nextStatus } from "../support/clients/next-status.js";
import { outcome, phoenixVariants } from "../support/clients/phoenix-clients.js";
import { greetingAsPhoenix, type Rewrite, tappedClient } from "../support/clients/tapped-client.js";
import { openWire, sendJson } from "../support/clients/wire-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { lasting } from "../support/lasting.js";
import { deferred, until } from "../support/wait.js";

const listen = useEndpoints();
const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 15_000, interval: 5 });

function catchWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(console, "warn").mockImplementation((text) => void warnings.push(text));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

/** For `JSON.stringify`. Vitest's own comparison cannot handle a field named `constructor`. */
function sortFields(_field: string, value: unknown): unknown {
  return isRecord(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)))
    : value;
}

const point = z.looseObject({ x: z.number() });

async function start(options: Partial<EndpointOptions> = {}, limits = {}, schema = point) {
  const gate = deferred();

  const board = channel<object, { name: string }>()
    .join()
    .presence(schema, ({ name }) => ({ name }))
    .on("ping", () => {})
    .on("slow", () => gate.promise);
  const app = socket({ connect: ({ params }) => ({ name: String(params.name ?? "Ada") }) }).channel(
    "board",
    board,
  );

  const logger = new MemoryLogger();
  const { endpoint, port } = await listen({
    sockets: { "/socket": { socket: app, limits, longpoll: true } },
    secretKeyBase: "a secret of enough bytes for tests",
    logger,
    ...options,
  });

  async function open(rewrite?: Rewrite) {
    const tapped = tappedClient<typeof app>(port, rewrite);
    const handle = tapped.client.channel("board");
    const others = otherPresences(handle);
    await handle.join();
    return { ...tapped, handle, others, metas: () => others.entries.map(({ meta }) => meta) };
  }
  return { app, endpoint, port, logger, open, gate };
}

describe("a presence that clients set", () => {
  it("reaches the others on all nodes with the server's fields, until it is removed or its client leaves", async () => {
    const cluster = await memoryEngine().createCluster();
    const one = await start({ name: "one", pubsub: cluster.createAdapter() });
    const other = await start({ name: "other", pubsub: cluster.createAdapter() });
    const [writer, near, far] = [await one.open(), await one.open(), await other.open()];
    const seen = () => [near.metas(), far.metas()];

    setPresence(writer.handle, { x: 1, name: "forged" });
    await eventually(seen).toEqual([[{ x: 1, name: "Ada" }], [{ x: 1, name: "Ada" }]]);
    await eventually(() => writer.others.count).toBe(1);
    expect(writer.metas()).toEqual([]);

    setPresence(writer.handle, null);
    await eventually(seen).toEqual([[], []]);
    setPresence(writer.handle, { x: 2 });
    await eventually(seen).toMatchObject([[{ x: 2 }], [{ x: 2 }]]);

    writer.client.disconnect();
    await eventually(seen).toEqual([[], []]);
  });

  it("sends only the newest value, and readers get only what has changed", async () => {
    const { open } = await start();
    const [writer, still, reader] = [await open(), await open(), await open()];
    setPresence(still.handle, { x: 0 });
    await eventually(reader.metas).toHaveLength(1);
    const [stillEntry] = reader.others.entries;

    for (let x = 1; x <= 1_000; x++) setPresence(writer.handle, { x, tool: "pen" });
    await eventually(reader.metas).toMatchObject([{ x: 0 }, { x: 1_000 }]);
    expect(writer.up.count("phx_set_presence")).toBe(2);
    expect(reader.others.entries[0]).toBe(stillEntry);

    setPresence(writer.handle, { x: 5, tool: "pen" });
    await eventually(reader.metas).toMatchObject([{ x: 0 }, { x: 5 }]);
    const key = reader.others.entries[1]?.key ?? "";
    expect(JSON.parse(reader.down.frames.at(-1) ?? "")[4]).toEqual({ patch: { [key]: { x: 5 } } });
    expect(reader.down.count("presence_")).toBe(0);
  });

  it("ends with the last value, whatever shapes the values before it had", async () => {
    const { open } = await start();
    const [writer, reader] = [await open(), await open()];

    const values = [
      { a: { b: 1 } },
      { a: { c: null } },
      { a: [] },
      { a: [[]] },
      { a: {} },
      { a: null },
      { a: 0 },
      {},
    ];
    for (const value of [...values, { constructor: { a: 1 } }, { constructor: { a: 2 } }]) {
      setPresence(writer.handle, { x: 0, ...value });
      await eventually(() => JSON.stringify(reader.metas(), sortFields)).toBe(
        JSON.stringify([{ x: 0, name: "Ada", ...value }], sortFields),
      );
    }
  });

  it("can be set before the join, and comes back with the same key after a reconnect", async () => {
    const { app, port, open } = await start();
    const reader = await open();
    const { client, cut } = tappedClient<typeof app>(port);
    const handle = client.channel("board");
    setPresence(handle, { x: 1 });
    await handle.join();
    const { key } = await until(() => reader.others.entries[0], "the cursor");

    cut();
    await nextStatus(handle, "errored");
    await until(() => handle.status === "joined", "the reconnect");
    await eventually(() => reader.others.entries).toEqual([{ key, meta: { x: 1, name: "Ada" } }]);
  });

  it.each(["the same node", "another node"])(
    "never shows the value of a lingering connection again, once its client is on %s",
    async (where) => {
      const cluster = await memoryEngine().createCluster();
      const one = await start({ name: "one", pubsub: cluster.createAdapter() });
      const other = await start({ name: "other", pubsub: cluster.createAdapter() });
      const reader = await other.open();

      /** Both connections stay open, as the first one does for its server after a switch of networks. */
      async function joinAs(port: number, joinRef: string) {
        const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
        onTestFinished(() => wire.close());
        await sendJson(wire, [null, "hello", "phoenix", "heartbeat", { client: "ada" }]);
        await sendJson(wire, [joinRef, joinRef, "board", "phx_join", {}]);
        return (value: object | null) =>
          sendJson(wire, [joinRef, null, "board", "phx_set_presence", { value }]);
      }

      const setEarlier = await joinAs(one.port, "1");
      await setEarlier({ x: 1 });
      await eventually(reader.metas).toMatchObject([{ x: 1 }]);

      const setLater = await joinAs(where === "the same node" ? one.port : other.port, "2");
      await eventually(reader.metas).toEqual([]);
      await setEarlier({ x: 3 });
      await setLater({ x: 2 });
      await eventually(reader.metas).toMatchObject([{ x: 2 }]);
      await setLater(null);
      await eventually(reader.metas).toEqual([]);
    },
  );

  it("is forgotten when its handle leaves", async () => {
    const { open } = await start();
    const [writer, reader] = [await open(), await open()];
    setPresence(writer.handle, { x: 1 });
    await eventually(reader.metas).toHaveLength(1);

    writer.handle.leave();
    await writer.handle.join();
    await lasting(150);
    await eventually(reader.metas).toEqual([]);
  });

  it("is hidden if its schema throws or its frame is too large, and the channel goes on", async () => {
    catchWarnings();
    const schema = point.refine(({ x }) => x !== 13 || expect.fail("unlucky"));
    const { open, logger } = await start({}, {}, schema);
    const [writer, reader] = [await open(), await open()];

    for (const refused of [{ x: 13 }, { x: 2, text: "a".repeat(9_000_000) }]) {
      setPresence(writer.handle, { x: 1 });
      await eventually(reader.metas).toHaveLength(1);
      setPresence(writer.handle, refused);
      await eventually(reader.metas).toEqual([]);
    }
    expect(writer.up.count("phx_join")).toBe(1);
    expect(logger.lines.filter(({ level }) => level === "error")).toMatchObject([
      { message: "presence callback crashed" },
    ]);
  });

  it("can be tested without a port", async () => {
    const endpoint = createEndpoint({
      sockets: { "/socket": socket().channel("board", channel().join().presence(point)) },
    });
    onTestFinished(() => endpoint.stop());
    const open = async () => (await testing.connect(endpoint)).channel("board");
    const [writer, reader] = [await open(), await open()];
    await Promise.all([writer.join(), reader.join()]);

    for (const x of [1, 2]) {
      await writer.setPresence({ x });
      const diffs = await reader.received("presence_diff");
      expect(diffs.flatMap(({ joins }) => Object.values(joins))).toMatchObject([{ metas: [{ x }] }]);
    }
    await expect(writer.setPresence({} as never)).rejects.toThrow("invalid payload");
  });

  it("forgets those who have left while the reader was offline", async () => {
    const { open } = await start();
    const [writer, reader] = [await open(), await open()];
    setPresence(writer.handle, { x: 1 });
    await eventually(reader.metas).toHaveLength(1);

    reader.cut();
    writer.client.disconnect();
    await eventually(() => [reader.others.count, reader.metas()]).toEqual([0, []]);
  });

  it("is one for all handles of a client, and leaves with the handle that has set it last", async () => {
    const { open } = await start();
    const [writer, reader] = [await open(), await open()];
    const [second, third] = [writer.client.channel("board"), writer.client.channel("board")];
    await Promise.all([second.join(), third.join()]);

    setPresence(second, { x: 2 });
    setPresence(third, { x: 3 });
    second.leave();
    await eventually(reader.metas).toMatchObject([{ x: 3 }]);

    third.leave();
    await eventually(reader.metas).toEqual([]);
  });

  it.each([
    ["invalid payload", { x: "left" }, ["invalid presence"]],
    ["presence above 4096 bytes", { x: 1, text: "a".repeat(5_000) }, []],
  ])("is hidden after a value with %s, and the console warns once", async (reason, value, logged) => {
    const warnings = catchWarnings();
    const { open, logger } = await start();
    const [writer, reader] = [await open(), await open()];
    setPresence(writer.handle, { x: 1 });
    await eventually(reader.metas).toHaveLength(1);

    setPresence(writer.handle, value as never);
    await eventually(reader.metas).toEqual([]);
    setPresence(writer.handle, { ...value, more: 1 } as never);
    await until(() => writer.down.count(reason) === 2, "both are refused");
    expect(warnings).toEqual([expect.stringContaining(reason)]);
    expect(logger.at("warn")).toEqual(logged);

    setPresence(writer.handle, { x: 2 });
    await eventually(reader.metas).toMatchObject([{ x: 2 }]);
  });

  it("delivers the last value despite a slow handler and a low rate limit", async () => {
    const { open, gate } = await start({}, { messagesPerS: 5, messagesBurstMax: 5 });
    const [writer, reader] = [await open(), await open()];
    void writer.handle.push("slow");

    for (let x = 1; x <= 12; x++) {
      setPresence(writer.handle, { x });
      await lasting(50);
    }
    await eventually(reader.metas).toMatchObject([{ x: 12 }]);
    gate.resolve();
  });

  it("keeps the order and only the newest value behind an asynchronous schema", async () => {
    const gate = deferred();
    const checked: number[] = [];
    const schema = point.refine(async ({ x }) => {
      checked.push(x);
      if (x === 1) await gate.promise;
      return true;
    });
    const { open } = await start({}, {}, schema);
    const [writer, reader] = [await open(), await open()];

    for (const x of [1, 2, 3]) {
      setPresence(writer.handle, { x });
      await until(() => writer.up.count(`"x":${x}`), "the value is sent");
      // The server has read the value when it answers this.
      await writer.handle.push("ping");
    }
    gate.resolve();

    await eventually(reader.metas).toMatchObject([{ x: 3 }]);
    expect(checked).not.toContain(2);
  });

  it("lets a reader that is behind skip values", async () => {
    const { open, port } = await start();
    const writer = await open();
    const slow = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    onTestFinished(() => slow.terminate());
    const frames: string[] = [];
    slow.on("message", (data) => frames.push(String(data)));
    await once(slow, "open");
    slow.send('["1","1","board","phx_join",{}]');
    await once(slow, "ping");
    slow.pause();

    const quick = await open();
    for (let x = 1; x <= 40; x++) {
      setPresence(writer.handle, { x, text: `${x % 10}`.repeat(3_000) });
      await eventually(quick.metas).toMatchObject([{ x }]);
    }
    slow.resume();

    await until(() => frames.at(-1)?.includes('"x":40'), "the last value");
    expect(frames.length).toBeLessThan(25);
  });

  it("lists all 120 clients of a large topic", async () => {
    const { app, port, open } = await start();
    const reader = await open();
    const writers = Array.from({ length: 120 }, (_, x) => {
      const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`);
      onTestFinished(() => client.disconnect());
      const handle = client.channel("board");
      setPresence(handle, { x });
      void handle.join();
      return client;
    });
    const sizes = () => [reader.others.entries.length, reader.others.count];

    await eventually(sizes).toEqual([120, 120]);
    for (const client of writers.slice(10)) client.disconnect();
    await eventually(sizes).toEqual([10, 10]);
  });

  it("tells a client whose channel has none what to add", async () => {
    const warnings = catchWarnings();
    const { port } = await listen({ sockets: { "/socket": socket().channel("board", channel().join()) } });
    const handle = tappedClient<AnyChannels>(port).client.channel("board");
    setPresence(handle, { x: 1 });
    await handle.join();

    await eventually(() => warnings).toEqual([expect.stringContaining("add .presence(…) to the channel")]);
  });

  it("sends nothing to Phoenix, which would pass it to the application", async () => {
    const { open } = await start();
    const { handle, up } = await open(greetingAsPhoenix);
    setPresence(handle, { x: 1 });

    await lasting(200);
    expect(up.count("phx_set_presence") + up.count("phx_others")).toBe(0);
  });

  it("leaves the list of an ordinary presence in the same topic alone", async () => {
    const people = presence<{ isAway: boolean }>();
    const board = channel()
      .join((ch) =>
        ch.afterJoin(() => {
          people.track(ch, "Ada", { isAway: false });
          people.pushState(ch);
        }),
      )
      .presence(point);
    const app = socket().channel("board", board);
    const logger = new MemoryLogger();
    const { port } = await listen({ sockets: { "/socket": app }, presence: people, logger });
    const [writer, reader] = [0, 1].map(() => tappedClient<typeof app>(port).client.channel("board"));
    if (writer === undefined || reader === undefined) throw new Error("two clients are missing");

    setPresence(writer, { x: 1 });
    await writer.join();
    await eventually(() => otherPresences(writer).count).toBe(1);
    await reader.join();

    await eventually(() => otherPresences(reader).entries).toMatchObject([{ meta: { x: 1 } }]);
    await eventually(() => presenceList(reader).entries).toMatchObject([{ key: "Ada", metas: [{}, {}] }]);
    expect(logger.lines.filter(({ level }) => level === "warn")).toEqual([]);
  });

  it.each(phoenixVariants)("works both ways with $name", async (variant) => {
    const { open, port } = await start();
    const typed = await open();
    setPresence(typed.handle, { x: 1 });

    const client = variant.connect(port, { params: { name: "Bob" } });
    onTestFinished(() => client.disconnect());
    const board = client.channel("board");
    const list = new Presence(board);
    await outcome(board.join());
    const listed = () =>
      list
        .list((_key, { metas }) => metas.map(({ name, x }: { name: string; x: number }) => `${name} ${x}`))
        .flat();

    board.push("phx_set_presence", { value: { x: 7 } });
    await eventually(typed.metas).toEqual([{ x: 7, name: "Bob" }]);
    setPresence(typed.handle, { x: 2 });
    await eventually(() => listed().sort()).toEqual(["Ada 2", "Bob 7"]);

    typed.client.disconnect();
    await eventually(listed).toEqual(["Bob 7"]);
  });
});

it("needs the permission `presence`, and no other", async () => {
  const warnings = catchWarnings();
  const verifier: TokenVerifier = {
    verify(role) {
      const topics = { board: role === "viewer" ? ["join", "presence"] : ["join", "push"] };
      return { ok: true, token: { subject: role, issuedAtS: Date.now() / 1_000, claims: { topics } } };
    },
  };
  const app = socket({ auth: { verifier, permissions: "topics" } }).channel(
    "board",
    channel().join().presence(point),
  );
  const { port } = await listen({ sockets: { "/socket": app } });

  async function open(role: string, x: number) {
    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { token: () => role });
    onTestFinished(() => client.disconnect());
    const handle = client.channel("board");
    setPresence(handle, { x });
    await handle.join();
    return otherPresences(handle);
  }

  const [ofViewer, ofWriter] = [await open("viewer", 1), await open("writer", 2)];
  await eventually(() => warnings).toEqual([expect.stringContaining("unauthorized")]);
  await eventually(() => ofWriter.entries).toMatchObject([{ meta: { x: 1 } }]);
  expect(ofViewer.entries).toEqual([]);
});

it("keeps a value through a change of claims, but never shows it as another user's", async () => {
  const verifier: TokenVerifier = {
    verify(text) {
      const [subject, role = ""] = text.split(" ");
      return { ok: true, token: { subject, issuedAtS: Date.now() / 1_000, claims: { role } } };
    },
  };
  const board = channel<object, { who: string }>()
    .join()
    .presence(point, ({ who }) => ({ who }));
  const users = socket({
    auth: { verifier },
    connect: ({ token }) => ({ who: `${token.subject} ${token.claims.role}` }),
  });
  const app = users.channel("board", board);
  const { port } = await listen({ sockets: { "/socket": app } });

  let token = "ada guest";
  const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { token: () => token });
  const watcher = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { token: () => "eve" });
  onTestFinished(() => client.disconnect());
  onTestFinished(() => watcher.disconnect());
  const [handle, watched] = [client.channel("board"), watcher.channel("board")];
  const others = otherPresences(watched);
  const seen = new Set<string>();
  others.onChange(() => {
    for (const { meta } of others.entries) seen.add(`${meta.who} ${meta.x}`);
  });
  await Promise.all([handle.join(), watched.join()]);

  setPresence(handle, { x: 1 });
  await until(() => seen.has("ada guest 1"), "the first value");
  token = "ada admin";
  await client.renewToken();
  await until(() => seen.has("ada admin 1"), "the value under the new claims");

  token = "bob guest";
  await client.renewToken();
  await until(() => handle.status === "joined", "Bob has joined");
  await lasting(150);

  // A value that is set during a sign-in is that of the next user.
  token = "cy guest";
  void client.renewToken();
  setPresence(handle, { x: 2 });
  await until(() => seen.has("cy guest 2"), "the value of the next user");
  expect([...seen]).toEqual(["ada guest 1", "ada admin 1", "cy guest 2"]);
});
