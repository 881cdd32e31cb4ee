import type { ClusterClock } from "../cluster/cluster-clock.js";
import type { RoomOptions } from "../options/room-options.js";
import type { ReportError } from "../shared/error-hook.js";
import type { Logger } from "../shared/logger.js";
import type { Pacer } from "../shared/pacer.js";
import { type Random, randomText } from "../shared/random.js";
import type { Beat } from "./jobs/beat.js";
import type { RoomMemory } from "./limits/memory.js";
import type { SizeLimits } from "./limits/size-limits.js";
import type { TaskBudget } from "./limits/task-budget.js";
import type { UnchangedRooms } from "./limits/unchanged-rooms.js";
import type { StoreClaim } from "./storage/store-claim.js";
import type { StoreClock } from "./storage/store-clock.js";

/** What the rooms of one node have done since its start. */
export class RoomCounters {
  commits_total = 0;
  /** Commits that the store refused, because another node had written the room. */
  conflicts_total = 0;
  /** Timers that fired more than a second late. */
  late_timers_total = 0;
  /** Failed jobs: timers and tasks that have used up their retries. */
  given_up_total = 0;
  save_failures_total = 0;
  store_errors_total = 0;
  /** Rooms whose clients were told that they have missed something. */
  losses_total = 0;
  /** Actions, timers, tasks and views that threw. */
  crashes_total = 0;
}

/** What all rooms of a node share. */
export interface RoomContext {
  readonly clock: StoreClock;
  /** What `clock` follows if the store tells no time. */
  readonly clusterClock: ClusterClock;
  readonly random: Random;
  readonly logger: Logger;
  readonly reportError: ReportError;
  readonly options: Omit<Required<RoomOptions>, "stateBytesMax">;
  readonly sizeLimits: SizeLimits;
  readonly counters: RoomCounters;
  readonly ids: Ids;
  readonly pacer: Pacer;
  readonly memory: RoomMemory;
  readonly taskBudget: TaskBudget;
  readonly beat: Beat;
  readonly unchangedRooms: UnchangedRooms;
  /** By how much the next tick can be late on purpose. 0 outside of tests: see `RestingClock`. */
  readonly restMs: () => number;
  /** The id that tells this cluster from others in a store. Undefined: no other cluster can reach the store. */
  readonly clusterId?: ((store: string) => string) | undefined;
  /** Undefined in the same case. */
  readonly claim?: StoreClaim | undefined;
  /** What callbacks have thrown. Only a test sets it. */
  crashes: unknown[] | undefined;
}

/** Makes ids that no other process makes. `NodeHistory.createId` cannot serve: a node need not have history, and its format differs. */
export class Ids {
  /** Identifies this process. A node that restarts keeps its name, but not its tasks. */
  readonly process: string;
  #count = 0;

  constructor(random: Random) {
    this.process = randomText(random, 8, "hex");
  }

  next(): string {
    this.#count++;
    return `${this.process}-${this.#count.toString(36)}`;
  }
}
