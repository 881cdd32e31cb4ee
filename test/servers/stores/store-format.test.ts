import { describe, it, type TestContext } from "vitest";
import { z } from "zod";
import { LOG_MS } from "../../../src/rooms/record.js";
import { silentLogger } from "../../../src/system/logger.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { freePort } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { psql } from "../../support/postgres/postgres.js";
import { lastRelease, loadRelease, type Release, readStored } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

const topic = "board:1";

/** About 1 KB each. */
const cardsOf = (count: number) => Array.from({ length: count }, (_, index) => "".padEnd(1_000, `${index} `));

function boardApp({ channel, socket }: Release) {
  const board = channel()
    .state(() => ({ cards: [] as string[], notes: [] as string[] }))
    .join(() => {})
    .action("fill", z.object({ count: z.number() }), (room, { count }) => {
      room.state.cards = cardsOf(count);
    })
    .action(
      "note",
      z.strictObject({ text: z.string() }),
      (room, { text }) => void room.state.notes.push(text),
    );

  return { "/socket": socket({}).channel("board:*", board) };
}

/** A store, and what a test does with it. All of it ends with the test. */
async function startStore(
  { name, start, open }: LastingStore,
  { onTestFinished }: TestContext,
  dump?: string,
) {
  const server = await start();
  onTestFinished(() => server.end());
  if (dump !== undefined) await server.restore(dump);
  const meshPorts = [await freePort(), await freePort()] as const;

  async function startNode(version: string, place: 0 | 1) {
    const isThisOne = version === "this one";
    const release = isThisOne ? thisRelease : await loadRelease(version);
    const sql = isThisOne ? thisRelease.installSql() : readStored(version, "postgres-install.sql");
    if (name === "postgres") await psql(server.address, sql);

    const endpoint = release.createEndpoint({
      name: `n${place}`,
      sockets: boardApp(release),
      pubsub: release.mesh({
        secret: "a secret of enough bytes for all of them",
        listen: { port: meshPorts[place] },
        peers: meshPorts.map((port) => `127.0.0.1:${port}`),
      }),
      store: open(release, server.address),
      // The servers of the tests do not write to the disk.
      rooms: { acceptDataLoss: true },
      logger: silentLogger,
    });
    await endpoint.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => endpoint.stop());

    return { endpoint, room: endpoint.room(topic) };
  }

  async function formatOfRecord(): Promise<unknown> {
    const rooms = await open(thisRelease, server.address).rooms({ ...systemParts, logMs: LOG_MS });
    const { record = "{}" } = await rooms.read(topic).finally(() => rooms.close());
    return JSON.parse(record).format;
  }

  return { startNode, formatOfRecord };
}

type Room = ReturnType<ReturnType<Release["createEndpoint"]>["room"]>;

/** Adds notes, one after the other, while `work` runs. Rejects unless each gets `ok`. */
async function whileNoting<Result>(
  room: Room,
  notes: string[],
  work: () => Promise<Result>,
): Promise<Result> {
  let isWorking = true;

  async function keepNoting(): Promise<void> {
    while (isWorking) {
      await note(room, notes);
      await lasting(100);
    }
  }
  const done = work().finally(() => {
    isWorking = false;
  });

  const [result] = await Promise.all([done, keepNoting()]);
  return result;
}

async function note(room: Room, notes: string[], length = 0): Promise<void> {
  const text = String(notes.length).padEnd(length, ".");
  const reply = await room.call("note", { text });
  if (reply.status !== "ok") throw new Error(`note ${notes.length} got ${JSON.stringify(reply)}`);

  notes.push(text);
}

describe.concurrent("the format of large rooms", { timeout: 120_000 }, () => {
  const isMissing = ({ program }: LastingStore) => program !== undefined && requireServer(program).missing;

  for (const kind of lastingStores) {
    it.skipIf(isMissing(kind))(
      `becomes 2 in a store of 0.3.0, which survives a deploy and a rollback, in ${kind.name}`,
      async (context) => {
        const { expect } = context;
        const { startNode, formatOfRecord } = await startStore(
          kind,
          context,
          readStored("0.3.0", `rooms/${kind.file}`),
        );
        const board = { cards: cardsOf(100), notes: [] as string[] };

        const older = await startNode(lastRelease, 0);
        await note(older.room, board.notes);
        expect(await formatOfRecord()).toBe(1);

        const newer = await whileNoting(older.room, board.notes, async () => {
          const node = await startNode("this one", 1);
          await until(
            () => [older, node].every(({ endpoint }) => endpoint.nodes().length === 1),
            "they are linked",
          );
          return node;
        });

        // The node of the last release may own the room. It follows the setting within seconds.
        await until(async () => {
          await note(newer.room, board.notes);
          return (await formatOfRecord()) === 2;
        }, "the room is stored as changes");
        expect(await newer.room.state()).toEqual(board);
        expect(await older.room.state()).toEqual(board);

        await whileNoting(newer.room, board.notes, () => older.endpoint.stop());
        await until(() => newer.endpoint.nodes().length === 0, "the old node has left");
        board.cards = cardsOf(300);
        expect(await newer.room.call("fill", { count: 300 })).toMatchObject({ status: "ok" });
        await note(newer.room, board.notes);
        await newer.endpoint.stop();

        // With the setting of format 1, this room could not grow.
        const returned = await startNode(lastRelease, 0);
        await note(returned.room, board.notes);
        expect(JSON.stringify(await returned.room.state())).toBe(JSON.stringify(board));
      },
    );
  }

  for (const kind of lastingStores) {
    it.skipIf(isMissing(kind))(
      `is 2 in a new store, which holds a room of 1 MB, in ${kind.name}`,
      async (context) => {
        const { expect } = context;
        const { startNode, formatOfRecord } = await startStore(kind, context);
        const board = { cards: cardsOf(800), notes: [] as string[] };

        const first = await startNode("this one", 0);
        expect(await first.room.call("fill", { count: 800 })).toMatchObject({ status: "ok" });
        // Enough for several snapshots.
        for (let count = 0; count < 60; count++) await note(first.room, board.notes, 3_200);
        await first.endpoint.stop();

        expect(await formatOfRecord()).toBe(2);

        const second = await startNode("this one", 0);
        expect(JSON.stringify(board).length).toBeGreaterThan(990_000);
        expect(JSON.stringify(await second.room.state()) === JSON.stringify(board)).toBe(true);
      },
    );
  }

  for (const kind of lastingStores.filter(({ name }) => name === "nats")) {
    it.skipIf(isMissing(kind))(
      "lets NATS store the refusal of an invalid payload of 600 KB",
      async (context) => {
        const { expect } = context;
        const { endpoint, room } = await (await startStore(kind, context)).startNode("this one", 0);
        await note(room, []);

        // The issue of a strict schema repeats the unknown key.
        const beganAtMs = performance.now();
        const reply = await room.call("note", { text: "", ["k".repeat(600_000)]: 1 });

        expect(reply).toMatchObject({ status: "error", response: { reason: "invalid payload" } });
        expect(performance.now() - beganAtMs).toBeLessThan(3_000);
        expect(JSON.stringify(endpoint.stats())).toMatch(/store_errors_total":0/);
        await note(room, []);
      },
    );
  }
});
