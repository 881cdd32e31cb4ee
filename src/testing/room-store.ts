import assert from "node:assert/strict";
import type { RoomStore, RoomWrite } from "../rooms/store.js";
import { operatorChecks } from "./room-store-operators.js";
import { assertCurrent, assertInLog, type Check, commit, nextWrite, ROOM } from "./room-store-steps.js";

/** Opens one new, empty store several times, as the nodes of a cluster do. Pass `logMs` on to `store.rooms`. */
export type OpenRoomStores = (count: number, logMs: number) => Promise<readonly RoomStore[]>;

/** One requirement. Run it as a test. */
export interface RoomStoreCase {
  /** Completes the sentence "the room store …". */
  readonly name: string;
  /** Rejects if the store does not meet the requirement. */
  run(): Promise<void>;
}

const LOG_MS = 150_000;

/** Far enough in the future that no store takes it for the past. */
const SOME_TIME_MS = 4_000_000_000_000;

/** No clock that runs shows an earlier time. */
const PAST_TIME_MS = 1_600_000_000_000;

/** Even a store in memory needs more than a millisecond to tell its time this often. */
const TIME_READS_MAX = 100_000;

/** The rooms that are due, as `room@time`, with times after `SOME_TIME_MS`. */
async function dueRooms(store: RoomStore, fromMs: number, untilMs: number, limit = 100): Promise<string[]> {
  const due = await store.due(SOME_TIME_MS + fromMs, SOME_TIME_MS + untilMs, limit);
  return due.map(({ room, dueAtMs }) => `${room}@${dueAtMs - SOME_TIME_MS}`);
}

const checks: Readonly<Record<string, Check>> = {
  "has nothing for a new room": async (store) => {
    await assertCurrent(store, ROOM, undefined);
    assert.deepEqual(await store.log(ROOM, 0), []);
    assert.deepEqual(await store.due(0, SOME_TIME_MS, 10), []);
  },

  "shows each write to all nodes immediately": async (first, second) => {
    let write: RoomWrite | undefined;
    for (let round = 0; round < 10; round++) {
      const [writer, reader] = round % 2 === 0 ? [first, second] : [second, first];
      write = await commit(writer, write);
      await assertCurrent(reader, ROOM, write);
    }
  },

  "has the same identity and epoch on all nodes": async (first, second) => {
    await commit(first, undefined);
    assert.equal(first.identity, second.identity);
    assert.equal((await first.read(ROOM)).epoch, (await second.read(ROOM)).epoch);
  },

  "tells its time in milliseconds, by one clock for all nodes, if it has `now`": async (first, second) => {
    if (first.now === undefined || second.now === undefined) return;

    const startMs = await first.now();
    assert.ok(
      startMs > PAST_TIME_MS && startMs < SOME_TIME_MS,
      `${startMs} is not in milliseconds since 1970`,
    );

    let laterMs = startMs;
    for (let reads = 0; laterMs === startMs && reads < TIME_READS_MAX; reads++) laterMs = await second.now();

    assert.ok(laterMs > startMs, "the time stands still, or the second node is behind");
    assert.ok((await first.now()) >= laterMs, "the first node is behind");
  },

  "keeps its epoch while it loses nothing": async (first, second) => {
    const old = await commit(first, undefined);
    const { epoch } = await first.read(ROOM);

    await commit(second, old);
    assert.equal((await first.read(ROOM)).epoch, epoch);
  },

  "has the tags of 250 rooms, with up to 64 characters each": async (first, second) => {
    const rooms = Array.from({ length: 250 }, (_, index) => `room:${index}`);
    const tag = "0123456789-abcdefghijklmnopqrstuvwxyz".padEnd(64, "-");
    const write = await commit(first, undefined, { room: "room:249", tag });

    const tags = rooms.map((room) => (room === write.room ? tag : undefined));
    assert.deepEqual(await second.tags(rooms), tags);
    await commit(second, write);
  },

  "refuses a write that expects another record": async (first, second) => {
    const old = await commit(first, undefined);
    const current = await commit(first, old);

    assert.equal(await second.write(nextWrite(undefined)), false);
    assert.equal(await second.write(nextWrite(old)), false);
    // The right version is not enough: the room may have begun anew.
    assert.equal(await second.write(nextWrite(current, { expectedTag: "another" })), false);
    await assertCurrent(first, ROOM, current);
  },

  "refuses a write that expects a record if there is none": async (store) => {
    assert.equal(await store.write(nextWrite(nextWrite(undefined))), false);
    await assertCurrent(store, ROOM, undefined);
  },

  "lets exactly one of several writers win": async (first, second) => {
    const winners: RoomWrite[] = [];

    for (let round = 0; round < 20; round++) {
      const writes = [first, second, first, second].map((store) => ({
        store,
        write: nextWrite(winners.at(-1), { dueAtMs: SOME_TIME_MS + round }),
      }));
      const results = await Promise.all(writes.map(({ store, write }) => store.write(write)));
      const won = writes.filter((_, index) => results[index]).map(({ write }) => write);

      assert.equal(won.length, 1, `winners of version ${round + 1}`);
      winners.push(...won);
      await assertCurrent(second, ROOM, won[0]);
    }

    await assertInLog(first, 0, winners);
    assert.ok((await dueRooms(first, 0, 19)).length > 0, "the room is not due");
  },

  "decides for each room independently": async (first, second) => {
    const rooms = Array.from({ length: 40 }, (_, index) => `room:${index}`);
    const existing = await Promise.all(rooms.slice(0, 20).map((room) => commit(first, undefined, { room })));

    const creations = rooms.map((room) => nextWrite(undefined, { room }));
    const results = await Promise.all(creations.map((write) => second.write(write)));

    assert.deepEqual(
      results,
      rooms.map((_, index) => index >= 20),
    );
    const tags = [...existing, ...creations.slice(20)].map(({ tag }) => tag);
    assert.deepEqual(await first.tags(["unknown", ...rooms]), [undefined, ...tags]);
  },

  "has the entries after a version in its log": async (first, second) => {
    const writes: RoomWrite[] = [];
    for (let count = 0; count < 140; count++) writes.push(await commit(first, writes.at(-1)));
    const other = await commit(first, undefined, { room: "room:2" });

    for (const afterVersion of [0, 1, 126, 127, 128, 139])
      await assertInLog(second, afterVersion, writes.slice(afterVersion));
    assert.ok(!(await second.log(ROOM, 0)).includes(other.entry), "the log has an entry of another room");
  },

  "keeps the entry of a write when it refuses another one with that version": async (first, second) => {
    const old = await commit(first, undefined);
    const current = await commit(first, old);

    assert.equal(await second.write(nextWrite(old)), false);
    await assertInLog(second, 0, [old, current]);
  },

  "keeps rooms with any topic apart": async (first, second) => {
    const rooms = [
      "a",
      "A",
      "a.b",
      "a.*",
      "a.>",
      "a b",
      "../a",
      "a/b",
      "{a}",
      "a\n",
      "a\u0000",
      "é",
      "e\u0301",
      "💡".repeat(200),
    ];
    const writes = await Promise.all(
      rooms.map((room) => commit(first, undefined, { room, dueAtMs: SOME_TIME_MS })),
    );

    for (const write of writes) {
      await assertCurrent(second, write.room, write);
      assert.deepEqual(await second.log(write.room, 0), [write.entry]);
    }
    assert.deepEqual((await dueRooms(second, 0, 0)).sort(), rooms.map((room) => `${room}@0`).sort());
  },

  "returns large texts unchanged": async (first, second) => {
    // Databases that parse JSON reorder keys, change numbers, and refuse some escapes.
    const text = `{"b":1.0,"a":9007199254740993,"text":${JSON.stringify(`\u0000\ud800\u2028 é💡${"x".repeat(500_000)}`)}}`;
    const write = await commit(first, undefined, { record: text, entry: text });

    await assertCurrent(second, ROOM, write);
    await assertInLog(second, 0, [write]);
  },

  "removes a record only with its tag": async (first, second) => {
    const old = await commit(first, undefined);
    const current = await commit(first, old, { dueAtMs: SOME_TIME_MS });

    await second.remove(ROOM, old.tag);
    await assertCurrent(first, ROOM, current);

    await second.remove(ROOM, current.tag);
    await assertCurrent(first, ROOM, undefined);
    assert.equal(await first.write(nextWrite(current)), false);
  },

  "lets a removed room begin anew": async (first, second) => {
    const old = await commit(first, undefined);
    await first.remove(ROOM, old.tag);

    const fresh = await commit(second, undefined);
    assert.equal(await first.write(nextWrite(old)), false);
    await assertCurrent(first, ROOM, fresh);
    await assertInLog(first, 0, [fresh]);
  },

  "lists due rooms, the earliest first": async (first, second) => {
    const times = { c: 90_000_000, a: 10, d: 90_000_001, b: 2_000, never: undefined };
    for (const [room, afterMs] of Object.entries(times)) {
      await commit(first, undefined, { room, dueAtMs: afterMs && SOME_TIME_MS + afterMs });
    }

    assert.deepEqual(await dueRooms(second, 10, 90_000_000), ["a@10", "b@2000", "c@90000000"]);
    assert.deepEqual(await dueRooms(second, 11, 100_000_000, 2), ["b@2000", "c@90000000"]);
    assert.deepEqual(await dueRooms(second, 0, 9), []);
  },

  "follows the due time of each write": async (first, second) => {
    const late = await commit(first, undefined, { dueAtMs: SOME_TIME_MS + 5_000 });
    const early = await commit(first, late, { dueAtMs: SOME_TIME_MS + 1 });
    assert.deepEqual(await dueRooms(second, 0, 1), [`${ROOM}@1`]);

    await commit(first, early);
    // A store may name a room once more, before it notices that it is not due.
    await dueRooms(second, 0, 5_000);
    assert.deepEqual(await dueRooms(second, 0, 5_000), []);
  },
};

/**
 * The requirements of `RoomStore`, as cases for any test runner. Each case opens a store of its own, and closes it.
 *
 * @example
 * ```ts
 * import { test } from "node:test";
 * import { type OpenRoomStores, roomStoreCases } from "simurgh/testing";
 *
 * function testStore(open: OpenRoomStores) {
 *   for (const { name, run } of roomStoreCases(open)) test(name, run);
 * }
 * ```
 */
export function roomStoreCases(open: OpenRoomStores): RoomStoreCase[] {
  const withStores = async (work: (stores: [RoomStore, RoomStore]) => Promise<void>): Promise<void> => {
    const [first, second] = await open(2, LOG_MS);
    assert.ok(
      first !== undefined && second !== undefined,
      "open must return as many stores as it is asked for",
    );

    try {
      await work([first, second]);
    } finally {
      await Promise.all([first.close(), second.close()]);
    }
  };

  const cases = Object.entries({ ...checks, ...operatorChecks }).map(([name, check]) => ({
    name,
    run: () => withStores((stores) => check(...stores)),
  }));
  const differs = (): Promise<void> =>
    withStores(([one]) => withStores(async ([other]) => assert.notEqual(one.identity, other.identity)));

  return [...cases, { name: "has a different identity from a store with other data", run: differs }];
}
