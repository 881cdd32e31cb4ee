import type { OutboxCluster, OutboxHost } from "../../../endpoint/outbox-relay.js";
import { pause } from "../../../shared/pause.js";
import { installCommand } from "../connection/postgres-errors.js";
import { OutboxRefusal } from "./outbox-claim.js";
import type { SpareEntry, SpareList, SpareState } from "./spare-list.js";

/** A running reader renews its row every second. */
const presentS = 2.5;

/** How often a new reader looks, how long an unlisted one gives the listed ones to answer, and when it gives up. */
export const admissionMs = { gap: 250, answers: 1_500, max: 3_500 };

/** A reader that the engine doesn't reach is running, and no copies can be left for it. */
export class StrangerRefusal extends OutboxRefusal {}

/** Lets a role that can't leave copies read only while its engine reaches all other readers. It lives as long as its connection. */
export class SoleReaders {
  readonly #list: SpareList;
  readonly #host: OutboxHost;
  readonly #cluster: OutboxCluster;
  readonly #schema: string;
  #hasRow = false;
  /** Since when a rival is present. Monotonic. */
  #rivalSinceMs: number | undefined = undefined;

  constructor(list: SpareList, host: OutboxHost, cluster: OutboxCluster, schema: string) {
    this.#list = list;
    this.#host = host;
    this.#cluster = cluster;
    this.#schema = schema;
  }

  /** Whether a reader is running from which this one would take messages away. */
  hasRival(entries: readonly SpareEntry[], isListed: boolean): boolean {
    return this.#others(entries).some(
      ({ id, state }) =>
        (state === "unlisted" || (state === "listed" && !isListed)) && !this.#cluster.reaches(id),
    );
  }

  #others(entries: readonly SpareEntry[]): SpareEntry[] {
    return entries.filter(({ id, silentS }) => id !== this.#cluster.readerId && silentS <= presentS);
  }

  /**
   * Rejects with a {@link StrangerRefusal}. Resolves with false if this reader is unlisted and has no row, so that a stranger may have
   * read in its place.
   */
  async admit(isListed: boolean): Promise<boolean> {
    const entries = await this.#list.read();
    this.#hasRow = entries.some(({ id, state }) => id === this.#cluster.readerId && state !== "waiting");
    if (this.#hasRow || (isListed && entries.length === 0)) return true;

    await this.#waitForTurn(isListed);
    return isListed || this.#others(entries).some(({ id }) => this.#cluster.reaches(id));
  }

  /** It waits, because a reader that was just killed looks like one that runs. */
  async #waitForTurn(isListed: boolean): Promise<void> {
    const { clock } = this.#host;
    const sinceMs = clock.monotonic();
    const decide = (entries: readonly SpareEntry[]): SpareState => {
      const hasAnswers = isListed || clock.monotonic() >= sinceMs + admissionMs.answers;
      if (!hasAnswers || this.hasRival(entries, isListed)) return "waiting";
      return isListed ? "listed" : "unlisted";
    };

    this.#hasRow = true;
    while ((await this.#list.apply(decide, presentS)) === "waiting") {
      if (clock.monotonic() >= sinceMs + admissionMs.max) {
        await this.leave();
        throw new StrangerRefusal(strangerMessage(this.#schema));
      }

      this.#cluster.ask();
      await pause(clock, admissionMs.gap);
    }
  }

  /** Call it every second. Resolves with false if this reader must be admitted again. */
  async renew(entries: readonly SpareEntry[], isListed: boolean): Promise<boolean> {
    this.#followRivals(this.hasRival(entries, isListed));

    if (isListed && this.#others(entries).every(({ state }) => state === "listed")) {
      await this.leave();
      return true;
    }

    this.#hasRow = true;
    return this.#list.renew(isListed ? "listed" : "unlisted");
  }

  async leave(): Promise<void> {
    if (this.#hasRow) await this.#list.leave();
    this.#hasRow = false;
  }

  /** A mesh can split after both readers were admitted. The messages then wait, and the node keeps its clients. */
  #followRivals(hasRival: boolean): void {
    const { clock, logger } = this.#host;
    this.#rivalSinceMs = hasRival ? (this.#rivalSinceMs ?? clock.monotonic()) : undefined;
    if (this.#rivalSinceMs === undefined) return;

    this.#cluster.ask();
    if (clock.monotonic() > this.#rivalSinceMs + presentS * 1_000)
      logger.error("outbox not relayed", { reason: strangerMessage(this.#schema) });
  }
}

function strangerMessage(schema: string): string {
  return [
    `Another instance reads the outbox in the schema ${schema}. It isn't linked to this one, so each would get only some messages.`,
    "Their role may not use the tables that pass messages between them.",
    `Run "${installCommand(schema)}" and then: grant select, insert, update, delete, truncate on all tables in schema ${schema} to ROLE.`,
    "Or stop the other instance, and give all instances the same engine.",
  ].join(" ");
}
