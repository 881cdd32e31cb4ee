import { type Revocations, UNNAMED_KEY } from "../../auth/revocation-table.js";
import { matches } from "../../channels/routes.js";
import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { boundaryOf, followsAfter } from "../commit/history-id.js";
import { isLastRecord } from "../instances.js";
import { ROOM_FORMAT, silentCommit } from "../record.js";
import { NO_RESTORES, readRestores } from "../saves/restore-watch.js";
import { DamagedRoom } from "../storage/damaged-room.js";
import { markEnded } from "../storage/ended-rooms.js";
import { listFinalTaskRoom } from "../storage/final-task-lists.js";
import { finalTaskRoomsOf } from "../storage/final-task-rooms.js";
import { RoomStorage } from "../storage/room-storage.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { type ImportedRoom, parseLine } from "./export-format.js";
import { invalidInput, requirePattern } from "./input-checks.js";
import { commitAsOperator, firstRecord, replaceAsOperator, type StoredRecord } from "./operator-commit.js";
import { markOfBackup, markOfChosen } from "./resolve-saves.js";
import { storeRevocations } from "./revocations.js";
import { ROOMS_AT_ONCE } from "./room-pages.js";
import { linesOf, textOf } from "./saved-text.js";
import type { ImportInput, ImportOptions, ImportResult } from "./stored-rooms-types.js";

/** Maximum failed lines that a result names, and maximum skipped rooms. */
const NAMED_MAX = 100;

const EMPTY_INPUT =
  "the input is empty, so the export that wrote it may have failed: export again, or use another backup";

/**
 * One run of an import. Each room becomes a new instance. An export has no log, so a push that a client retries could not be deduplicated:
 * it must fail, as after any loss of its room.
 */
export class Import {
  readonly #host: AdminHost;
  readonly #options: ImportOptions;
  readonly #pattern: string;
  readonly #counts = { imported: 0, skipped: 0, failed: 0 };
  readonly #revoked = { count: 0, allBeforeMs: 0 };
  readonly #failures: { line: number; reason: string }[] = [];
  readonly #skippedTopics: string[] = [];
  /** The rooms that are written next, by name. */
  readonly #batch = new Map<string, { readonly line: number; readonly room: ImportedRoom }>();
  #hasText = false;
  #restores = NO_RESTORES;

  constructor(host: AdminHost, options: ImportOptions) {
    this.#host = host;
    this.#options = options;
    this.#pattern = requirePattern(options.pattern ?? "*");
  }

  async run(input: ImportInput): Promise<ImportResult> {
    const { clock, pacer } = this.#host;
    const offsetMs = (await nowMsOf(this.#host)) - clock.monotonic();
    const nowMs = (): number => Math.floor(offsetMs + clock.monotonic());
    let line = 0;
    this.#restores = await readRestores(this.#host.store);

    for await (const bytes of linesOf(input)) {
      line++;
      const room = await pacer.run(() => this.#parse(line, bytes, nowMs()));
      if (room !== undefined && "entries" in room) {
        // As in an export. Restoring one room from a copy must not sign anybody out.
        if (this.#pattern === "*") await this.#revoke(room);
        continue;
      }
      if (room === undefined || !matches(this.#pattern, room.topic)) continue;

      // Two lines of one room keep their order.
      if (this.#batch.size === ROOMS_AT_ONCE || this.#batch.has(room.name)) await this.#writeBatch(nowMs());
      this.#batch.set(room.name, { line, room });
    }

    if (!this.#hasText && this.#counts.failed === 0) throw invalidInput(EMPTY_INPUT);

    await this.#writeBatch(nowMs());
    return this.#result;
  }

  get #result(): ImportResult {
    const { count, allBeforeMs } = this.#revoked;

    return {
      ...this.#counts,
      ...(count > 0 && { revocations: count }),
      ...(allBeforeMs > 0 && { revokedBeforeMs: allBeforeMs }),
      skippedTopics: [...this.#skippedTopics],
      failures: this.#failures.toSorted((a, b) => a.line - b.line),
    };
  }

  #parse(line: number, bytes: Buffer, nowMs: number): ImportedRoom | Revocations | undefined {
    try {
      const text = textOf(bytes);
      if (text === "") return undefined;

      this.#hasText = true;
      return parseLine(text, nowMs);
    } catch (cause) {
      this.#fail(line, cause);
      return undefined;
    }
  }

  async #revoke(revocations: Revocations): Promise<void> {
    const host = this.#host;
    await (host.auth === undefined ? storeRevocations(host, revocations) : host.auth.share(revocations));

    this.#revoked.count += revocations.entries.filter(({ key }) => key !== UNNAMED_KEY).length;
    this.#revoked.allBeforeMs = Math.max(
      this.#revoked.allBeforeMs,
      Math.round(revocations.everyoneBeforeS * 1_000),
    );
  }

  /** Throws unless only this line is at fault. */
  #fail(line: number, cause: unknown): void {
    const isInvalid = cause instanceof SimurghError && cause.code === "room_input_invalid";
    if (!isInvalid && !(cause instanceof DamagedRoom)) throw cause;

    this.#counts.failed++;
    if (this.#failures.length < NAMED_MAX) this.#failures.push({ line, reason: plainMessageOf(cause) });
  }

  async #writeBatch(nowMs: number): Promise<void> {
    const writes = [...this.#batch.values()].map(({ line, room }) =>
      this.#write(room, nowMs).catch((cause: unknown) => this.#fail(line, cause)),
    );
    this.#batch.clear();

    await Promise.all(writes);
    this.#options.onProgress?.(this.#result);
  }

  async #write({ topic, name, idleAfterMs, content }: ImportedRoom, nowMs: number): Promise<void> {
    const host = this.#host;
    const { replace = false } = this.#options;
    const commit = replace ? replaceAsOperator : commitAsOperator;
    const expiresAtMs = idleAfterMs === null ? null : nowMs + idleAfterMs;

    const { record } = await commit(host, name, async (base, next) => {
      if (base !== undefined && !replace) return undefined;

      if (base !== undefined) await this.#keepRemains(name, base);

      // The last state of an ended room replaces nothing, so nobody has chosen it over the application's tables.
      const isChosen = replace && name === topic;
      const saves = isChosen
        ? markOfChosen(name, base, this.#restores, nowMs)
        : markOfBackup(name, this.#restores, nowMs);
      return { ...firstRecord(next, nowMs), ...content, ...afterEnd(base), expiresAtMs, saves };
    });

    await listFinalTaskRoom(host.store, name, host.ids);

    this.#counts[record === undefined ? "skipped" : "imported"]++;
    if (record === undefined && this.#skippedTopics.length < NAMED_MAX) this.#skippedTopics.push(topic);
    if (replace) await new RoomStorage(host.store, name, host).removeRemains(undefined);
  }

  /** Does what a node does before it replaces the record of an ended room. */
  async #keepRemains(topic: string, base: StoredRecord): Promise<void> {
    const { store, ids } = this.#host;
    if (base.format !== ROOM_FORMAT) return;

    if (isLastRecord(base)) await markEnded(store, topic, base.epoch, base.committedAtMs, ids);
    for (const { name, record } of finalTaskRoomsOf(topic, base, ids)) {
      if (record === undefined) continue;

      await new RoomStorage(store, name, this.#host).write(undefined, record, silentCommit(record));
      await listFinalTaskRoom(store, name, ids);
    }
  }
}

/** Separates an imported room from an ended one, as a node does for the next room. */
function afterEnd(base: StoredRecord | undefined) {
  if (base?.ending === undefined) return undefined;
  return { outbox: [...base.outbox, boundaryOf("next", base.ending)], follows: followsAfter(base) };
}
