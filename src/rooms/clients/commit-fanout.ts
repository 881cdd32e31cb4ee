import { Broadcast } from "../../channels/delivery/broadcast.js";
import { placeOf, placeOfEnd } from "../commit/history-id.js";
import { instanceIdOf, isLastRecord } from "../instances.js";
import type { Commit, RoomBroadcast, RoomRecord } from "../record.js";
import type { RoomHost } from "../room-host.js";
import type { Clients } from "./clients.js";
import { type Audience, Output, type Step } from "./output.js";
import type { KnownDiff } from "./state-payloads.js";

/** A step from one known record to a later one. */
export interface Advance {
  /** Undefined: the store has no record. */
  readonly record: RoomRecord | undefined;
  /** The commits that lead to it, the oldest first. */
  readonly commits: readonly Commit[];
  /** True: they do not follow the record before. The log has dropped some, or the store has lost what it had answered. */
  readonly hasGap: boolean;
  /** Set if the room of the record before has ended on the way. */
  readonly missedEnd?: { readonly last?: RoomRecord } | undefined;
  readonly diff?: KnownDiff | undefined;
}

/** Tells this node's clients of the commits of a room: first the broadcasts, then the state, then the replies. */
export class CommitFanout implements Audience {
  readonly #topic: string;
  readonly #clients: Clients;
  readonly #host: RoomHost;
  readonly #output: Output;
  readonly missedEnd: () => void;
  /** The version of the newest record that `deliver` was given. */
  #version = 0;

  constructor(topic: string, clients: Clients, host: RoomHost, missedEnd: () => void) {
    this.#topic = topic;
    this.#clients = clients;
    this.#host = host;
    this.missedEnd = missedEnd;
    this.#output = new Output(host.context.clock, this);

    host.pubsub.history?.gates.set(topic, this.#output);
  }

  get isIdle(): boolean {
    return this.#output.isEmpty;
  }

  get hasClients(): boolean {
    return this.#clients.size > 0;
  }

  get isFollowed(): boolean {
    return this.#clients.isFollowed;
  }

  get instance(): string | undefined {
    const { record, isFollowed } = this.#clients;
    return isFollowed && record?.status === "open" ? instanceIdOf(record.epoch) : undefined;
  }

  get predecessors(): readonly string[] | undefined {
    return this.#clients.record?.follows;
  }

  deliver(advance: Advance, reply: () => void): void {
    const { record, hasGap, diff } = advance;
    const steps = hasGap ? this.#gapSteps(advance) : this.#broadcastSteps(advance);
    steps.push(() => this.#showState(record, diff), reply);

    this.#version = record?.version ?? 0;
    this.#output.add(steps, this.#version);
  }

  /** Calls `done` when all that `deliver` was given so far is sent. */
  whenSent(done: () => void): void {
    this.#output.add([done], this.#version);
  }

  misordered(): void {
    this.#reportGap("the history has not delivered a broadcast of the room in time");
  }

  redelivered(): void {
    const { record } = this.#clients;

    this.#reportGap("the history has forgotten a broadcast of the room, and has delivered it again");
    this.#showState(record, undefined);
  }

  close(): void {
    this.#output.flush();
    this.#host.pubsub.history?.gates.delete(this.#topic);
  }

  #gapSteps({ missedEnd }: Advance): Step[] {
    const report = () =>
      this.#reportGap("the store has lost data, or this node could not reach it for minutes");
    return missedEnd === undefined ? [report] : [report, () => this.#showEnd(missedEnd.last)];
  }

  #broadcastSteps({ record, commits, missedEnd }: Advance): Step[] {
    const steps: Step[] = [];

    for (const commit of commits) {
      for (const broadcast of commit.broadcasts) steps.push(...this.#stepsOf(broadcast));

      // The clients get all that the history has before the end.
      const last = commit === commits.at(-1) ? record : missedEnd?.last;
      const hasBoundary = last?.ending !== undefined && this.#host.pubsub.history?.has(this.#topic);
      if (commit.endsRoom && hasBoundary && last.version === commit.version)
        steps.push(placeOfEnd(commit.version));

      steps.push(() => this.#clients.reportCommitted(commit));

      const { removed } = commit;
      if (removed !== undefined) steps.push(() => this.#clients.dismissMembers(removed));

      if (commit.erasesRoom) steps.push(() => this.#showEnd(undefined));
      // After the newest commit, `#showState` does this.
      if (commit.endsRoom && commit !== commits.at(-1)) steps.push(() => this.#showEnd(missedEnd?.last));
    }
    return steps;
  }

  #stepsOf({ event, payload, historyId }: RoomBroadcast): Step[] {
    const topic = this.#topic;
    const { pubsub } = this.#host;
    if (historyId === undefined) return [() => pubsub.dispatch(Broadcast.of(topic, event, payload))];

    // During a deploy, this node may have no history for the topic. The engine then delivers the broadcast, without an id.
    const place = pubsub.history?.has(topic) ? placeOf(historyId) : undefined;
    return place === undefined ? [] : [place];
  }

  #reportGap(cause: string): void {
    const { counters, logger } = this.#host.context;
    this.#clients.reportGap();
    if (!this.hasClients) return;

    counters.losses_total++;
    logger.warn("clients of a room have missed commits", { topic: this.#topic, cause });
  }

  #showState(record: RoomRecord | undefined, diff: KnownDiff | undefined): void {
    const clients = this.#clients;

    if (record !== undefined && isLastRecord(record)) this.#showEnd(record, diff);
    else if (record?.status !== "open") clients.reportGap();
    else if (record.stateVersion > clients.definition.stateVersion) clients.dismiss("outdated");
    else clients.show(record, diff);
  }

  #showEnd(last: RoomRecord | undefined, diff?: KnownDiff): void {
    const clients = this.#clients;
    const isNewer = last !== undefined && last.stateVersion > clients.definition.stateVersion;

    if (last !== undefined && !isNewer) clients.show(last, diff);
    clients.dismiss(isNewer ? "ended by newer code" : "ended");
  }
}
