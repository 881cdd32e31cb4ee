import { QUEUE_WINDOW, queueAndNumberOf } from "../../channels/protocol/room.js";
import type { Transmission } from "../push.js";
import { after, type Cancel } from "../timer.js";
import { type Database, resultOf, type Tables } from "./database.js";
import type { Failure, KeptAction, KeptState } from "./records.js";

/** Milliseconds until a new state is written. It can be large, and change many times a second. */
const checkpointMs = 500;
/** Milliseconds between two writes while actions replace each other, as in a drag. */
const dragMs = 100;
/** Milliseconds between two attempts while IndexedDB fails. */
const retryMs = 5_000;
/** The states of the topics that were used last are kept. */
const statesMax = 100;

/** An action, and how far the database has it. */
export interface Row {
  action: KeptAction;
  stage: "new" | "writing" | "stored";
  /** Whether the database has its first transmission, or never will. */
  isMarked: boolean;
}

/** An action that has failed. */
export interface Report {
  readonly failure: Failure;
  /** Whether the room has decided it. Otherwise, another tab's transmission may have run. */
  readonly isFromRoom: boolean;
  /** Whether this page has made it. */
  readonly isOwn: boolean;
  /** Tells the application, unless that has happened. Returns false if a later page must be told. */
  tell(failure: Failure): boolean;
}

export interface Written {
  readonly stored: ReadonlySet<Row>;
  /** Another tab has finished these. */
  readonly gone: ReadonlySet<Row>;
  readonly sentElsewhere: ReadonlySet<Row>;
}

export interface JournalOwner {
  /** Undefined if there is no state to keep. */
  currentState(): KeptState | undefined;
  written(outcome: Written): void;
  failed(cause: unknown): void;
}

interface Batch {
  readonly added: readonly Row[];
  readonly marked: readonly (readonly [row: Row, sent: Transmission])[];
  readonly removed: readonly string[];
  readonly reports: readonly (Report & Pick<Row, "action">)[];
  readonly state: KeptState | "erased" | undefined;
}

/**
 * Writes one topic's actions and state, in one transaction at a time. A confirmed action is removed together with storing a state that has
 * its change, so that the next page shows each change once.
 */
export class Journal {
  readonly #database: Database;
  readonly #scope: string;
  readonly #owner: JournalOwner;
  readonly #added = new Set<Row>();
  readonly #marked = new Map<Row, Transmission>();
  readonly #dropped: string[] = [];
  readonly #confirmed: string[] = [];
  readonly #reports: (Report & Pick<Row, "action">)[] = [];
  /** By id: the actions that were sent and have settled, but that the database may still have. */
  readonly #lingering = new Map<string, ReturnType<typeof queueAndNumberOf>>();
  #state: "written" | "changed" | "due" | "erased" = "written";
  #isWriting = false;
  #isDue = false;
  #hasFailed = false;
  #cancelCheckpoint: Cancel | undefined;
  #cancelRetry: Cancel | undefined;
  #isDragging = false;
  /** Called when all is written. */
  readonly #waiters: (() => void)[] = [];

  constructor(database: Database, scope: string, owner: JournalOwner) {
    this.#database = database;
    this.#scope = scope;
    this.#owner = owner;
  }

  /** Whether so many actions linger that the room might forget their replies. */
  get isBehind(): boolean {
    return this.#lingering.size >= 2 * QUEUE_WINDOW;
  }

  get isIdle(): boolean {
    return this.#lingering.size + this.#dropped.length === 0 && !this.#isWriting;
  }

  oldestLingering(queue: string): number | undefined {
    const places = [...this.#lingering.values()];
    const numbers = places.flatMap((place) => (place?.queue === queue ? [place.number] : []));
    return numbers.length === 0 ? undefined : Math.min(...numbers);
  }

  add(row: Row): void {
    this.#added.add(row);
    if (this.#cancelRetry === undefined && !this.#isDragging) this.#writeSoon();
  }

  mark(row: Row, sent: Transmission): void {
    if (this.#marked.has(row)) return;
    this.#marked.set(row, sent);
    this.#writeSoon();
  }

  /** Removes an action that has changed nothing. */
  drop(row: Row, isReplaced: boolean): void {
    this.#settle(row);
    this.#dropped.push(row.action.id);
    if (!isReplaced || !this.#isDragging) this.#writeSoon();
    if (!isReplaced || this.#isDragging) return;

    this.#isDragging = true;
    after(dragMs, () => {
      this.#isDragging = false;
      this.#writeSoon();
    });
  }

  confirm(row: Row): void {
    this.#settle(row);
    this.#confirmed.push(row.action.id);
    this.stateChanged();
    if (this.#confirmed.length >= QUEUE_WINDOW / 2) this.checkpoint();
  }

  report(row: Row, report: Report): void {
    this.#settle(row);
    // No other tab can report an action that the database lacks.
    this.#reports.push({ ...report, isOwn: report.isOwn || row.stage === "new", action: row.action });
    this.#writeSoon();
  }

  stateChanged(): void {
    if (this.#state === "written") this.#state = "changed";
    this.#cancelCheckpoint ??= after(this.#hasFailed ? retryMs : checkpointMs, () => this.checkpoint());
  }

  /** Writes the state now, if it has changed. */
  checkpoint(): void {
    this.#cancelCheckpoint?.();
    this.#cancelCheckpoint = undefined;
    if (this.#state === "changed") this.#state = "due";
    this.#writeSoon();
  }

  eraseState(): void {
    this.#state = "erased";
    this.checkpoint();
  }

  /** Resolves after one more attempt to write everything. */
  async close(): Promise<void> {
    this.checkpoint();
    await new Promise<void>((resolve) => this.#waiters.push(resolve));
    this.#cancelRetry?.();
  }

  #settle(row: Row): void {
    this.#added.delete(row);
    this.#marked.delete(row);
    if (row.action.sent !== undefined) this.#lingering.set(row.action.id, queueAndNumberOf(row.action.id));
  }

  #writeSoon(): void {
    this.#isDue = true;
    if (this.#isWriting) return;

    this.#isWriting = true;
    queueMicrotask(() => void this.#writeAll());
  }

  async #writeAll(): Promise<void> {
    while (this.#isDue) {
      this.#isDue = false;
      const outcome = await this.#write(this.#takeBatch());

      this.#isWriting = this.#isDue;
      const continues = this.#isWriting;
      this.#owner.written(outcome);
      if (!continues) break;
    }
    if (!this.#isWriting) for (const resolve of this.#waiters.splice(0)) resolve();
  }

  #takeBatch(): Batch {
    const isCheckpoint = this.#state === "due" || this.#state === "erased";
    const newState = this.#state === "due" ? this.#owner.currentState() : undefined;
    const batch: Batch = {
      added: [...this.#added],
      marked: [...this.#marked],
      removed: [...this.#dropped.splice(0), ...(isCheckpoint ? this.#confirmed.splice(0) : [])],
      reports: this.#reports.splice(0),
      state: this.#state === "erased" ? "erased" : newState,
    };

    for (const row of batch.added) row.stage = "writing";
    if (isCheckpoint) this.#state = "written";
    return batch;
  }

  /** Never rejects. */
  async #write(batch: Batch): Promise<Written> {
    const { losses } = this.#database;
    let found: readonly (KeptAction | undefined)[] | undefined;

    try {
      found = await this.#database.transact((tables) => this.#apply(tables, batch));
      if (batch.added.length > 0 || batch.state !== undefined) this.#hasFailed = false;
    } catch (cause) {
      await this.#recover(batch, cause);
    }

    // The owner has added its rows again, and nothing that this write has missed is another tab's doing.
    const isLost = losses !== this.#database.losses;
    if (isLost) {
      found = undefined;
      tellInDoubt(batch.reports);
      this.#isDue = true;
    }

    for (const id of [...batch.removed, ...batch.reports.map(({ action }) => action.id)])
      this.#lingering.delete(id);
    for (const row of batch.added) {
      row.stage = found === undefined ? "new" : "stored";
      if (found !== undefined) this.#added.delete(row);
    }

    const gone = new Set<Row>();
    const sentElsewhere = new Set<Row>();
    for (const [index, [row, sent]] of batch.marked.entries()) {
      const earlier = found?.[index];
      // After a failure, the action is sent all the same, and the mark is written later.
      if (found !== undefined) this.#marked.delete(row);
      row.isMarked = true;
      row.action = { ...row.action, sent: earlier?.sent ?? sent, epoch: row.action.epoch ?? sent.epoch };

      if (found !== undefined && (earlier === undefined || earlier.failure)) gone.add(row);
      else if (earlier?.sent) sentElsewhere.add(row);
    }
    return { stored: new Set(found === undefined ? [] : batch.added), gone, sentElsewhere };
  }

  /** A full disk may still take what only removes. The actions go on without the database, which gets them later if it can. */
  async #recover({ removed, reports, state }: Batch, cause: unknown): Promise<void> {
    if (!this.#hasFailed) this.#owner.failed(cause);
    this.#hasFailed = true;

    this.#cancelRetry ??= after(retryMs, () => {
      this.#cancelRetry = undefined;
      if (this.#added.size + this.#marked.size > 0) this.#writeSoon();
    });

    const rest: Batch = { added: [], marked: [], removed, reports, state: state && "erased" };
    if (removed.length + reports.length === 0 && state === undefined) return;

    // The owner knows of the failure.
    await this.#database.transact((tables) => this.#apply(tables, rest)).catch(() => {});
    tellInDoubt(reports);
  }

  /** Returns what the database had for each marked action. */
  async #apply({ actions, states }: Tables, batch: Batch): Promise<(KeptAction | undefined)[]> {
    for (const { action } of batch.added) actions.put(action);
    for (const id of batch.removed) actions.delete(id);
    if (batch.state === "erased") states.delete(this.#scope);

    const marking = batch.marked.map(async ([{ action }, sent]) => {
      const found = await resultOf(actions.get(action.id));
      if (found && !found.sent && !found.failure)
        actions.put({ ...found, sent, epoch: found.epoch ?? sent.epoch });
      return found;
    });

    // Of several tabs that have sent an action, only one reports it.
    const reporting = batch.reports.map(async ({ action, failure, tell, isOwn, isFromRoom }) => {
      const found = await resultOf(actions.get(action.id));
      if (found === undefined && !isOwn) return;

      const mayBeSentElsewhere = !isOwn && !isFromRoom && found?.sent !== undefined;
      const known = found?.failure ?? (mayBeSentElsewhere ? { ...failure, mayHaveRun: true } : failure);

      if (tell(known)) actions.delete(action.id);
      else actions.put({ ...action, failure: known });
    });

    const storing = typeof batch.state === "object" && putState(states, batch.state);
    const [found] = await Promise.all([Promise.all(marking), storing, ...reporting]);
    return found;
  }
}

/** For reports whose rows couldn't be read. */
function tellInDoubt(reports: readonly Report[]): void {
  for (const { tell, failure, isFromRoom } of reports)
    tell({ ...failure, mayHaveRun: failure.mayHaveRun || !isFromRoom });
}

async function putState(states: Tables["states"], state: KeptState): Promise<void> {
  const found = await resultOf(states.get(state.scope));
  const isNewer =
    found?.epoch === state.epoch && found.revision > state.revision && found.params === state.params;
  // Another tab has stored it.
  if (isNewer) return;

  states.put(state);
  if (found !== undefined) return;

  const oldestFirst = await resultOf(states.index("atMs").getAllKeys());
  for (const scope of oldestFirst.slice(0, -statesMax)) if (scope !== state.scope) states.delete(scope);
}
