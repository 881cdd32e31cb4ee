/** How the time of `RoomStore.list` grows with the number of rooms. */

import { lineLogger, type RoomStore, type RoomStoreHost } from "simurgh";
import { show } from "../figures.js";
import { figure, median, table } from "../stats.js";
import { createStore } from "./actions/create-store.js";
import { type BenchStore, type StoreName, withStore } from "./actions/stores.js";

const FEW_ROOMS = 1_000;
const RARE = { prefix: "phx_last:", rooms: 10 };
const PAGE_NAMES = 100;
const PAGE_ROUNDS = 11;
const WALK_ROUNDS = 3;
const WRITES_AT_ONCE = 200;

const host: RoomStoreHost = {
  // No log expires during the run.
  logMs: 3_600_000,
  logger: lineLogger({ level: "error" }),
  clock: {
    now: Date.now,
    monotonic: () => performance.now(),
    after: (delayMs, callback) => cancelling(setTimeout(callback, delayMs)),
    every: (periodMs, callback) => cancelling(setInterval(callback, periodMs)),
  },
};

function cancelling(timer: NodeJS.Timeout): () => void {
  return () => clearTimeout(timer);
}

export async function benchLists(name: StoreName, manyRooms: number): Promise<void> {
  const { few, many } = await withStore(name, async (server) => ({
    // The few come first, because Redis scans the keys of all prefixes.
    few: await measure(server, FEW_ROOMS),
    many: await measure(server, manyRooms),
  }));

  const rows = Object.entries(few).map(([title, fewMs]) => {
    const manyMs = many[title] ?? Number.NaN;
    return [title, figure(fewMs), figure(manyMs), `x${figure(manyMs / fewMs)}`];
  });
  show(
    table(
      [`median ms, store: ${name}`, `${figure(FEW_ROOMS)} rooms`, `${figure(manyRooms)} rooms`, "ratio"],
      rows,
    ),
  );
}

async function measure(server: BenchStore, count: number): Promise<Record<string, number>> {
  const place = server.newPlace();
  const store = await createStore("simurgh", server.name, server.url, place);
  const open = () => store.rooms(host);
  const rooms = await open();

  /** A store that was just opened remembers nothing, as in a command. */
  async function timeAnew(work: (rooms: RoomStore) => Promise<unknown>): Promise<number> {
    const fresh = await open();
    return time(() => work(fresh)).finally(() => fresh.close());
  }

  try {
    await fill(rooms, count);
    const cursors = await walk(rooms, "", PAGE_NAMES, count);
    const middle = cursors[cursors.length >> 1];
    const page = async (from: RoomStore, cursor?: string) =>
      from.list?.({ prefix: "", cursor, limit: PAGE_NAMES });
    const walkRare = (from: RoomStore) => walk(from, RARE.prefix, 1_000, RARE.rooms);

    /** The page follows the one before, as in an export. */
    const timePagesAfter = (cursor: string | undefined) =>
      medianOf(PAGE_ROUNDS, async () => {
        const before = await page(rooms, cursor);
        return time(() => page(rooms, before?.cursor));
      });

    return {
      "first page": await medianOf(PAGE_ROUNDS, () => time(() => page(rooms))),
      "middle page": await timePagesAfter(middle),
      "second page, just opened": await medianOf(PAGE_ROUNDS, () =>
        timeAnew((fresh) => page(fresh, cursors[0])),
      ),
      "middle page, just opened": await medianOf(PAGE_ROUNDS, () => timeAnew((fresh) => page(fresh, middle))),
      "rare prefix": await medianOf(WALK_ROUNDS, () => time(() => walkRare(rooms))),
      "rare prefix, just opened": await medianOf(WALK_ROUNDS, () => timeAnew(walkRare)),
    };
  } finally {
    await rooms.close();
    await server.removePlace(place);
  }
}

async function fill(rooms: RoomStore, count: number): Promise<void> {
  const first = { expectedTag: undefined, version: 1, record: "{}", entry: "{}", dueAtMs: undefined };
  const writes = Array.from({ length: count }, (_, index) => {
    const prefix = index < RARE.rooms ? RARE.prefix : "room:";
    return { ...first, room: prefix + index, tag: `tag-${index}` };
  });

  for (let start = 0; start < count; start += WRITES_AT_ONCE)
    await Promise.all(writes.slice(start, start + WRITES_AT_ONCE).map((write) => rooms.write(write)));
}

/** Reads all pages, and resolves with their cursors. */
async function walk(rooms: RoomStore, prefix: string, limit: number, expected: number) {
  const names = new Set<string>();
  const cursors: (string | undefined)[] = [];

  do {
    const page = await rooms.list?.({ prefix, cursor: cursors.at(-1), limit });
    for (const name of page?.names ?? []) names.add(name);
    cursors.push(page?.cursor);
  } while (cursors.at(-1) !== undefined);

  if (names.size !== expected) throw new Error(`the list has ${names.size} of ${expected} rooms`);
  return cursors;
}

async function time(work: () => Promise<unknown>): Promise<number> {
  const beganAtMs = performance.now();
  await work();
  return performance.now() - beganAtMs;
}

async function medianOf(rounds: number, measureOnce: () => Promise<number>): Promise<number> {
  const values: number[] = [];
  while (values.length < rounds) values.push(await measureOnce());
  return median(values);
}
