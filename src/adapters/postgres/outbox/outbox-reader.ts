import type { OutboxHost, OutboxStats } from "../../../endpoint/outbox-relay.js";
import { SingleFlight } from "../../../shared/single-flight.js";
import { faultOf, rowSecurityFix } from "../connection/postgres-errors.js";
import type { Attendance } from "./attendance.js";
import { Cursor } from "./cursor.js";
import type { OutboxTables } from "./outbox-tables.js";
import { sendBatch } from "./send-batch.js";

/** The shortest time between two surveys. */
const surveyMs = 1_000;

/** Surveys of a long outbox are less frequent: the time between two is at least this multiple of their duration. */
const surveyPauseFactor = 20;

/** The search for stranded messages reads both tables, so it waits until fewer messages are left. */
const strandedSearchMessagesMax = 10_000;

/** A node that stands by relays messages that are older. */
const overdueS = 0.5;

/** How often a relay tells PostgreSQL that it still waits for the history. */
const keepAliveMs = 1_000;

/** The result of one look at the outbox. */
export type Outcome = "relayed" | "empty" | "left to others";

/** Finds the next messages of the outbox and relays them. It lives as long as its connection. */
export class OutboxReader {
  /** Undefined while this node stands by. */
  stats: OutboxStats | undefined;
  readonly #host: OutboxHost;
  readonly #tables: OutboxTables;
  readonly #attendance: Attendance | undefined;
  readonly #cursor = new Cursor();
  #nextSurveyMs = 0;
  readonly #loggedOnce = new Set<string>();

  constructor(host: OutboxHost, tables: OutboxTables, attendance: Attendance | undefined) {
    this.#attendance = attendance;
    this.#host = host;
    this.#tables = tables;
  }

  /** Relays a batch, if a message waits. */
  async relayNext(): Promise<Outcome> {
    if (this.#host.clock.monotonic() >= this.#nextSurveyMs) await this.#survey();

    const { ageS, isFloorLost } = await this.#tables.peek(this.#cursor.floor);
    // Until the next survey, each search would begin at the start.
    if (isFloorLost) this.#nextSurveyMs = 0;

    return ageS === undefined ? "empty" : this.#relayBatch();
  }

  /** Relays a batch, if the first node has left it waiting. */
  async relayOverdue(): Promise<Outcome> {
    this.stats = undefined;

    const { ageS } = await this.#tables.peek(this.#cursor.floor);
    if (ageS === undefined) return "empty";

    return ageS > overdueS ? this.#relayBatch() : "left to others";
  }

  /** Looks at the whole outbox: counts it, moves the cursor, and finds stranded messages. */
  async #survey(): Promise<void> {
    const { clock } = this.#host;
    const startMs = clock.monotonic();

    const survey = await this.#tables.survey();
    this.stats = survey.stats;
    this.#cursor.onSurvey(survey);

    if (survey.mayHideRows)
      this.#warnOnce("row level security can hide messages of the outbox", { fix: rowSecurityFix });
    else if (survey.stats.messages < strandedSearchMessagesMax) await this.#adoptStranded();

    const endMs = clock.monotonic();
    this.#nextSurveyMs = endMs + Math.max(surveyMs, surveyPauseFactor * (endMs - startMs));
  }

  async #adoptStranded(): Promise<void> {
    try {
      const messages = await this.#tables.adoptStranded();
      if (messages === 0) return;

      const reason = "they were written while the outbox trigger was missing or disabled";
      const fix = "keep the outbox's trigger enabled while the application writes";
      this.#host.logger.warn("messages of the outbox are sent late", { messages, reason, fix });
    } catch (cause) {
      // A role without permission for this can still relay the other messages. A lost connection fails the next statement, too.
      this.#warnOnce("stranded messages of the outbox not checked", faultOf(cause));
    }
  }

  #warnOnce(message: string, fields: Readonly<Record<string, string>>): void {
    if (this.#loggedOnce.has(message)) return;

    this.#loggedOnce.add(message);
    this.#host.logger.warn(message, fields);
  }

  async #relayBatch(): Promise<Outcome> {
    const attendance = this.#attendance;
    const taken = await this.#tables.takeBatch(
      this.#cursor.floor,
      this.#host.batchMax,
      attendance?.tables.rosterSql,
    );
    if (taken.length === 0) return "left to others";

    const { rows, strangers } = attendance?.share(taken) ?? { rows: taken, strangers: [] };
    const last = rows.at(-1);
    if (last === undefined) {
      await this.#tables.giveBack();
      return "left to others";
    }

    // If this node fails here, the rows are still there. The next relay sends them again, with the same ids.
    const { finished, rejections, failures } = await this.#keepingAlive(sendBatch(this.#host, rows));
    if (strangers.length > 0) {
      const sent = finished.filter((row) => !rejections.some(({ id }) => id === row.id));
      await attendance?.tables.copy(sent, strangers);
    }

    const transactionId = await this.#tables.finish(finished, rejections);
    if (failures.length > 0) throw failures[0];

    this.#cursor.onBatch(BigInt(last.n), transactionId);
    return "relayed";
  }

  /** Waits for `work`, and tells PostgreSQL meanwhile that this node is not suspended. */
  async #keepingAlive<T>(work: Promise<T>): Promise<T> {
    const keepAlive = new SingleFlight();
    const stop = this.#host.clock.every(keepAliveMs, () => {
      // If it fails, the next statement of the transaction does, too.
      void keepAlive.run(() => this.#tables.keepAlive().catch(() => {}));
    });

    const result = await work.finally(stop);
    await keepAlive.current;
    return result;
  }
}
