/**
 * What rooms store since 0.4.0 opens in every later release, and so does an export. `test/fixtures/releases/write-games.ts` and the
 * commands in `freeze-stored.ts` have written the data.
 */

import type { RoomDetails, RoomPage } from "simurgh";
import { describe, expect, it, onTestFinished } from "vitest";
import { psql } from "../../support/postgres/postgres.js";
import { lastRelease, readStored, releasesWithMembers } from "../../support/releases/releases.js";
import { thisRelease, withTime } from "../../support/releases/stored-app.js";
import {
  type Game,
  gamesApp,
  joinGame,
  largeText,
  longTopic,
  newGame,
  playedAtMs,
  waitMs,
} from "../../support/releases/stored-games.js";
import { isThorough, pairsOf } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores, runOn } from "../../support/stores/lasting-stores.js";
import { firstPage, openRooms } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const gameWith = (...log: string[]): Game => ({ ...newGame(), log });

const largeGame = { log: ["small", "large"], text: `${largeText} and more`, marks: { new: 1 } };
const givenUpMail = {
  name: "mail",
  key: "invoice",
  status: "given up",
  atMs: playedAtMs,
  attempts: 1,
  lastError: "Error: the mail server is away",
};

async function startServer({ start }: LastingStore) {
  const server = await start();
  onTestFinished(() => server.end());
  return server;
}

/** What the commands of today show, before any node has run. `interrupted`: the status of a task whose node has died. */
async function expectContents(store: LastingStore, address: string, interrupted: "running" | "waiting") {
  const rooms = (...args: string[]) => runOn(store, address, ["rooms", ...args]);
  const show = async (topic: string): Promise<RoomDetails> =>
    JSON.parse(await rooms("show", topic, "--json"));

  const page: RoomPage = JSON.parse(await rooms("list", "game:*", "--json"));
  expect(page.unreadable).toEqual([]);
  expect(page.rooms.map(({ topic, hasEnded }) => (hasEnded ? `${topic} (ended)` : topic)).sort()).toEqual([
    "game:busy",
    "game:ending (ended)",
    "game:imported",
    "game:large",
    longTopic,
    "game:over",
    "game:over (ended)",
    "game:table",
  ]);

  expect((await show("game:large")).state).toEqual(largeGame);
  expect((await show("game:table")).members).toMatchObject([
    { user: "ann", assigns: { name: "ann" }, leavesAtMs: null },
    { user: "bob", assigns: { name: "bob" }, leavesAtMs: playedAtMs + waitMs },
  ]);
  expect((await show("game:imported")).members).toMatchObject([{ user: "eve", leavesAtMs: null }]);
  expect((await show("game:busy")).jobs).toMatchObject([
    { name: "ring", key: "bell", status: "waiting", atMs: playedAtMs + waitMs },
    { name: "work", key: "job", status: interrupted, attempts: 1 },
    givenUpMail,
  ]);
  expect(await show("game:over")).toMatchObject({
    state: gameWith("the next game"),
    jobs: [{ name: "save", status: interrupted, attempts: 1 }, givenUpMail],
  });
  expect(await show("game:ending")).toMatchObject({
    state: gameWith("the last move"),
    jobs: [{ name: "save", status: "waiting", attempts: 0 }],
  });
}

/** Starts a node of today. By the clock of its store, the timer is due and the leases have run out, but nothing has expired. */
async function startNode({ open, engine }: LastingStore, address: string) {
  const offsetMs = playedAtMs + 2 * waitMs - performance.now();
  const store = withTime(open(thisRelease, address), async () => Math.floor(offsetMs + performance.now()));

  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (message: string) => void errors.push(message) };
  const performed: string[] = [];
  const endpoint = gamesApp(
    thisRelease,
    { store, logger, ...(engine && { pubsub: engine(thisRelease, address) }) },
    {
      afterMs: 0,
      async perform(name, { topic, state }) {
        performed.push(
          topic === "game:busy" ? `${name} in ${topic}` : `${name} in ${topic} after ${state.log}`,
        );
      },
    },
  );
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  /** Does not open the room, so the node must find its work by itself. */
  async function untilLog(topic: string, entries: readonly string[]): Promise<void> {
    await until(async () => {
      const { log } = Object((await endpoint.storedRooms.show(topic))?.state);
      expect(log.toSorted()).toEqual(entries.toSorted());
      return true;
    }, `${topic} has the log ${entries}`);
  }

  return { endpoint, port, store, errors, performed, untilLog };
}

type Node = Awaited<ReturnType<typeof startNode>>;

async function expectTasks({ endpoint, performed, untilLog }: Node): Promise<void> {
  await untilLog("game:busy", ["timer bell", "attempt 2 of job"]);
  await until(() => performed.length >= 3, "the last tasks have run");
  expect(performed.splice(0).sort()).toEqual([
    "save in game:ending after the last move",
    "save in game:over after enter cat",
    "work in game:busy",
  ]);

  expect(await endpoint.storedRooms.retry("game:*")).toEqual({ retried: 2 });
  await until(() => performed.length >= 2, "the tasks that were given up have run");
  expect(performed.toSorted()).toEqual(["mail in game:busy", "mail in game:over after enter cat"]);
}

/** Nobody has returned, so all members leave. A user who comes later has the id that was stored. */
async function expectMembers({ endpoint, port, untilLog }: Node, version: string): Promise<void> {
  await untilLog("game:imported", ["leave eve"]);
  await untilLog("game:table", ["enter ann", "enter bob", "leave ann", "leave bob"]);

  const ann = await joinGame(port, "game:table", "ann");
  const [member] = (await endpoint.storedRooms.show("game:table"))?.members ?? [];
  ann.close();
  expect(readStored(version, "export.jsonl")).toContain(`{"id":"${member?.id}","user":"ann"`);
}

async function expectStates({ endpoint }: Node): Promise<void> {
  const large = endpoint.room("game:large");
  await large.call("write", { text: "!" });

  const stored = await endpoint.storedRooms.show("game:large");
  expect(stored?.state).toEqual({ ...largeGame, text: `${largeGame.text}!` });
  expect(await endpoint.room(longTopic).state()).toEqual(gameWith("set"));
}

/** Clients return that were offline when their rooms ended. */
async function expectEndedRooms({ port }: Node, epochs: Record<string, string>): Promise<void> {
  const refusal = { status: "error", response: { reason: "room ended" } };

  const cat = await joinGame(port, "game:over", "cat", epochs["game:over"]);
  cat.close();
  expect(cat).toMatchObject({ reply: refusal, state: { log: ["enter cat"], players: ["cat"] } });

  const dan = await joinGame(port, "game:erased", "dan", epochs["game:erased"]);
  dan.close();
  expect(dan.reply).toMatchObject(refusal);
  expect(dan.state).toBeUndefined();
}

async function expectHistory({ endpoint }: Node): Promise<void> {
  const payloadsOf = async (topic: string) =>
    (await endpoint.history(topic, "-10")).messages.map(({ payload }) => payload);

  expect(await payloadsOf("game:large")).toEqual([{ text: "small" }, { text: "large" }]);
  expect(await payloadsOf("game:erased")).toEqual([]);
}

// `stored-data.test.ts` opens the dump of each release in each store.
const earlierReleases = releasesWithMembers.filter((version) => version !== lastRelease);
const pairs = [...pairsOf(earlierReleases, lastingStores), ...pairsOf([lastRelease], lastingStores)];

for (const [version, lasting] of pairs) {
  describe(`the games of release ${version}`, () => {
    const { name, file, program, keepsHistory } = lasting;
    const isMissing = program !== undefined && requireServer(program).missing;

    it.skipIf(isMissing)(`go on in ${name}`, async () => {
      const { address, restore } = await startServer(lasting);
      await restore(readStored(version, file));
      if (name === "postgres") await psql(address, thisRelease.installSql());
      await expectContents(lasting, address, "running");

      const node = await startNode(lasting, address);
      await expectTasks(node);
      await expectMembers(node, version);
      await expectStates(node);
      await expectEndedRooms(node, JSON.parse(readStored(version, "epochs.json"))[name]);
      if (keepsHistory) await expectHistory(node);

      const notes = await firstPage(await openRooms(node.store), 1_000, "phx_note:");
      expect(notes.names).toEqual([]);
      expect(node.errors).toEqual([]);
    });

    // The earlier releases' exports are imported into each store.
    if (!isThorough && version === lastRelease && name !== "postgres") return;

    it.skipIf(isMissing)(`go on after an import into ${name}`, async () => {
      const { address } = await startServer(lasting);
      if (name === "postgres") await psql(address, thisRelease.installSql());

      const result = await runOn(
        lasting,
        address,
        ["rooms", "import", "-"],
        readStored(version, "export.jsonl"),
      );
      expect(result).toBe("imported: 8, skipped: 0, failed: 0\n");
      await expectContents(lasting, address, "waiting");

      const node = await startNode(lasting, address);
      await expectTasks(node);
      await expectMembers(node, version);
      await expectStates(node);
      expect(node.errors).toEqual([]);
    });
  });
}
