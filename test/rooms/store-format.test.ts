import { beforeEach, describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { Ids } from "../../src/rooms/room-context.js";
import { readFormat } from "../../src/rooms/storage/store-format.js";
import { CLUSTER_LEASE_KEY, FORMAT_KEY } from "../../src/rooms/storage/system-keys.js";
import { removeSystemRecords, writeSystemRecord } from "../../src/rooms/storage/system-records.js";
import { systemRandom } from "../../src/system/random.js";
import { MemoryLogger } from "../support/channels/node.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** Longer than a node waits between two looks at its cluster's lease. */
const LOOK_MS = 12_000;

const counter = channel()
  .state(() => ({ count: 0 }))
  .join();

beforeEach(() => {
  cluster().storeName = "shared";
});

/** The store refuses a cluster that doesn't accept the secret of its own. */
const secretsOf = (own: string) => [own, "production"].map((name) => `the secret of the cluster ${name}`);

function startApart(secret = "production"): Promise<RoomNode> {
  cluster().side++;
  return cluster().start(counter, { secretKeyBase: secretsOf(secret) });
}

const stored = async () => readFormat(await cluster().open());
const format = async () => (await stored())?.value.roomFormat;

/** As a node of the last release does in a store that it mistakes for an old one. */
async function setFormat1(): Promise<void> {
  const value = { roomFormat: 1, isGuess: true } as const;
  await writeSystemRecord(
    await cluster().open(),
    FORMAT_KEY,
    await stored(),
    { value },
    new Ids(systemRandom),
  );
}

const loseStore = async () => removeSystemRecords(await cluster().open(), [CLUSTER_LEASE_KEY, FORMAT_KEY]);

describe("the format setting, which the last release follows", () => {
  it.each([
    ["a new store", async () => {}],
    ["a store with format 1", setFormat1],
  ])("is 2 once a node has started on %s", async (_store, prepare) => {
    await prepare();
    await startApart();

    expect((await stored())?.value).toEqual({ roomFormat: 2 });
  });

  it("is logged when it replaces format 1", async () => {
    await setFormat1();
    const logger = new MemoryLogger();
    await cluster().start(counter, { logger });

    expect(logger.at("info")).toContainEqual(expect.stringContaining("store switched to format 2"));
  });

  it("is written once", async () => {
    await startApart();
    const first = await stored();
    await startApart();
    await pass(LOOK_MS);

    expect(await stored()).toEqual(first);
  });

  it("is written again after the store has lost everything", async () => {
    await startApart();
    await loseStore();
    await pass(LOOK_MS);

    expect(await format()).toBe(2);
  });

  it.each([
    ["fails", () => Promise.reject(new Error("the store is full")), 1],
    ["loses a race with a node of the last release", setFormat1, 0],
  ])("is written again if the first write %s", async (_how, disturb, failures) => {
    const node = await startApart();
    let writes = 0;
    node.writeFault = async ({ room }, passOn) => {
      if (room === FORMAT_KEY && ++writes === 1) await disturb();
      return passOn();
    };
    await loseStore();
    await pass(2 * LOOK_MS);

    expect([await format(), writes]).toEqual([2, 2]);
    expect(node.endpoint.stats().rooms?.store_errors_total).toBe(failures);
  });

  it("is switched by another application in the store, whose rooms need it too", async () => {
    await startApart();
    await setFormat1();

    cluster().side++;
    const sockets = { "/socket": socket().channel("other:*", counter) };
    await cluster().start(counter, { sockets, secretKeyBase: secretsOf("of another application") });

    expect(await format()).toBe(2);
  });

  it("doesn't keep a stopping node from releasing its lease if the write fails", async () => {
    const node = await startApart();
    let isWriting = false;
    node.writeFault = async ({ room }, passOn) => {
      if (room !== FORMAT_KEY) return passOn();

      isWriting = true;
      await delay(500);
      throw new Error("the store is full");
    };
    await loseStore();
    for (let ms = 0; !isWriting && ms < LOOK_MS; ms += 100) await pass(100);
    await settled(node.endpoint.stop());

    expect(isWriting).toBe(true);
    expect((await (await cluster().open()).read(CLUSTER_LEASE_KEY)).record).toContain('"isReleased":true');
  });

  it("is left alone by a secondary cluster, until that takes over", async () => {
    const primary = await startApart();
    await setFormat1();
    await startApart("laptop");
    await pass(LOOK_MS);
    expect(await format()).toBe(1);

    await settled(primary.endpoint.stop());
    await pass(LOOK_MS);
    expect(await format()).toBe(2);
  });
});
