/** A channel with `.save(…)`, the application's table behind it, and backups of a cluster's store. */

import { z } from "zod";
import { channel, type Save, type StateOptions } from "../../../src/index.js";
import { decodeRecord, dueAtOf } from "../../../src/rooms/codec.js";
import { EMPTY_ENTRY } from "../../../src/rooms/record.js";
import { isSystemKey } from "../../../src/rooms/storage/system-keys.js";
import { delay, type RoomCluster } from "./room-cluster.js";

export interface Board {
  cards: string[];
}

export class BoardTable {
  readonly rows = new Map<string, { state: Board; revision: number }>();
  readonly calls: (Save<Board> & { atMs: number })[] = [];
  /** Saves whose revision was lower than the row's. */
  ignored = 0;
  runningMax = 0;
  isDown = false;
  /** Runs before a save reaches the table. */
  before: (save: Save<Board>) => Promise<unknown> = () => delay(10);
  #running = 0;

  cardsOf(topic: string) {
    return this.rows.get(topic)?.state.cards;
  }

  load = async (topic: string): Promise<Board> => {
    await delay(5);
    if (this.isDown) throw new Error("the database is down");
    return structuredClone(this.rows.get(topic)?.state ?? { cards: [] });
  };

  save = async (save: Save<Board>) => {
    const { topic, state, revision } = save;
    this.calls.push({ ...save, atMs: Date.now() });
    this.runningMax = Math.max(this.runningMax, ++this.#running);
    await this.before(save).finally(() => this.#running--);
    if (this.isDown) throw new Error("the database is down");

    const stored = this.rows.get(topic)?.revision ?? 0;
    if (stored > revision) this.ignored++;
    if (stored < revision) this.rows.set(topic, { state: structuredClone(state), revision });
  };
}

const card = z.object({ card: z.string() });

/** Has no save yet. */
export function boardChannel(
  load: (topic: string) => Board | Promise<Board>,
  options: StateOptions<Board> = {},
) {
  return channel()
    .state<Board>(load, options)
    .join()
    .action("add", card, (room, { card }) => void room.state.cards.push(card))
    .action("read", ({ state }) => ({ count: state.cards.length }))
    .action("later", (room) => room.after(3_000, "add_by_timer"))
    .action("work", (room) => room.start("add_by_task"))
    .action("end", (room) => room.end())
    .action("add_and_end", card, (room, { card }) => {
      room.state.cards.push(card);
      room.end();
    })
    .timer("add_by_timer", (room) => void room.state.cards.push("timer"))
    .task("add_by_task", (task) => task.update((room) => void room.state.cards.push("task")));
}

/** Copies the records of the store. The returned function puts them back, and begins a new epoch. */
export async function backUp(cluster: RoomCluster): Promise<() => Promise<void>> {
  const store = await cluster.open();
  const names = async () =>
    (await store.list?.({ prefix: "", cursor: undefined, limit: 1_000 }))?.names ?? [];

  const records = new Map<string, string>();
  for (const name of await names()) records.set(name, (await store.read(name)).record ?? "");

  return async () => {
    for (const name of await names()) await cluster.loseRoom(name);

    for (const [room, record] of records) {
      const parsed = JSON.parse(record);
      const { tag, version } = parsed;
      const isRoom = !isSystemKey(room) || room.startsWith("phx_last:");
      const dueAtMs = isRoom ? dueAtOf(decodeRecord(parsed)) : undefined;
      await store.write({ room, expectedTag: undefined, tag, version, record, entry: EMPTY_ENTRY, dueAtMs });
    }
    cluster.storeEpoch = `${cluster.storeEpoch} restored`;
  };
}
