import type { Caller } from "../../channels/client-identity.js";
import { bytesOf, toObjectJson } from "../../channels/delivery/payload.js";
import { checkRoomEvent } from "../../channels/delivery/reserved-names.js";
import { roomEvents } from "../../channels/protocol/room.js";
import type { MembersDefinition, RoomDefinition, UntypedRoom } from "../../channels/room-definition.js";
import { copyText } from "../../shared/copy-text.js";
import type { CallbackKind } from "../../shared/error-hook.js";
import { SimurghError } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import { requireSync } from "../../shared/result.js";
import { idOf, KEY_LENGTH_MAX, KeyTooLong } from "../jobs/attempts.js";
import { visibleOf } from "../members/members.js";
import type { Job, RoomMember } from "../record.js";
import type { RoomContext } from "../room-context.js";
import type { Member } from "../room-types.js";
import type { Watcher } from "../state/state.js";
import { reportLoss } from "./crashes.js";
import type { KeyedList } from "./keyed-list.js";
import { encodeOutput } from "./output.js";

/** What a callback has asked for, besides the new state. */
export interface Effects {
  /** The payloads are JSON text. */
  readonly broadcasts: { readonly event: string; readonly payload: string }[];
  /** By the id of the job. Undefined cancels it. */
  readonly jobs: Map<string, Job | undefined>;
  /** The members that have left. */
  readonly left: RoomMember[];
  /** Bytes of the broadcasts. Once they're above the scene's limit, later ones aren't encoded. */
  broadcastBytes: number;
  endsRoom: boolean;
}

export function hasEffects({ broadcasts, jobs, left, endsRoom }: Effects): boolean {
  return broadcasts.length > 0 || jobs.size > 0 || left.length > 0 || endsRoom;
}

/** All that a callback can read, besides the state. */
export interface Scene {
  readonly definition: RoomDefinition;
  readonly topic: string;
  readonly nowMs: number;
  /** How far `nowMs` can be behind. Timers wait this much longer, so that a node with a better estimate fires none early. */
  readonly lagMs: number;
  readonly members: Pick<KeyedList<RoomMember>, "get" | "values">;
  readonly member: Member | undefined;
  readonly caller: Caller | undefined;
  /** Maximum bytes of the broadcasts and the reply. */
  readonly outputBytesMax: number;
}

/** The `room` that one callback gets. It only records the effects: the working copy decides whether they are applied. */
export class RoomChange implements UntypedRoom {
  readonly topic: string;
  readonly now: number;
  #state: unknown;
  readonly #drafts: Watcher;
  readonly #definition: RoomDefinition;
  readonly #scene: Scene;
  readonly #context: RoomContext;
  /** Undefined after the callback has returned. */
  #effects: Effects | undefined = {
    broadcasts: [],
    jobs: new Map(),
    left: [],
    broadcastBytes: 0,
    endsRoom: false,
  };
  /** Undefined until the callback reads them. */
  #members: readonly Member[] | undefined = undefined;

  constructor(scene: Scene, state: unknown, drafts: Watcher, context: RoomContext) {
    this.#context = context;
    this.#scene = scene;
    this.#definition = scene.definition;
    this.topic = scene.topic;
    this.#state = state;
    this.#drafts = drafts;
    this.now = scene.nowMs;
  }

  /** The node's logger, for the actions that packages such as `simurgh/ai` add to a channel. */
  static loggerOf(room: object): Logger {
    if (#context in room) return room.#context.logger;
    throw new TypeError("not the room of an action");
  }

  /** For the same packages. Logs an error of their application that fails no callback, and passes it to `onError`. */
  static report(room: object, cause: unknown, kind: CallbackKind): void {
    if (!(#context in room)) throw new TypeError("not the room of an action");
    reportLoss(room.#context, cause, { kind, topic: room.topic });
  }

  /** For the same actions. See `ActionCall.caller`. */
  static callerOf(room: object): Caller | undefined {
    if (#scene in room) return room.#scene.caller;
    throw new TypeError("not the room of an action");
  }

  get state(): unknown {
    this.#drafts.watchInside(this.#state);
    return this.#state;
  }

  set state(state: unknown) {
    this.#drafts.watch(state);
    this.#state = state;
  }

  get members(): readonly Member[] {
    this.#requireMembers("members");
    this.#members ??= Object.freeze(this.#scene.members.values().map((one) => this.#visible(one)));
    return this.#members;
  }

  get member(): Member | undefined {
    this.#requireMembers("member");
    return this.#scene.member;
  }

  remove(member: Pick<Member, "id">): void {
    const { leave } = this.#requireMembers("remove");
    const { left } = this.#open("remove");
    if (typeof member?.id !== "string") throw new TypeError("room.remove expects one of room.members");

    const leaving = this.#scene.members.get(member.id);
    if (leaving === undefined || left.includes(leaving)) return;

    left.push(leaving);
    this.#members = Object.freeze(this.members.filter(({ id }) => id !== member.id));
    requireSync("leave", leave?.(this, this.#visible(leaving)));
  }

  broadcast(event: string, payload: object): void {
    checkRoomEvent(event);
    if (event.startsWith("phx_")) throw new TypeError(`a room cannot broadcast ${event}: phx_ is reserved`);
    if (event === roomEvents.state || event === roomEvents.diff) {
      throw new TypeError(`a room cannot broadcast ${event}: clients would mistake it for the state`);
    }
    if (bytesOf(payload) !== undefined) {
      throw new SimurghError("payload_not_object", "room.broadcast accepts a JSON object, not bytes");
    }

    const effects = this.#open("broadcast");
    const bytesLeft = this.#scene.outputBytesMax - effects.broadcastBytes;
    const { text, bytes } = encodeOutput((weightMax) => toObjectJson(payload, { weightMax }), bytesLeft);

    effects.broadcasts.push({ event, payload: text });
    effects.broadcastBytes += bytes;
  }

  after(delayMs: number, timer: string, key = ""): void {
    if (!this.#definition.timers.has(timer)) throw notDefined("timer", timer);

    const dueAtMs = delayMs <= 0 ? this.now : Math.ceil(this.now + this.#scene.lagMs + delayMs);
    if (typeof delayMs !== "number" || !Number.isSafeInteger(dueAtMs)) {
      throw new TypeError(`room.after expects a number of milliseconds first, not ${delayMs}`);
    }

    this.#add("after", { name: timer, key, dueAtMs, attempts: 0 });
  }

  start(task: string, key = ""): void {
    if (!this.#definition.tasks.has(task)) throw notDefined("task", task);
    this.#refuseSave("start", task);

    this.#add("start", { name: task, key, dueAtMs: this.now, attempts: 0 });
  }

  cancel(name: string, key = ""): void {
    const { timers, tasks } = this.#definition;
    if (!timers.has(name) && !tasks.has(name)) throw notDefined("timer", name);
    this.#refuseSave("cancel", name);

    this.#open("cancel").jobs.set(idOf({ name, key }), undefined);
  }

  end(): void {
    this.#open("end").endsRoom = true;
  }

  /** Otherwise an action that returns `room` would send the whole state to the client, past `view`. */
  toJSON(): never {
    throw new TypeError("a room cannot be sent: return the values that the client needs");
  }

  /** Ends the change. Later calls of the application throw, because they could not take effect. */
  finish(): Effects {
    const effects = this.#open("finish");
    this.#effects = undefined;
    return effects;
  }

  /** The caller's entry is `room.member` itself, so that a callback can compare the two with `===`. */
  #visible(stored: RoomMember): Member {
    const { member } = this.#scene;
    return member?.id === stored.id ? member : visibleOf(stored);
  }

  #add(call: string, job: Job): void {
    const rule = `the key of room.${call} must be a string of up to ${KEY_LENGTH_MAX} characters`;
    if (typeof job.key !== "string") throw new TypeError(rule);
    if (job.key.length > KEY_LENGTH_MAX) throw new KeyTooLong(rule);

    const stored = { ...job, key: copyText(job.key) };
    this.#open(call).jobs.set(idOf(stored), stored);
  }

  #refuseSave(call: string, name: string): void {
    if (name === this.#definition.save?.task)
      throw new TypeError(
        `room.${call} can't ${call} the save, which runs after each change: remove this call`,
      );
  }

  #requireMembers(property: string): MembersDefinition {
    if (this.#definition.members !== undefined) return this.#definition.members;
    throw new TypeError(`room.${property} needs a channel with members: add .enter(…) or .leave(…)`);
  }

  #open(call: string): Effects {
    if (this.#effects !== undefined) return this.#effects;
    throw new TypeError(`room.${call} was called after the action had returned: use a timer or a task`);
  }
}

function notDefined(kind: "timer" | "task", name: string): TypeError {
  return new TypeError(`the channel has no ${kind} ${JSON.stringify(name)}: add it with .${kind}(…)`);
}
