/** The rules of `RoomStore` that concern the connection to a server. Each node reaches the server through a relay of its own. */

import type { RoomStore, Store } from "simurgh";
import { natsStore } from "simurgh/nats";
import { postgresStore } from "simurgh/postgres";
import { redisStore } from "simurgh/redis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startNats, startRedis } from "../../support/brokers/brokers.js";
import { freePort } from "../../support/http.js";
import { startPostgres } from "../../support/postgres/postgres.js";
import { Relay } from "../../support/relay.js";
import { requireServer, type ServerName } from "../../support/servers.js";
import { newPrefix, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const password = "correct-horse-battery";

interface StoreKind {
  readonly name: string;
  readonly program: ServerName;
  start(): Promise<{ readonly port: number; end(): Promise<void> }>;
  open(address: string, prefix: string): Store;
}

const kinds: readonly StoreKind[] = [
  {
    name: "PostgreSQL",
    program: "pg_ctlcluster",
    async start() {
      const port = await freePort();
      const { end } = await startPostgres(["listen_addresses=127.0.0.1", `port=${port}`]);
      return { port, end };
    },
    open: (address, prefix) =>
      postgresStore({
        url: `postgresql://postgres:${password}@${address}/postgres`,
        prefix,
        createTables: true,
      }),
  },
  {
    name: "Redis",
    program: "redis-server",
    start: () => startRedis(requireServer("redis-server"), ["--requirepass", password]),
    open: (address, prefix) => redisStore({ url: `redis://:${password}@${address}`, prefix }),
  },
  {
    name: "NATS",
    program: "nats-server",
    start: () =>
      startNats(
        requireServer("nats-server"),
        `jetstream { store_dir: data }\nauthorization { user: simurgh, password: "${password}" }`,
      ),
    open: (address, prefix) =>
      natsStore({ servers: address, prefix, client: { user: "simurgh", pass: password } }),
  },
];

for (const kind of kinds) {
  describe.skipIf(requireServer(kind.program).missing)(`the room store in ${kind.name}`, () => {
    let server: Awaited<ReturnType<StoreKind["start"]>>;

    beforeAll(async () => {
      server = await kind.start();
    });
    afterAll(() => server.end());

    async function startNode(prefix = newPrefix()): Promise<{ relay: Relay; rooms: RoomStore }> {
      const relay = await Relay.start(`127.0.0.1:${server.port}`);
      return { relay, rooms: await openRooms(kind.open(relay.address, prefix)) };
    }

    it("has an identity without the password, and the same one at another address", async () => {
      const prefix = newPrefix();
      const first = await startNode(prefix);
      const second = await startNode(prefix);

      expect(first.rooms.identity).not.toContain(password);
      expect(second.rooms.identity).toBe(first.rooms.identity);
    });

    it("connects again by itself after an outage, in the same epoch", async () => {
      const { relay, rooms } = await startNode();
      const write = writeAfter();
      await rooms.write(write);
      const before = await rooms.read(write.room);

      relay.silence();
      const unanswered = rooms.read(write.room);
      await until(() => relay.droppedBytes > 0, "the request is under way");
      relay.heal();
      await expect(unanswered).rejects.toThrow();

      expect(await until(() => rooms.read(write.room), "the store answers")).toEqual(before);
      expect(await rooms.write(writeAfter(write))).toBe(true);
    });

    it("closes while a request waits for a silent server", async () => {
      const { relay, rooms } = await startNode();
      await rooms.read("room:1");
      const order: string[] = [];

      relay.silence();
      const unanswered = rooms.read("room:1").catch(() => {});
      await until(() => relay.droppedBytes > 0, "the request is under way");

      // A close that waits for the server, or for a timeout, needs the event loop.
      setImmediate(() => order.push("next turn"));
      await rooms.close();
      order.push("closed");

      expect(order).toEqual(["closed"]);
      await until(() => relay.connections === 0, "the connections are closed");
      await unanswered;
    });

    it("holds no lock while a node is cut off, whichever answer it has got last", async () => {
      const prefix = newPrefix();
      const other = await startNode(prefix);
      let isComplete = false;

      for (let answers = 0; !isComplete; answers++) {
        expect(answers, "answers that a read and a write need").toBeLessThan(20);
        const { relay, rooms } = await startNode(prefix);
        const room = `room:${answers}`;
        const first = writeAfter(undefined, { room });
        await rooms.write(first);

        relay.silenceAfterAnswers(answers);
        const work = rooms.read(room).then(() => rooms.write(writeAfter(first, { dueAtMs: 1 })));
        const outcome = work.then(
          () => {
            isComplete = true;
          },
          // Closing the store ends the request.
          () => {},
        );
        await until(() => isComplete || relay.droppedBytes > 0, "the node is cut off, or done");

        // The write of the node that is cut off may count or not, and so may replace the tag once.
        const takeOver = async () => {
          const [expectedTag] = await other.rooms.tags([room]);
          return other.rooms.write(
            writeAfter(first, { expectedTag, version: expectedTag === first.tag ? 2 : 3 }),
          );
        };
        expect((await takeOver()) || (await takeOver())).toBe(true);

        await rooms.close();
        await outcome;
      }
    });

    it("does not fetch the rooms that are not due", async () => {
      const prefix = newPrefix();
      const writer = await startNode(prefix);
      const nowMs = Date.now();
      await writer.rooms.write(writeAfter(undefined, { room: "room:due", dueAtMs: nowMs }));

      const later = Array.from({ length: 1_000 }, (_, index) =>
        writeAfter(undefined, { room: `room:${index}`, dueAtMs: nowMs + 3_600_000 }),
      );
      await Promise.all(later.map((write) => writer.rooms.write(write)));

      const { relay, rooms } = await startNode(prefix);
      const bytesBefore = relay.answeredBytes;
      expect(await rooms.due(0, nowMs, 10)).toEqual([{ room: "room:due", dueAtMs: nowMs }]);
      // The names of the rooms alone would be more.
      expect(relay.answeredBytes - bytesBefore).toBeLessThan(5 * later.length);
    });
  });
}
