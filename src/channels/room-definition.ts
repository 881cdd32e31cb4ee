import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalid, rangeFault } from "../options/option-checks.js";
import { optionTables } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import type {
  GivenUp,
  LeaveOptions,
  Member,
  MemberRoom,
  RetryOptions,
  Save,
  StateOptions,
  Task,
  TaskOptions,
  Viewer,
} from "../rooms/room-types.js";
import type { StateValue } from "../rooms/state/overlay.js";
import type { Json } from "../shared/json.js";

export type UntypedRoom = MemberRoom<unknown, Readonly<Record<string, object>>>;
export type UntypedTask = Task<Json, Readonly<Record<string, object>>, UntypedRoom>;
export type MemberCallback = (room: UntypedRoom, member: Member) => unknown;

export const LEAVE_AFTER_MS = optionTables.leave.defaults.afterMs;

export interface MembersDefinition {
  readonly enter?: MemberCallback;
  readonly leave?: MemberCallback;
  readonly afterMs: number;
}

export interface ActionDefinition {
  readonly schema: StandardSchemaV1 | undefined;
  readonly run: (room: UntypedRoom, payload: unknown, assigns: unknown) => unknown;
  /** Whether clients can push it. */
  readonly isPublic: boolean;
}

/** The task that runs after each change of the state. */
export interface SaveDefinition {
  readonly task: string;
  /** The time from the first unsaved change until the task starts. */
  readonly delayMs: number;
  readonly run: (save: Save<Json>) => unknown;
  /** Set for a Yjs document. Its save merges, so an old state does no harm, and a restore doesn't hold it. */
  readonly document?: DocumentSave;
}

interface DocumentSave {
  /** Counts the edits, because other changes of the state need no save. 0: there is nothing to save. */
  editsIn(state: StateValue): number;
  /** Starts an attempt once the node has memory for it. Its time limit begins only then. */
  inTurn(task: UntypedTask, attempt: () => Promise<void>): Promise<void>;
}

/** The task behind `.save(…)`. Code without the hook doesn't know this name, so it can't finish the task, or let its room expire. */
export const SAVE_TASK = "phx_save";

/** Runs one attempt at a save. The task of a save gets it as its second argument, and no other task gets one. */
export type SaveAttempt = (task: UntypedTask) => Promise<void>;

export type TaskCallback = (task: UntypedTask, save?: SaveAttempt) => unknown;

/** The callbacks of a channel with state, without their types, which were checked at the definition. */
export interface RoomDefinition {
  readonly initialState: (topic: string) => unknown;
  readonly stateVersion: number;
  /** Undefined: only pages of `stateVersion` can read the state. */
  readonly oldestPageVersion: number | undefined;
  readonly migrate: ((stored: Json, storedVersion: number) => unknown) | undefined;
  readonly idleMs: number | undefined;
  readonly onlyExisting: boolean;
  /** Undefined: the room does not know who is in it. */
  readonly members: MembersDefinition | undefined;
  readonly idle: ((room: UntypedRoom) => unknown) | undefined;
  readonly givenUp: ((room: UntypedRoom, job: GivenUp) => unknown) | undefined;
  readonly view: ((state: Json, assigns: object, viewer?: Viewer) => unknown) | undefined;
  /**
   * A field of the state with one user's secret, for packages such as `simurgh/ai`. Neither clients nor `view` get it, the store keeps no
   * earlier value of it, and the room's actions learn who their caller is.
   */
  readonly secretField: string | undefined;
  readonly actions: ReadonlyMap<string, ActionDefinition>;
  readonly timers: ReadonlyMap<string, (room: UntypedRoom, key: string) => unknown>;
  readonly tasks: ReadonlyMap<string, TaskCallback>;
  readonly save: SaveDefinition | undefined;
  /** The names of the tasks with `blocksLoad: false`. */
  readonly nonBlockingTasks: ReadonlySet<string>;
  /** By the name of a timer or task. */
  readonly retryMs: ReadonlyMap<string, number>;
}

/** The channel that the topic of a room is routed to. */
export interface RoomRoute {
  readonly pattern: string;
  readonly definition: RoomDefinition;
}

/** Throws `endpoint_config_invalid` for options that cannot work. */
export function defineRoom(
  initialState: RoomDefinition["initialState"],
  options: StateOptions<unknown>,
): RoomDefinition {
  const { version, idleMs, onlyExisting } = readOptions(optionTables.state, options);
  const { migrate, oldestPageVersion } = options;
  if (version > 1 && typeof migrate !== "function") {
    throw invalid(
      `state has version ${version}, but no migrate: add a function that converts the earlier versions`,
    );
  }

  const fault = oldestPageVersion === undefined ? undefined : rangeFault(oldestPageVersion, [1, version]);
  if (fault !== undefined) throw invalid(`state().oldestPageVersion ${fault}`);

  return {
    initialState,
    stateVersion: version,
    oldestPageVersion,
    // The application declares the type of its earlier states.
    migrate: migrate as RoomDefinition["migrate"],
    idleMs: Number.isFinite(idleMs) ? idleMs : undefined,
    onlyExisting,
    members: undefined,
    idle: undefined,
    givenUp: undefined,
    view: undefined,
    secretField: undefined,
    actions: new Map(),
    timers: new Map(),
    tasks: new Map(),
    save: undefined,
    nonBlockingTasks: new Set(),
    retryMs: new Map(),
  };
}

export function withAction(room: RoomDefinition, name: string, action: ActionDefinition): RoomDefinition {
  if (room.actions.has(name))
    throw invalid(`a channel has two actions named ${JSON.stringify(name)}: rename one`);
  return { ...room, actions: new Map(room.actions).set(name, action) };
}

export function withTimer(
  room: RoomDefinition,
  name: string,
  options: RetryOptions,
  run: (room: UntypedRoom, key: string) => unknown,
): RoomDefinition {
  requireNewJob(room, name);

  const retryMs = new Map(room.retryMs).set(name, readOptions(optionTables.timer, options).retryMs);
  return { ...room, timers: new Map(room.timers).set(name, run), retryMs };
}

export function withTask(
  room: RoomDefinition,
  name: string,
  options: TaskOptions,
  run: TaskCallback,
): RoomDefinition {
  requireNewJob(room, name);

  const { retryMs, blocksLoad } = readOptions(optionTables.task, options);
  return {
    ...room,
    tasks: new Map(room.tasks).set(name, run),
    nonBlockingTasks: blocksLoad ? room.nonBlockingTasks : new Set(room.nonBlockingTasks).add(name),
    retryMs: new Map(room.retryMs).set(name, retryMs),
  };
}

export function withSave(room: RoomDefinition, save: SaveDefinition): RoomDefinition {
  const untilSaved = { retryMs: Number.POSITIVE_INFINITY };
  return { ...withTask(room, save.task, untilSaved, (task, attempt) => attempt?.(task)), save };
}

/** Whether a restore of the store can hold the room back. */
export function hasSaveHook({ save }: RoomDefinition): boolean {
  return save !== undefined && save.document === undefined;
}

export function withEnter(room: RoomDefinition, enter: MemberCallback): RoomDefinition {
  return { ...room, members: { afterMs: LEAVE_AFTER_MS, ...room.members, enter } };
}

export function withLeave(
  room: RoomDefinition,
  options: LeaveOptions,
  leave: MemberCallback,
): RoomDefinition {
  const { afterMs } = readOptions(optionTables.leave, options);
  return { ...room, members: { ...room.members, afterMs, leave } };
}

/** Timers and tasks share their names, because `room.cancel` takes both. */
function requireNewJob({ timers, tasks }: RoomDefinition, name: string): void {
  if (!timers.has(name) && !tasks.has(name)) return;
  throw invalid(`a channel has two timers or tasks named ${JSON.stringify(name)}: rename one`);
}
