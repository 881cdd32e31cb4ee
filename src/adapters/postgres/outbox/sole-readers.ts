import type { OutboxCluster, OutboxHost } from "../../../endpoint/outbox-relay.js";
import { pause } from "../../../shared/pause.js";
import { OutboxRefusal } from "./outbox-claim.js";
import { grantsFix, type SpareEntry, type SpareList, type SpareState } from "./spare-list.js";

/** A running reader shows itself within this time, because it renews or answers every second. */
const presentS = 2.5;

/** How often a new reader looks, and when it gives up. */
export const admissionMs = { gap: 250, max: 3_500 };

/** A reader that the engine doesn't reach is running, and no copies can be left for it. */
export class StrangerRefusal extends OutboxRefusal {}

/** Lets a role that can't leave copies read only while its engine reaches all other readers. It lives as long as its connection. */
export class SoleReaders {
  readonly #list: SpareList;
  readonly #host: OutboxHost;
  readonly #cluster: OutboxCluster;
  readonly #schema: string;
  /** What this reader's row says. Undefined: it has none, or has left. */
  #state: SpareState | undefined = undefined;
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
    return entries.some((entry) => this.#isPresent(entry) && this.#isRival(entry, isListed));
  }

  /** Whether such a reader may have taken this one's place during the `awayS` since its last renewal. */
  wasReplaced(entries: readonly SpareEntry[], isListed: boolean, awayS: number): boolean {
    return (
      awayS > presentS && entries.some((entry) => entry.silentS < awayS && this.#isRival(entry, isListed))
    );
  }

  #isRival({ id, state }: SpareEntry, isListed: boolean): boolean {
    const getsNoCopies = state === "unlisted" || (state === "listed" && !isListed);
    return getsNoCopies && id !== this.#cluster.readerId && !this.#cluster.reaches(id);
  }

  #isPresent({ id, hasLeft, silentS }: SpareEntry): boolean {
    return id !== this.#cluster.readerId && !hasLeft && silentS <= presentS;
  }

  /**
   * Rejects with an {@link OutboxRefusal}. A reader that returns after `awayS` goes first, unless it was replaced. A new one waits for
   * answers, and for a rival to fall silent, because one that was just killed looks like one that runs.
   */
  async admit(isListed: boolean, awayS: number | undefined): Promise<void> {
    const entries = await this.#list.read();
    const goesFirst = awayS !== undefined && !this.wasReplaced(entries, isListed, awayS);
    const needsAnswers =
      !goesFirst && (!isListed || entries.some((one) => one.state === "unlisted" && !one.hasLeft));
    if (!needsAnswers && !this.hasRival(entries, isListed)) return;

    const { clock } = this.#host;
    const sinceMs = clock.monotonic();
    const decide = (latest: readonly SpareEntry[]): SpareState => {
      const lacksAnswers = needsAnswers && clock.monotonic() < sinceMs + presentS * 1_000;
      if (lacksAnswers || this.hasRival(latest, isListed)) return "waiting";
      return isListed ? "listed" : "unlisted";
    };

    for (;;) {
      this.#state = await this.#list.apply(decide);
      if (this.#state !== "waiting") return;

      if (clock.monotonic() >= sinceMs + admissionMs.max) {
        await this.leave();
        throw new StrangerRefusal(strangerMessage(this.#schema));
      }
      this.#cluster.ask();
      await pause(clock, admissionMs.gap);
    }
  }

  /** Call it every second. */
  async renew(entries: readonly SpareEntry[], isListed: boolean): Promise<void> {
    this.#followRivals(this.hasRival(entries, isListed));

    const isAsked = entries.some((entry) => this.#isPresent(entry) && entry.state !== "listed");
    if (isListed && !isAsked) return this.leave();

    this.#state = isListed ? "listed" : "unlisted";
    await this.#list.write(this.#state, false);
  }

  async leave(): Promise<void> {
    if (this.#state === "waiting") await this.#list.remove();
    else if (this.#state !== undefined) await this.#list.write(this.#state, true);
    this.#state = undefined;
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
    grantsFix(schema),
    "Or stop the other instance, and give all instances the same engine.",
  ].join(" ");
}
