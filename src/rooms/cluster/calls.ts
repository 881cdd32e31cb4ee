import { Buffer } from "node:buffer";
import type { Cancel } from "../../shared/clock.js";
import type { Reply } from "../../shared/result.js";
import { TransitMap } from "../../shared/transit-map.js";
import { fromStored } from "../commit/stored-reply.js";
import { failures } from "../failures.js";
import { type ActionCall, heapBytesOf, isRefusable, type Operation } from "../operations.js";
import type { StoredReply } from "../record.js";
import type { RoomContext } from "../room-context.js";

/** The shortest and the longest time that an owner has for a reply. Then the operation goes to another node. */
const TAKEOVER_MS_MIN = 500;
const TAKEOVER_MS_MAX = 4_000;

/** Within those bounds, the owner has this many times what replies have taken lately. A second writer would only slow a busy room down. */
const PATIENCE = 4;

/** Maximum bytes of the payloads and assigns in a group of several actions. A group must fit into one message between nodes. */
const GROUP_BYTES_MAX = 100_000;

/** A writer has not answered in time. */
export interface Silence {
  readonly node: string;
  /** How often these operations have timed out, from 1. */
  readonly count: number;
}

/** Sends a group to a writer, and returns the name of that node. If no node takes the group, it returns the reply. */
type Send = (operations: readonly Operation[], silence: Silence | undefined) => string | Reply;

/** Operations that travel in one message, also when they are sent again. So no writer gets one of them without those before it. */
interface Group {
  /** The calls without a reply, in their order. */
  readonly unanswered: Call[];
  readonly beganAtMs: number;
  /** How often a writer has not answered in time. */
  timeouts: number;
  cancelTimer: Cancel;
}

interface Call {
  readonly operation: Operation;
  readonly bytes: number;
  readonly group: Group;
  readonly reply: Promise<Reply>;
  readonly resolve: (reply: Reply) => void;
}

/** The operations of this node that wait for their replies. Each one is sent again until a commit answers it, or its time is over. */
export class Calls {
  readonly #send: Send;
  readonly #context: RoomContext;
  readonly #calls = new TransitMap<string, Call>();
  /** `waitingMax` counts a group once, so that the groups of some clients do not get the actions of others refused. */
  #groupCount = 0;
  /** A moving average of the time until a reply. */
  #replyMs = 0;
  #bytes = 0;

  constructor(context: RoomContext, send: Send) {
    this.#send = send;
    this.#context = context;
  }

  get size(): number {
    return this.#calls.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Never rejects. */
  call(operation: Operation): Promise<Reply> {
    return Promise.resolve(this.#callOrRefuse(operation));
  }

  #callOrRefuse(operation: Operation): Promise<Reply> | Reply {
    const waiting = this.#calls.get(operation.id);
    if (waiting !== undefined) return waiting.reply;
    if (this.#groupCount >= this.#context.options.waitingMax) return this.#refuseAsBusy();
    if (isRefusable(operation) && !this.#context.memory.takesActions(0)) return failures.busy;

    const writer = this.#send([operation], undefined);
    return typeof writer === "string" ? this.#add(operation, this.#beginGroup(writer)) : writer;
  }

  /**
   * Calls as many of the actions as fit into one group, and at least the first. Returns their replies, which never reject.
   * The actions MUST have the same deadline: otherwise a writer could drop one, and run the next.
   */
  callGroup(actions: readonly ActionCall[]): Promise<Reply>[] {
    const fitting = this.#fitting(actions);
    const writer = fitting.length > 1 ? this.#send(fitting, undefined) : undefined;
    if (typeof writer !== "string") return actions.slice(0, 1).map((first) => this.call(first));

    const group = this.#beginGroup(writer);
    return fitting.map((action) => this.#add(action, group));
  }

  /** A commit has this reply. It may be for a call of another node. */
  answer(stored: StoredReply): void {
    const [id] = stored;
    const call = this.#calls.get(id);
    if (call === undefined) return;

    const tookMs = this.#context.clock.monotonic() - call.group.beganAtMs;
    this.#replyMs += (tookMs - this.#replyMs) / 8;
    this.#settle(call, fromStored(stored));
  }

  /** A writer has not taken these operations. That settles them, unless another writer has got them, too. */
  refuse(ids: readonly string[], reply: Reply): void {
    for (const id of ids) {
      const call = this.#calls.get(id);
      if (call?.group.timeouts === 0) this.#settle(call, reply);
    }
  }

  /** Chooses the writers anew. Call it only before any operation has run, because it fails those that no node has the code for. */
  chooseAgain(): void {
    for (const group of new Set([...this.#calls.values()].map((call) => call.group))) {
      if (this.#send(operationsOf(group), undefined) !== failures.outdatedNode) continue;

      this.#fail(group, failures.outdatedNode);
    }
  }

  /** Fails all calls, because the node stops. */
  abandon(): void {
    for (const call of this.#calls.values()) this.#settle(call, failures.unavailable);
  }

  /** The actions at the start of the list that can form a new group. */
  #fitting(actions: readonly ActionCall[]): ActionCall[] {
    if (actions.length === 1 || !this.#context.memory.takesStates) return [];

    const spare = Math.floor(this.#context.options.waitingMax / 2) - this.#calls.size;
    const fitting = new Map<string, ActionCall>();
    let bytes = 0;

    for (const action of actions) {
      // A retried action may still wait in the group of an earlier connection. A new group could overtake that one.
      const isWaiting = this.#calls.get(action.id) !== undefined || fitting.has(action.id);
      bytes += Buffer.byteLength(action.payload) + Buffer.byteLength(action.assigns);
      if (isWaiting || fitting.size >= spare || bytes > GROUP_BYTES_MAX) break;

      fitting.set(action.id, action);
    }
    return [...fitting.values()];
  }

  #beginGroup(writer: string): Group {
    const beganAtMs = this.#context.clock.monotonic();
    const group: Group = { unanswered: [], beganAtMs, timeouts: 0, cancelTimer: () => {} };

    this.#groupCount++;
    this.#awaitReplies(group, writer, beganAtMs);
    return group;
  }

  #add(operation: Operation, group: Group): Promise<Reply> {
    let resolve: Call["resolve"] = () => {};
    const reply = new Promise<Reply>((given) => {
      resolve = given;
    });

    const call = { operation, bytes: heapBytesOf(operation), group, reply, resolve };
    this.#calls.set(operation.id, call);
    this.#hold(call.bytes);
    group.unanswered.push(call);
    return reply;
  }

  #awaitReplies(group: Group, writer: string, nowMs: number): void {
    const { clock, options } = this.#context;
    const leftMs = group.beganAtMs + options.timeoutMs - nowMs;
    const takeoverMs = Math.min(Math.max(this.#replyMs * PATIENCE, TAKEOVER_MS_MIN), TAKEOVER_MS_MAX);

    group.cancelTimer =
      leftMs <= takeoverMs
        ? clock.after(Math.max(leftMs, 0), () => this.#fail(group, failures.unavailable))
        : clock.after(takeoverMs, () => this.#sendAgain(group, writer));
  }

  #sendAgain(group: Group, silent: string): void {
    group.timeouts++;

    const writer = this.#send(operationsOf(group), { node: silent, count: group.timeouts });

    // A refusal is no answer now, because the silent node may still commit the group.
    this.#awaitReplies(group, typeof writer === "string" ? writer : silent, this.#context.clock.monotonic());
  }

  #fail(group: Group, reply: Reply): void {
    for (const call of [...group.unanswered]) this.#settle(call, reply);
  }

  #settle(call: Call, reply: Reply): void {
    const { operation, bytes, group } = call;
    this.#calls.delete(operation.id);
    this.#hold(-bytes);
    group.unanswered.splice(group.unanswered.indexOf(call), 1);
    call.resolve(reply);
    if (group.unanswered.length > 0) return;

    group.cancelTimer();
    this.#groupCount--;
  }

  #hold(bytes: number): void {
    this.#bytes += bytes;
    this.#context.memory.hold(bytes);
  }

  #refuseAsBusy(): Reply {
    const { logger, options } = this.#context;
    logger.warn("room refused an action", {
      limit: "rooms.waitingMax",
      max: options.waitingMax,
      fix: "check the store's latency, split the room, or raise rooms.waitingMax",
    });
    return failures.busy;
  }
}

function operationsOf({ unanswered }: Group): Operation[] {
  return unanswered.map(({ operation }) => operation);
}
