import assert from "node:assert/strict";
import type { RoomStore, RoomWrite } from "../rooms/store.js";
import { assertCurrent, assertInLog, type Check, commit, nextWrite, ROOM } from "./room-store-steps.js";

/** Pages may be empty, as in a database with much other data. A list with more pages counts as endless. */
const PAGES_MAX = 20_000;

/** The names of all pages, sorted. The stores take turns. `afterPage` runs after each page with names. */
async function listAll(
  stores: readonly RoomStore[],
  prefix: string,
  limit: number,
  afterPage?: (names: readonly string[]) => Promise<void>,
): Promise<string[]> {
  const names = new Set<string>();
  let cursor: string | undefined;

  for (let count = 0; count < PAGES_MAX; count++) {
    const page = await stores[count % stores.length]?.list?.({ prefix, cursor, limit });
    assert.ok(page !== undefined && page.names.length <= limit, "a page has more names than its limit");
    assert.equal(page.unnamed ?? 0, 0, "rooms without a name");

    for (const name of page.names) names.add(name);
    cursor = page.cursor;
    if (cursor === undefined) return [...names].sort();
    if (page.names.length > 0) await afterPage?.(page.names);
  }
  assert.fail("the list does not end");
}

function createAll(store: RoomStore, rooms: readonly string[]): Promise<RoomWrite[]> {
  return Promise.all(rooms.map((room) => commit(store, undefined, { room })));
}

async function commitVersions(store: RoomStore, count: number): Promise<RoomWrite[]> {
  const writes: RoomWrite[] = [];
  while (writes.length < count) writes.push(await commit(store, writes.at(-1)));
  return writes;
}

async function assertErased(store: RoomStore, writes: readonly RoomWrite[]): Promise<void> {
  const log = await store.log(ROOM, 0);
  const left = writes.filter(({ entry }) => log.includes(entry)).map(({ version }) => version);
  assert.deepEqual(left, [], "versions that the log still has");
}

const SOME_ROOMS = Array.from({ length: 20 }, (_, index) => `room:${index}`).sort();

/** The requirements of the optional methods `list` and `eraseLog`. */
export const operatorChecks: Readonly<Record<string, Check>> = {
  "lists its rooms in pages, on any node, if it has `list`": async (first, second) => {
    if (first.list === undefined) return;
    assert.deepEqual(await listAll([first], "", 1_000), []);

    await createAll(second, SOME_ROOMS);
    const removed = await commit(second, undefined, { room: "removed" });
    await second.remove(removed.room, removed.tag);

    for (const limit of [1, 7, 20, 1_000]) {
      assert.deepEqual(await listAll([second, first], "", limit), SOME_ROOMS);
      assert.deepEqual(await listAll([first], "", limit), SOME_ROOMS);
    }
  },

  "takes any prefix literally, if it has `list`": async (first, second) => {
    if (first.list === undefined) return;

    const endings = [..."b*?[%_\\.>'~ é\n\u0000", "=002a", "اتاق", "x".repeat(300), "💡".repeat(300)];
    const prefixes = ["a", "A", ...endings.map((ending) => `a${ending}`)];
    const rooms = prefixes.flatMap((prefix) => [prefix, `${prefix}:1`]).sort();
    await createAll(first, rooms);

    for (const prefix of ["", "other", "a💡", ...prefixes]) {
      const expected = rooms.filter((room) => room.startsWith(prefix));
      assert.deepEqual(await listAll([second], prefix, 30), expected);
    }
  },

  "lists rooms that are rewritten between all pages, if it has `list`": async (first, second) => {
    if (first.list === undefined) return;

    let writes = await createAll(first, SOME_ROOMS);

    for (const stores of [[second], [second, first]]) {
      const names = await listAll(stores, "", 3, async () => {
        writes = await Promise.all(writes.toReversed().map((write) => commit(first, write)));
      });
      assert.deepEqual(names, SOME_ROOMS);
    }
  },

  "skips no room when those of earlier pages are removed, if it has `list`": async (first, second) => {
    if (first.list === undefined) return;

    const writes = await createAll(first, SOME_ROOMS);
    const names = await listAll([first, second], "", 3, async (page) => {
      for (const { room, tag } of writes) if (page.includes(room)) await first.remove(room, tag);
    });
    assert.deepEqual(names, SOME_ROOMS);
  },

  "refuses an invalid cursor, if it has `list`": async (store) => {
    if (store.list === undefined) return;

    await assert.rejects(
      store.list({ prefix: "", cursor: "../it's no cursor\u0000", limit: 10 }),
      RangeError,
    );
    await commit(store, undefined);
  },

  "erases only the entries before a version, if it has `eraseLog`": async (first, second) => {
    if (second.eraseLog === undefined) return;
    await second.eraseLog(ROOM, 5);

    const writes = await commitVersions(first, 8);
    const other = await commit(first, undefined, { room: "room:10" });
    const failed = nextWrite(undefined);
    assert.equal(await first.write(failed), false);
    writes.push(await commit(first, writes.at(-1)));

    await second.eraseLog(ROOM, 1);
    await assertInLog(first, 0, writes);

    await second.eraseLog(ROOM, 5);
    await assertErased(first, [...writes.slice(0, 4), failed]);
    await assertCurrent(first, ROOM, writes.at(-1));
    await assertInLog(first, 0, [...writes.slice(4), await commit(first, writes.at(-1))]);
    await assertInLog(first, 0, [other]);
  },

  "erases the entries of a room that was removed or recreated, if it has `eraseLog`": async (
    first,
    second,
  ) => {
    if (second.eraseLog === undefined) return;

    const old = await commitVersions(first, 6);
    await first.remove(ROOM, old.at(-1)?.tag ?? "");
    const fresh = await commitVersions(first, 6);

    await second.eraseLog(ROOM, 3);
    await assertErased(first, [...old.slice(0, 2), ...fresh.slice(0, 2)]);
    await assertInLog(first, 0, fresh.slice(2));

    await first.remove(ROOM, fresh.at(-1)?.tag ?? "");
    await second.eraseLog(ROOM, Number.MAX_SAFE_INTEGER);

    // A store may show a log only while the room has a record.
    await assertInLog(first, 0, await commitVersions(first, 6));
    await assertErased(first, [...old, ...fresh]);
  },
};
