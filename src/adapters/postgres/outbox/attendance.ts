import type { Client } from "pg";
import type { ClaimIds } from "../../../cluster/claim.js";
import type { OutboxCluster, OutboxHost } from "../../../endpoint/outbox-relay.js";
import { pauseWhile } from "../../../shared/pause.js";
import {
  type Claim,
  changeClaim,
  isClaimedBySecret,
  nextClaim,
  OutboxRefusal,
  readClaim,
  readerIds,
  requireMember,
} from "./outbox-claim.js";
import { batchBytesMax, type Row } from "./outbox-tables.js";
import { parseRoster, type Reader, ReaderTables } from "./reader-tables.js";
import { sendBatch } from "./send-batch.js";
import { SoleReaders } from "./sole-readers.js";
import { SpareList } from "./spare-list.js";

/** How often a reader renews its row, and checks the claim. */
const renewMs = 1_000;

/** A silent reader is removed after the first time if it holds up the others, and otherwise after the second. */
const silentS = { blocking: 5, max: 30 };

/** A running reader has shown itself after this time. */
const presentS = 2;

/** How long a new reader waits for the others to answer, and then for the messages that they have just sent. */
const meetingMs = { answers: 250, messages: 100 };

/** What outlasts the connections of a relay. */
export interface Standing {
  /** Whether the node has been ready, so that it can have clients. */
  isServing: boolean;
  /** Whether it has found out that it may not read the outbox. */
  isRefused: boolean;
  /** When it last renewed its place, or else when it started. Monotonic. */
  renewedAtMs: number;
  hasBeenMember: boolean;
  /** Whether the claim has had this node's id. A secondary cluster is a member before that. */
  hasJoined: boolean;
  /** Whether the last look has found readers that the engine doesn't reach. */
  hasStrangers: boolean;
}

/** The part of a batch that may be sent now, and the readers that need copies of it. */
export interface Share {
  readonly rows: readonly Row[];
  readonly strangers: readonly string[];
}

/**
 * Keeps the readers of one outbox from taking messages away from each other. It lives as long as its connection.
 *
 * Each reader has a row. Whoever deletes a message leaves a copy for each stranger: a reader that its engine doesn't reach. A reader
 * has at most one batch of copies, so a history that it shares with the sender still knows their ids. A role that can't use these
 * tables reads only while there is no stranger.
 */
export class Attendance {
  readonly tables: ReaderTables;
  readonly #client: Client;
  readonly #host: OutboxHost;
  readonly #cluster: OutboxCluster;
  readonly #claimIds: ClaimIds;
  readonly #standing: Standing;
  readonly #schema: string;
  /** Undefined: not admitted. Times are monotonic. */
  #admittedAtMs: number | undefined = undefined;
  #nextRenewalMs = 0;
  #holdsUntilMs = 0;
  #hasCopies = false;
  readonly #sole: SoleReaders;

  constructor(client: Client, host: OutboxHost, cluster: OutboxCluster, standing: Standing, schema: string) {
    this.tables = new ReaderTables(client, schema, cluster.readerId);
    this.#sole = new SoleReaders(new SpareList(client, schema, cluster.readerId), host, cluster, schema);
    this.#client = client;
    this.#host = host;
    this.#cluster = cluster;
    this.#claimIds = readerIds(cluster);
    this.#standing = standing;
    this.#schema = schema;
  }

  /** Call it before each look at the outbox. Rejects with an {@link OutboxRefusal} if this node may not read it. */
  async checkIn(): Promise<void> {
    const nowMs = this.#host.clock.monotonic();
    if (this.#admittedAtMs !== undefined && nowMs < this.#nextRenewalMs) return;

    const wasAdmitted = this.#admittedAtMs !== undefined;
    if (!wasAdmitted) await this.#admit();
    // The role may have got its grants, so that a second instance can start.
    else if (!this.tables.isListed) await this.tables.inspect(false);

    const { claim, readers, spare } = await this.tables.renew();
    await this.#keepClaim(claim);

    const standing = this.#standing;
    const { isListed } = this.tables;
    const wasReplaced = this.#sole.wasReplaced(spare, isListed, this.#awayS);
    // A node that was frozen finds out only here that another reader has taken its place.
    if (wasReplaced && (wasAdmitted || this.#sole.hasRival(spare, isListed))) await this.#admit();

    // Before the writes, because a stall in them is time away too.
    const renewedAtMs = this.#host.clock.monotonic();
    if (isListed) await this.#review(readers);
    await this.#sole.renew(spare, isListed);
    if (standing.isServing && (wasReplaced || standing.isRefused)) this.#reportGap();

    standing.isRefused = false;
    standing.renewedAtMs = renewedAtMs;
    this.#nextRenewalMs = renewedAtMs + renewMs;
  }

  get #awayS(): number {
    return (this.#host.clock.monotonic() - this.#standing.renewedAtMs) / 1_000;
  }

  /** Milliseconds until `checkIn` is due. */
  get dueInMs(): number {
    // A timer can fire a little early.
    return Math.max(this.#nextRenewalMs - this.#host.clock.monotonic(), 0) + 2;
  }

  async leave(): Promise<void> {
    await this.#sole.leave();
    if (this.tables.isListed) await this.tables.remove(this.#cluster.readerId);
  }

  /** Sends the copies that wait for this reader. Resolves with whether there were any. */
  async sendCopies(): Promise<boolean> {
    if (!this.tables.isListed || !(this.#hasCopies || this.#standing.hasStrangers)) return false;

    const rows = await this.tables.copies(batchBytesMax);
    this.#hasCopies = rows.length > 0;
    if (rows.length === 0) return false;

    const { finished, failures } = await sendBatch({ ...this.#host, send: this.#cluster.sendHere }, rows);
    await this.tables.deleteCopies(finished);
    if (failures.length > 0) throw failures[0];
    return true;
  }

  /** Decides by the roster in the batch's first row. Throws an {@link OutboxRefusal}. */
  share(rows: readonly Row[]): Share {
    const { readerId } = this.#cluster;
    const { claim, readers, spare } = parseRoster(rows[0]?.roster);
    requireMember(claim, this.#claimIds, this.#schema);

    const strangers = this.#note(readers);
    // This batch would overtake the copies of a reader that it reaches.
    const wouldOvertake = readers.some(
      (one) =>
        one.copies > 0 && (one.id === readerId || (!strangers.includes(one) && one.silentS <= presentS)),
    );
    // After a stall, the reader that has replaced this one may have stopped answering.
    const { isListed } = this.tables;
    const wouldTakeAway =
      this.#sole.hasRival(spare, isListed) || this.#sole.wasReplaced(spare, isListed, this.#awayS);
    const mustWait = wouldOvertake || wouldTakeAway || this.#host.clock.monotonic() < this.#holdsUntilMs;
    const room = this.#host.batchMax - Math.max(0, ...strangers.map(({ copies }) => copies));

    return {
      rows: mustWait ? [] : rows.slice(0, Math.max(0, room)),
      strangers: strangers.map(({ id }) => id),
    };
  }

  async #admit(): Promise<void> {
    const standing = this.#standing;
    this.#admittedAtMs = undefined;
    requireMember(await readClaim(this.#client, this.#schema), this.#claimIds, this.#schema);

    // Later, missing tables mean that a restore is running.
    await this.tables.inspect(!standing.hasBeenMember);
    await this.#sole.admit(
      this.tables.isListed,
      standing.hasBeenMember && !standing.isRefused ? this.#awayS : undefined,
    );
    this.#admittedAtMs = this.#host.clock.monotonic();
  }

  async #keepClaim(seen: Claim): Promise<void> {
    const next = (claim: Claim): Claim => {
      requireMember(claim, this.#claimIds, this.#schema);
      if (!isClaimedBySecret(claim) && !this.#cluster.mayClaim()) return undefined;
      return nextClaim(claim, this.#claimIds, this.#standing.hasJoined);
    };

    try {
      const claim = next(seen) === undefined ? seen : await changeClaim(this.#client, this.#schema, next);
      this.#standing.hasJoined ||= claim?.some((id) => id === this.#claimIds.own) === true;
      this.#standing.hasBeenMember = true;
    } catch (cause) {
      this.#admittedAtMs = undefined;
      if (cause instanceof OutboxRefusal) await this.leave();
      throw cause;
    }
  }

  async #review(readers: readonly Reader[]): Promise<void> {
    const { clock, batchMax } = this.#host;
    const { readerId } = this.#cluster;
    const hadStrangers = this.#standing.hasStrangers;
    const isMissing = !readers.some(({ id }) => id === readerId);

    if (this.#note(readers).length > 0) this.#cluster.ask();
    if (isMissing) {
      await this.#meet(readers);
      await this.tables.add();
      // A crash of the database empties the list, so the others need time to return.
      if (hadStrangers) this.#holdsUntilMs = clock.monotonic() + presentS * 1_000;
      const hasRunningStranger = this.#note(readers).some(({ silentS }) => silentS <= presentS);
      if (this.#standing.isServing && (hadStrangers || hasRunningStranger)) this.#reportGap();
    }

    // After an outage of the database, all readers look silent.
    const connectedS = (clock.monotonic() - (this.#admittedAtMs ?? 0)) / 1_000;
    for (const reader of readers) {
      const limitS = reader.copies >= batchMax ? silentS.blocking : silentS.max;
      const isGone = reader.id !== readerId && Math.min(reader.silentS, connectedS) > limitS;
      if (isGone) await this.tables.remove(reader.id, limitS);
    }
  }

  #reportGap(): void {
    this.#host.logger.error("this node may have missed messages of the outbox", {
      reason: "it had no place among the readers while one of them wasn't linked to it",
      fix: "connect all nodes that read this outbox with one engine",
    });
    this.#cluster.tellGap();
  }

  /** Until two linked readers have heard each other, each would leave copies for the other, and both would relay. */
  async #meet(readers: readonly Reader[]): Promise<void> {
    const { clock } = this.#host;
    const present = readers.filter((one) => one.silentS <= presentS);
    if (present.length === 0) return;

    await pauseWhile(clock, meetingMs.answers, () => present.some(({ id }) => !this.#cluster.reaches(id)));
    this.#note(readers);
    this.#holdsUntilMs = clock.monotonic() + meetingMs.messages;
  }

  /** Returns the strangers. */
  #note(readers: readonly Reader[]): Reader[] {
    const cluster = this.#cluster;
    const strangers = readers.filter(({ id }) => id !== cluster.readerId && !cluster.reaches(id));

    this.#standing.hasStrangers = strangers.length > 0;
    this.#hasCopies ||= readers.some(({ id, copies }) => id === cluster.readerId && copies > 0);
    return strangers;
  }
}
