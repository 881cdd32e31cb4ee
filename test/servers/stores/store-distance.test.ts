/** A store that is far away: the round trips in a row must not grow with the data. */

import type { RoomStore, RoomWrite } from "simurgh";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { startNats } from "../../support/brokers/brokers.js";
import { askJetStream, startJetStreamCluster } from "../../support/brokers/jetstream.js";
import { Relay } from "../../support/relay.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { startNotesNode, startUser } from "../../support/stores/notes-app.js";
import { newPrefix, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { inNats, type RunningServer, storesWithServers } from "../../support/stores/store-servers.js";
import { until } from "../../support/wait.js";

const ROUND_TRIP_MS = 90;
const ROUND_TRIPS_MAX = 12;

/** Opens a new store twice: directly, and through a slow relay. */
async function openNearAndFar(storeAt: typeof inNats.storeAt, { port }: RunningServer) {
  const prefix = newPrefix();
  const relay = await Relay.start(`127.0.0.1:${port}`);
  const near = await openRooms(storeAt(relay.target, prefix));
  const far = await openRooms(storeAt(relay.address, prefix));
  relay.delayMs = ROUND_TRIP_MS;

  async function inFewTrips<Result>(work: () => Promise<Result>, max = ROUND_TRIPS_MAX): Promise<Result> {
    const before = relay.roundTrips;
    const result = await work();

    expect(relay.roundTrips - before).toBeLessThanOrEqual(max);
    return result;
  }
  return { prefix, relay, near, far, inFewTrips };
}

/** Writes `room:0`, and other rooms between its commits. Resolves with the writes of `room:0`. */
async function fillLog(store: RoomStore, commits: number, otherRooms: number): Promise<RoomWrite[]> {
  const ofFirstRoom: RoomWrite[] = [];
  let writes = firstWrites(1 + otherRooms);

  for (let commit = 0; commit < commits; commit++) {
    await Promise.all(writes.map((write) => store.write(write)));
    ofFirstRoom.push(...writes.slice(0, 1));
    writes = writes.map((write) => writeAfter(write));
  }
  return ofFirstRoom;
}

function firstWrites(length: number, dueAtMs?: number): RoomWrite[] {
  return Array.from({ length }, (_, index) => writeAfter(undefined, { room: `room:${index}`, dueAtMs }));
}

function expectEntries(log: readonly string[], writes: readonly RoomWrite[]): void {
  expect(log.toSorted()).toEqual(writes.map(({ entry }) => entry).sort());
}

describe.each(storesWithServers)("a distant store in $name", ({ start, storeAt }) => {
  let server: RunningServer;

  beforeAll(async () => {
    server = await start();
  });
  afterAll(() => server.end());

  it.each([[60, 50], ...releaseVariants([5_000, 1])] as const)(
    "reads a log of %i entries, with %i of other rooms after each",
    async (commits, otherRooms) => {
      const { near, far, relay, inFewTrips } = await openNearAndFar(storeAt, server);
      const writes = await fillLog(near, commits, otherRooms);

      expectEntries(await inFewTrips(() => far.log("room:0", 0)), writes);

      for (const missed of [1, 30]) {
        const bytesBefore = relay.answeredBytes;
        expectEntries(await inFewTrips(() => far.log("room:0", commits - missed)), writes.slice(-missed));
        expect(relay.answeredBytes - bytesBefore).toBeLessThan(100_000);
      }
    },
  );

  it("finds, reads and removes many rooms at once", async () => {
    const { near, far, inFewTrips } = await openNearAndFar(storeAt, server);
    const writes = firstWrites(100, 1);
    const forAll = <Result>(request: (write: RoomWrite) => Promise<Result>) =>
      inFewTrips(() => Promise.all(writes.map(request)));

    await forAll((write) => far.write(write));
    expect(await inFewTrips(() => far.due(0, 1, 1_000))).toHaveLength(writes.length);
    expect(await forAll(({ room }) => far.read(room))).toMatchObject(
      writes.map(({ record }) => ({ record })),
    );
    expect(await forAll(({ room }) => far.log(room, 0))).toEqual(writes.map(({ entry }) => [entry]));
    expect(await forAll(({ room }) => far.tags([room]))).toEqual(writes.map(({ tag }) => [tag]));

    await forAll(({ room, tag }) => far.remove(room, tag));
    expect(await near.tags(writes.map(({ room }) => room))).toEqual(writes.map(() => undefined));
  });

  it("lets a node take over a room with 60 recent actions", async () => {
    const prefix = newPrefix();
    const relay = await Relay.start(`127.0.0.1:${server.port}`);
    relay.delayMs = ROUND_TRIP_MS;

    const near = await startNotesNode(storeAt(relay.target, prefix));
    const first = await startUser(near.port);
    for (let action = 0; action < 60; action++) await first.write(String(action));
    await near.endpoint.stop();

    const far = await startNotesNode(storeAt(relay.address, prefix));
    const second = await startUser(far.port);
    await second.write("taken over");

    await until(() => second.texts()?.length === 61, "the room has all actions");
    expect(far.countLines("store failed")).toBe(0);
  });
});

describe.skipIf(inNats.missing)("a log in a distant NATS", () => {
  const natsServer = requireServer("nats-server");

  async function start(config = "") {
    const server = await startNats(natsServer, `jetstream { store_dir: data }\n${config}`);
    onTestFinished(() => server.end());
    return { server, ...(await openNearAndFar(inNats.storeAt, server)) };
  }

  it("is read although the account allows no further consumer", async () => {
    const { server, prefix, near, far, inFewTrips } = await start(
      "accounts { app { jetstream { max_consumers: 1 }, users: [{ user: app }] } }\nno_auth_user: app",
    );
    await askJetStream(server, `CONSUMER.DURABLE.CREATE.${prefix}_log.other`, {
      stream_name: `${prefix}_log`,
      config: { durable_name: "other", ack_policy: "explicit" },
    });
    const writes = await fillLog(near, 1_000, 1);

    expectEntries(await inFewTrips(() => far.log("room:0", 0), 2 * ROUND_TRIPS_MAX), writes);
  });

  it("is read with a round trip of more than half a second", async () => {
    const { near, far, relay, inFewTrips } = await start();
    const writes = await fillLog(near, 1_000, 0);
    relay.delayMs = 520;

    expectEntries(await inFewTrips(() => far.log("room:0", 0), 7), writes);
  });

  // Each commit of the setup takes two round trips in a row, which adds up to a minute for 10,000 on a busy machine.
  it.each([2_000, ...releaseVariants(10_000)])(
    "is read within the time of one request if it has %i entries, and another room between them",
    async (commits) => {
      const { near } = await start();
      const writes = await fillLog(near, commits, 1);

      expectEntries(await near.log("room:0", 0), writes);
    },
  );

  it("is read from a cluster", async () => {
    const servers = await startJetStreamCluster(natsServer);
    for (const server of servers) onTestFinished(() => server.end());
    const { near, far, inFewTrips } = await openNearAndFar(inNats.storeAt, servers[0] ?? expect.fail());
    const writes = await fillLog(near, 200, 3);

    expectEntries(await inFewTrips(() => far.log("room:0", 0)), writes);
  });

  it("is complete after each version, although a failed write has left a late entry of an early version", async () => {
    const { near, far, relay } = await start();
    relay.delayMs = 0;
    const writes = [writeAfter()];
    await far.write(writes[0] ?? expect.fail());

    for (let version = 2; version <= 40; version++) {
      if (version === 37) expect(await far.write(writeAfter(writes[0]))).toBe(false);
      const write = writeAfter(writes.at(-1));
      await near.write(write);
      writes.push(write);
    }

    for (let afterVersion = 2; afterVersion <= 41; afterVersion++)
      expectEntries(await far.log("room:1", afterVersion), writes.slice(afterVersion));
  });
});
