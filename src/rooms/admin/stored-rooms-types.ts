import type { Json } from "../../shared/json.js";

/**
 * The rooms in the store, for operators. No code of a channel runs, so states are as stored: not migrated, and without views. A pattern
 * is a topic, or the beginning of topics followed by `*`.
 */
export interface StoredRooms {
  /** One page of the rooms, in the store's order. Default: all rooms. */
  list(pattern?: string, options?: RoomPageOptions): Promise<RoomPage>;
  /** Resolves with undefined if the topic has neither a room nor tasks of an ended one. */
  show(topic: string): Promise<RoomDetails | undefined>;
  /**
   * JSON Lines: one line for each room, with its line feed. An export of all rooms ends with lines that have `revocations` and no
   * `topic`. An export that would be empty has one line with `"rooms": 0`. If some rooms cannot be read, it throws after all others.
   */
  export(pattern?: string): AsyncIterable<string>;
  /** Stores the rooms of an export, each as a whole, and adds its revocations. It can run again. Rejects if the input is empty. */
  import(input: ImportInput, options?: ImportOptions): Promise<ImportResult>;
  /** Replaces the state of a room, in a commit that its clients see. Rejects with `room_not_found` or `room_changed`. */
  set(topic: string, state: unknown, options?: SetStateOptions): Promise<{ readonly revision: number }>;
  /**
   * Removes the room of a topic, its log, its history, and what earlier rooms of the topic have left. It can run again. In an application
   * without rooms, it removes only the history.
   */
  erase(topic: string): Promise<{ readonly hadRoom: boolean }>;
  /** Erases the rooms of the page that `list` gives for these arguments, and resolves with them. A room that changes meanwhile stays. */
  eraseIdle(pattern: string, options: RoomPageOptions & { readonly idleForMs: number }): Promise<RoomPage>;
  /** Restarts the failed jobs of the matching rooms: the timers and tasks with the status `given up`. */
  retry(pattern: string, options?: RetryJobsOptions): Promise<{ readonly retried: number }>;
  /** Decides for the matching rooms whose save can't go on by itself, and leaves the others as they are. */
  resolve(pattern: string, choice: SaveChoice): Promise<{ readonly resolved: number }>;
}

/**
 * For a restored room, `reload` drops it, so that it loads again, and `overwrite` saves it over the application's tables. `give-up` stops
 * retrying a save that has failed.
 */
export type SaveChoice = "reload" | "overwrite" | "give-up";

/** Options of `storedRooms.list`. */
export interface RoomPageOptions {
  /** The cursor of the previous page. */
  readonly cursor?: string | undefined;
  /** The most rooms of the page, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
  /** Only rooms without members, timers and tasks, whose last commit is at least this old. At least 1,000. Default: all rooms. */
  readonly idleForMs?: number | undefined;
}

/** A page can be short or empty although more rooms follow. */
export interface RoomPage<Room = RoomSummary> {
  readonly rooms: readonly Room[];
  /** Null on the last page. */
  readonly cursor: string | null;
  /** A message for each room that is left out, because it cannot be read. */
  readonly unreadable: readonly string[];
}

/** A room in a list. */
export interface RoomSummary {
  readonly topic: string;
  /** True: only tasks of the room are left. */
  readonly hasEnded: boolean;
  /** Set while a restored room waits for `resolve`. A room that no node has opened since the restore hasn't been checked yet. */
  readonly isOnHold?: true;
  /** The size of the state as JSON. */
  readonly bytes: number;
  /** The version that the application has given to the shape of the state. */
  readonly stateVersion: number;
  /** Grows with each change of the state or the members. */
  readonly revision: number;
  /** The time of the last commit, in milliseconds since 1970. */
  readonly changedAtMs: number;
  /** The number of failed jobs: timers and tasks that have used up their retries. */
  readonly givenUp: number;
}

/** All that the store has of a topic. */
export interface RoomDetails extends RoomSummary {
  readonly state: Json;
  readonly members: readonly MemberDetails[];
  /** The timers and tasks, also those that ended rooms of the topic have left. */
  readonly jobs: readonly JobDetails[];
}

/** A member of a stored room. */
export interface MemberDetails {
  readonly id: string;
  readonly user?: string | undefined;
  readonly assigns: object;
  /** Null while the member is connected. */
  readonly leavesAtMs: number | null;
}

/** A timer or task. */
export interface JobDetails {
  readonly name: string;
  readonly key: string;
  readonly status: "waiting" | "running" | "given up";
  /** When it is due, or when it failed for good. Null while it runs. */
  readonly atMs: number | null;
  readonly attempts: number;
  readonly lastError: string | null;
}

/** The text of an export, or its pieces, such as the stream of a file. */
export type ImportInput =
  | string
  | Uint8Array
  | Iterable<string | Uint8Array>
  | AsyncIterable<string | Uint8Array>;

/** Options of `storedRooms.import`. */
export interface ImportOptions {
  /** Ignores the rooms that do not match, and the revocations. Default: `*`. */
  readonly pattern?: string | undefined;
  /** Replaces the rooms that the store has already. Default: they are skipped. */
  readonly replace?: boolean | undefined;
  /** Called after every few lines. */
  readonly onProgress?: ((soFar: ImportResult) => void) | undefined;
}

/** What an import has done. */
export interface ImportResult {
  readonly imported: number;
  /** Rooms that the store had already. */
  readonly skipped: number;
  /** The first 100 of those rooms. */
  readonly skippedTopics: readonly string[];
  /** Lines that were not imported, because they are damaged or too large. */
  readonly failed: number;
  /** The first 100 of those lines. */
  readonly failures: readonly { readonly line: number; readonly reason: string }[];
  /** How many users, sockets and tokens the export revokes, if any. */
  readonly revocations?: number;
  /** Set if the export revokes all tokens that were issued before this time, in milliseconds since 1970. */
  readonly revokedBeforeMs?: number;
}

/** Options of `storedRooms.set`. */
export interface SetStateOptions {
  /** The version of the new state's shape. Default: that of the stored state. */
  readonly stateVersion?: number | undefined;
  /** Replaces the state only if the room still has this revision. */
  readonly ifRevision?: number | undefined;
}

/** Options of `storedRooms.retry`. */
export interface RetryJobsOptions {
  /** Only the timers and tasks of this name. */
  readonly name?: string | undefined;
  /** Only those with this key. */
  readonly key?: string | undefined;
}
