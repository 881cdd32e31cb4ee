/** What a release has stored opens in every later release. `test/fixtures/releases/write-store.ts` has written the data. */

import { describe, expect, it, onTestFinished } from "vitest";
import { withoutTopic } from "../../../src/history/position.js";
import { psql } from "../../support/postgres/postgres.js";
import { readStored, releasesWithStores } from "../../support/releases/releases.js";
import {
  busyTopic,
  centuryMs,
  joinAsAnn,
  storedApp,
  thisRelease,
  writtenAtMs,
} from "../../support/releases/stored-app.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";
import { openRooms } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const quoted = { text: 'it\'s \\ "quoted"\n😀' };
const told = { text: "to the others" };

/** Starts a node of today on what a release has stored. */
async function startOn(version: string, { name, file, start, open }: LastingStore) {
  const server = await start();
  onTestFinished(() => server.end());

  await server.restore(readStored(version, file));
  if (name === "postgres") await psql(server.address, thisRelease.installSql());

  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (message: string) => void errors.push(message) };
  const store = open(thisRelease, server.address);
  const endpoint = storedApp(thisRelease, { store, logger });
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  return { endpoint, port, store, errors };
}

type Node = Awaited<ReturnType<typeof startOn>>;

/** Nothing has opened these rooms, so the store must list them as due. Only the timer in a century is left afterwards. */
async function expectDueWork({ endpoint, store }: Node): Promise<void> {
  await until(() => Number(endpoint.stats().rooms?.commits_total) >= 2, "the node has found the due work");

  const rooms = await openRooms(store);
  const left = [{ room: "notes:quiet", dueAtMs: writtenAtMs + centuryMs }];

  await until(async () => {
    expect(await endpoint.room(busyTopic).state()).toHaveProperty("texts.length", 4);
    const due = await rooms.due(0, writtenAtMs + 2 * centuryMs, 100);
    expect(due.filter(({ room }) => room.startsWith("notes:"))).toEqual(left);
    return true;
  }, "the timer and the task have run, and the ended room is removed");
}

async function expectReplies({ endpoint, port }: Node): Promise<void> {
  const room = endpoint.room(busyTopic);
  const again = { text: "again" };

  expect(await room.call("write", again, { id: "first" })).toEqual({ status: "ok", response: { count: 1 } });
  expect(await room.call("refuse", {}, { id: "refused" })).toEqual({
    status: "error",
    response: { count: 1 },
  });
  expect(await room.call("write", again, { id: "invalid" })).toMatchObject({ code: "invalid_payload" });

  const ann = await joinAsAnn(port, busyTopic);
  expect(await ann.push("1", "write", again)).toEqual({ status: "ok", response: { count: 2 } });
  ann.close();
}

async function expectStates({ endpoint }: Node): Promise<void> {
  const texts = ["héllo", "from a client", "timer bell", "attempt 2 of job"];

  expect(await endpoint.room(busyTopic).state()).toEqual({ texts });
  expect(await endpoint.room("notes:quiet").state()).toEqual({ texts: ["quiet"] });
  expect(await endpoint.room("notes:ended").state()).toBeUndefined();
}

/** A client resumes from the first message, without its own `broadcastFrom`. Its repeated push counts once, and a new one follows. */
async function expectChat({ endpoint, port }: Node, positions: readonly string[]): Promise<void> {
  const ann = await joinAsAnn(port, "chat:1", positions[0]);
  await ann.push("1", "say", quoted);
  await ann.push("3", "say", { text: "new" });
  ann.close();

  expect(ann.events.filter(([event]) => event !== "position")).toEqual([
    ["history", { recovered: true, count: 1 }],
    ["said", quoted],
    ["said", { text: "new" }],
  ]);

  const { messages } = await endpoint.history("chat:1", "-10");
  expect(messages.map((message) => ({ ...message, position: withoutTopic(message.position) }))).toEqual([
    { event: "said", payload: Buffer.from([0, 255, 10]), position: positions[0] },
    { event: "said", payload: quoted, position: positions[1] },
    { event: "said", payload: told, position: positions[2] },
    { event: "said", payload: { text: "new" }, position: expect.stringMatching(/-4$/) },
  ]);
}

describe.each(releasesWithStores)("what release %s has stored", (version) => {
  for (const lasting of lastingStores) {
    const { name, program, keepsHistory } = lasting;

    it.skipIf(program !== undefined && requireServer(program).missing)(`opens in ${name}`, async () => {
      const node = await startOn(version, lasting);
      await expectDueWork(node);
      await expectReplies(node);
      await expectStates(node);

      const texts = [...(keepsHistory ? ["in the history"] : []), "waits for the history"];
      const messages = await until(async () => {
        const kept = await node.endpoint.history(busyTopic, "-10");
        return kept.messages.length >= texts.length && kept.messages;
      }, "the history has the broadcasts of the room");
      expect(messages).toMatchObject(texts.map((text) => ({ event: "noted", payload: { text } })));

      if (keepsHistory) await expectChat(node, JSON.parse(readStored(version, "positions.json"))[name]);
      expect(node.errors).toEqual([]);
    });
  }
});
