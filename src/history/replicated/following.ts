import type { Position } from "../position.js";
import { catchUpFrames, LogAssembler } from "./catch-up.js";
import type { Log, TopicFrame } from "./frames.js";
import type { NodeContext, Role, RoleTopic } from "./role.js";

/** This node follows the leader of a topic. It takes entries from no other node. */
export class Following implements Role {
  readonly leader: string;
  readonly #topic: RoleTopic;
  readonly #node: NodeContext;
  readonly #assembler = new LogAssembler();
  /** The term that this node has consented to. Undefined if the leader has not asked. */
  #epoch: string | undefined;
  /** reported: this node waits for what it lacks. admitted: it gets each new entry. */
  #stage: "reported" | "admitted" = "reported";

  constructor(topic: RoleTopic, node: NodeContext, leader: string) {
    this.leader = leader;
    this.#topic = topic;
    this.#node = node;
    this.report();
  }

  get isReady(): boolean {
    return this.#stage === "admitted";
  }

  get canServe(): boolean {
    return this.isReady;
  }

  get isIdle(): boolean {
    return this.isReady;
  }

  /** The leader has sent an admitted follower all that it has. But a node that this one isn't linked with may have taken over. */
  mayReceive(): boolean {
    return !this.#node.cluster.isComplete;
  }

  /** Tells the leader what this node has. The log does not change until the leader has answered. */
  report(): void {
    const topic = this.#topic;
    this.#stage = "reported";
    this.#node.announcer.update(this.leader);

    const at = topic.log?.last;
    topic.send(this.leader, {
      kind: "follow",
      epoch: this.#epoch,
      isMember: true,
      at,
      entries: topic.tailEntries,
    });
  }

  publish(id: string, data: Uint8Array): void {
    this.#topic.send(this.leader, { kind: "push", id, data });
  }

  receive(peer: string, frame: TopicFrame): void {
    if (peer !== this.leader) return;

    if (frame.kind === "log") this.#onLog(frame);
    else if (frame.kind === "lead") this.#onLead(frame.epoch);
    else if (frame.kind === "fetch") this.#onFetch(frame.at);
  }

  end(): void {
    const isLinked = this.#node.cluster.isLinked(this.leader);
    if (isLinked) this.#topic.send(this.leader, { kind: "leave", at: this.#topic.log?.last });
  }

  #onLead(epoch: string): void {
    // Links lose nothing, so one answer is enough.
    if (epoch === this.#epoch) return;
    this.#epoch = epoch;
    this.report();
  }

  #onFetch(at: Position | undefined): void {
    const { log } = this.#topic;
    if (log === undefined) return;
    for (const frame of catchUpFrames(undefined, log, at)) this.#topic.send(this.leader, frame);
  }

  #onLog(frame: Log): void {
    const isOfTerm = frame.epoch !== undefined && frame.epoch === (this.#epoch ?? frame.epoch);
    const log = isOfTerm ? this.#assembler.add(frame) : undefined;
    if (log === undefined) return;

    const topic = this.#topic;
    // The answer to a report repeats the entries that were sent before the report arrived.
    if (this.#stage === "reported" && !log.isCatchUp) {
      topic.waitedAfter = Math.min(topic.waitedAfter, log.after.offset);
      return;
    }

    const last = topic.merge(log);
    if (last === undefined) {
      this.report();
      return;
    }
    if (log.isConfirmed) topic.send(this.leader, { kind: "ack", at: last });
    if (this.#stage === "admitted") return;

    // The leader has decided what becomes of the tail.
    topic.tail = undefined;
    this.#stage = "admitted";
    topic.onReady();
  }
}
