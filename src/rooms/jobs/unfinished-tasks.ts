import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Cancel } from "../../shared/clock.js";
import { SingleFlight } from "../../shared/single-flight.js";
import type { Peers } from "../cluster/peers.js";
import { decodeRecord, type Encoded } from "../codec.js";
import type { ChangesRecord, Job, RoomRecord } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { parseStored } from "../storage/damaged-room.js";
import { allDueRooms } from "../storage/due-rooms.js";
import { readFinalTaskList } from "../storage/final-task-lists.js";
import { endedTopicOf } from "../storage/system-keys.js";
import type { RoomStore } from "../store.js";
import { ROOM_LEASE_MS } from "./attempts.js";
import { finalTaskIdOf } from "./final-task-calls.js";

/** A room with an unfinished task is due within this time: no lease and no pause between attempts is longer. */
const DUE_WITHIN_MS = 2 * ROOM_LEASE_MS;

/** While a node that lists no final tasks is running, loads share a search for this long. */
const SEARCH_AGE_MS_MAX = 5_000;

/** A final task that has neither succeeded nor been given up. */
export interface UnfinishedTask extends Pick<Job, "name" | "attempts"> {
  /** See `finalTaskIdOf`. */
  readonly id: string;
}

/** Finds the final tasks for which a topic's next load must wait. */
export class UnfinishedTasks {
  readonly #store: RoomStore;
  readonly #peers: Peers;
  readonly #context: RoomContext;
  /** By topic. A node opens a room only once. */
  readonly #watchers = new Map<string, () => void>();
  readonly #searching = new SingleFlight();
  /** The rooms of final tasks that the last search found, and when it began. Monotonic. */
  #search: { readonly rooms: readonly string[]; readonly beganAtMs: number } | undefined = undefined;

  constructor(store: RoomStore, peers: Peers, context: RoomContext) {
    this.#store = store;
    this.#peers = peers;
    this.#context = context;
  }

  /** A task without code counts, because another release may have the code. Rejects if the store fails. */
  async find(topic: string, definition: RoomDefinition): Promise<UnfinishedTask[]> {
    const lists = await Promise.all([readFinalTaskList(this.#store, topic), this.#findUnlisted(topic)]);
    const tasks = await Promise.all([...new Set(lists.flat())].map((room) => this.#tasksIn(room)));

    return tasks.flat().filter(({ name }) => !definition.nonBlockingTasks.has(name));
  }

  /** Calls `onChange` when this node sees a commit of the topic's final tasks. That only saves time: other nodes' commits may go unseen. */
  watch(topic: string, onChange: () => void): Cancel {
    this.#watchers.set(topic, onChange);
    return () => void this.#watchers.delete(topic);
  }

  sawCommit(room: string): void {
    const topic = endedTopicOf(room);
    if (topic !== undefined) this.#watchers.get(topic)?.();
  }

  async #tasksIn(room: string): Promise<UnfinishedTask[]> {
    const { record: text } = await this.#store.read(room);
    if (text === undefined) return [];

    const stored = await parseStored<Encoded<RoomRecord | ChangesRecord>>(room, text, this.#context.pacer);
    return decodeRecord(stored).jobs.map((job) => ({
      id: finalTaskIdOf(room, job),
      name: job.name,
      attempts: job.attempts,
    }));
  }

  /** 0.7 stores rooms of final tasks without listing them. So a node searches the due rooms once, and again after such a node has run. */
  async #findUnlisted(topic: string): Promise<string[]> {
    const { clock } = this.#context;
    const neededFromMs = Math.min(this.#peers.earlierReleaseUntilMs, clock.monotonic() - SEARCH_AGE_MS_MAX);

    while (this.#search === undefined || this.#search.beganAtMs < neededFromMs)
      await this.#searching.run(() => this.#searchDueRooms());

    return this.#search.rooms.filter((room) => endedTopicOf(room) === topic);
  }

  async #searchDueRooms(): Promise<void> {
    const { clock } = this.#context;
    const beganAtMs = clock.monotonic();

    const due = await allDueRooms(this.#store, 0, Math.ceil(clock.now()) + DUE_WITHIN_MS);
    const rooms = due.map(({ room }) => room).filter((room) => endedTopicOf(room) !== undefined);
    this.#search = { rooms, beganAtMs };
  }
}
