/** `.save(…)` tells a crash of each real store from a restore. */

import { channel, createEndpoint, type Store, socket } from "simurgh";
import { natsStore } from "simurgh/nats";
import { installSql, postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type Broker, durableRedis, startRedis } from "../../support/brokers/brokers.js";
import { startJetStream } from "../../support/brokers/jetstream.js";
import { MemoryLogger } from "../../support/channels/node.js";
import { psql, startPostgres, urlOf } from "../../support/postgres/postgres.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { requireServer, type ServerName } from "../../support/servers.js";
import { lastingStores, runOn } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

function createTable() {
  return { cards: [] as string[], revision: 0, isDown: false, failures: 0 };
}

async function startNode(store: Store, table: ReturnType<typeof createTable>) {
  const board = channel()
    .state(async () => ({ cards: [...table.cards] }))
    .save(async ({ state, revision }) => {
      if (table.isDown) throw new Error(`failure ${++table.failures}`);
      if (revision > table.revision) Object.assign(table, { cards: state.cards, revision });
    })
    .join()
    .action("add", z.object({ card: z.string() }), (room, { card }) => void room.state.cards.push(card));

  const endpoint = createEndpoint({
    sockets: { "/socket": socket().channel("board:*", board) },
    // The servers of the tests don't wait for the disk.
    rooms: { acceptDataLoss: true },
    logger: new MemoryLogger(),
    store,
  });
  onTestFinished(() => endpoint.stop());
  await endpoint.listen({ host: "127.0.0.1", port: 0 });

  const add = (card: string) => endpoint.room("board:1").call("add", { card });
  const isSaved = (...cards: string[]) =>
    until(() => table.cards.join() === cards.join(), `the table has ${cards}`, 15_000);
  return { endpoint, add, isSaved };
}

function crashing(broker: Broker, store: Store) {
  onTestFinished(() => broker.end());
  return { store, crash: () => broker.kill().then(() => broker.restart()) };
}

const servers: [ServerName, () => Promise<{ store: Store; crash(): Promise<void> }>][] = [
  [
    "pg_ctlcluster",
    async () => {
      const server = await startPostgres(["synchronous_commit=on"]);
      onTestFinished(() => server.end());
      const store = postgresStore({ url: urlOf(server.folder, "postgres"), createTables: true });
      return { store, crash: () => server.stop("immediate").then(() => server.start()) };
    },
  ],
  [
    "redis-server",
    async () => {
      const broker = await startRedis(requireServer("redis-server"), durableRedis);
      return crashing(broker, redisStore({ url: `redis://127.0.0.1:${broker.port}` }));
    },
  ],
  [
    "nats-server",
    async () => {
      const broker = await startJetStream(requireServer("nats-server"));
      return crashing(broker, natsStore({ servers: `127.0.0.1:${broker.port}` }));
    },
  ],
];

for (const [program, start] of servers) {
  it.skipIf(requireServer(program).missing)(
    `an unsaved room goes on after a crash of ${program}`,
    async () => {
      const { store, crash } = await start();
      const table = { ...createTable(), isDown: true };
      const { add, isSaved } = await startNode(store, table);
      await add("before");
      await until(() => table.failures > 0, "a save has failed");

      await crash();
      table.isDown = false;
      await add("after");
      await isSaved("before", "after");
    },
  );
}

for (const lasting of lastingStores) {
  const isMissing = lasting.program !== undefined && requireServer(lasting.program).missing;

  describe.skipIf(isMissing)(`a room that is restored in ${lasting.name}`, () => {
    it.each([
      ["reload", ["old", "new", "next"]],
      ["overwrite", ["old", "next"]],
    ])("is held until the command chooses %s", async (choice, cards) => {
      const [source, target] = [await lasting.start(), await lasting.start()];
      onTestFinished(() => Promise.all([source.end(), target.end()]).then(() => {}));
      if (lasting.name === "postgres") await psql(source.address, installSql());
      const table = createTable();

      const first = await startNode(lasting.open(thisRelease, source.address), table);
      await first.add("old");
      await first.isSaved("old");
      await first.endpoint.stop();
      await target.restore(await source.dump());

      const second = await startNode(lasting.open(thisRelease, source.address), table);
      await second.add("new");
      await second.isSaved("old", "new");
      await second.endpoint.stop();

      await runOn(lasting, target.address, ["restored"]);
      const { add, isSaved, endpoint } = await startNode(lasting.open(thisRelease, target.address), table);
      await expect(add("refused")).rejects.toThrow("room restored");
      expect(table.cards).toEqual(["old", "new"]);
      expect(await runOn(lasting, target.address, ["rooms", "list"])).toContain("board:1 (on hold)");

      expect(await runOn(lasting, target.address, ["rooms", "resolve", "board:*", choice])).toContain(
        "resolved: 1",
      );
      await endpoint.room("board:1").state();
      await add("next");
      await isSaved(...cards);
      await endpoint.stop();
    });
  });
}
