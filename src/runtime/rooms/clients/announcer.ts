import { placeOf } from "../../../core/rooms/history-id.js";
import type { Commit, RoomBroadcast, RoomRecord } from "../../../core/rooms/record.js";
import { Broadcast } from "../../delivery/broadcast.js";
import type { RoomHost } from "../room-host.js";
import type { KnownDiff, Members } from "./members.js";
import { type Audience, Output, type Step } from "./output.js";

/** A step from one known record to a later one. */
export interface Advance {
  /** Undefined: the store has no record. */
  readonly record: RoomRecord | undefined;
  /** The commits that lead to it, the oldest first. */
  readonly commits: readonly Commit[];
  /** True: they do not follow the record before. The log has dropped some, or the store has lost what it had answered. */
  readonly hasGap: boolean;
  readonly diff?: KnownDiff | undefined;
}

/** Tells this node's clients of the commits of a room: first the broadcasts, then the state, then the replies. */
export class Announcer implements Audience {
  readonly #topic: string;
  readonly #members: Members;
  readonly #host: RoomHost;
  readonly #output: Output;
  /** The version of the newest record that was announced. */
  #version = 0;

  constructor(topic: string, members: Members, host: RoomHost) {
    this.#topic = topic;
    this.#members = members;
    this.#host = host;
    this.#output = new Output(host.context.clock, this);

    host.pubsub.history?.gates.set(topic, this.#output);
  }

  get isIdle(): boolean {
    return this.#output.isEmpty;
  }

  get hasClients(): boolean {
    return this.#members.size > 0;
  }

  get isFollowed(): boolean {
    return this.#members.isFollowed;
  }

  announce({ record, commits, hasGap, diff }: Advance, reply: () => void): void {
    const cause = "the store has lost data, or this node could not reach it for minutes";
    const steps = hasGap ? [() => this.#reportGap(cause)] : this.#broadcastSteps(commits);
    steps.push(() => this.#showState(record, diff), reply);

    this.#version = record?.version ?? 0;
    this.#output.add(steps, this.#version);
  }

  /** Calls `done` when all that was announced so far is sent. */
  whenSent(done: () => void): void {
    this.#output.add([done], this.#version);
  }

  misordered(): void {
    this.#reportGap("the history has not delivered a broadcast of the room in time");
  }

  close(): void {
    this.#output.flush();
    this.#host.pubsub.history?.gates.delete(this.#topic);
  }

  #broadcastSteps(commits: readonly Commit[]): Step[] {
    const steps: Step[] = [];

    for (const commit of commits) {
      for (const broadcast of commit.broadcasts) steps.push(...this.#stepsOf(broadcast));

      // The room has begun anew since. After the newest commit, `#showState` does this.
      if (commit.endsRoom && commit !== commits.at(-1)) steps.push(() => this.#members.dismiss("ended"));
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
    this.#members.reportGap();
    if (!this.hasClients) return;

    counters.losses_total++;
    logger.warn("clients of a room have missed commits", { topic: this.#topic, cause });
  }

  #showState(record: RoomRecord | undefined, diff: KnownDiff | undefined): void {
    const members = this.#members;
    if (record === undefined) return;

    if (record.stateVersion > members.definition.stateVersion) {
      members.dismiss(record.status === "open" ? "outdated" : "ended");
      return;
    }

    // The clients of a room that ends still get its last state.
    if (record.state !== null || record.status === "open") members.show(record, diff);
    if (record.status === "ended") members.dismiss("ended");
  }
}
