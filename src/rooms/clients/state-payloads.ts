import { shared } from "../../channels/delivery/payload.js";
import {
  type KnownBlocks,
  type RoomDiffPayload,
  type RoomPiecesPayload,
  type RoomStatePayload,
  roomEvents,
} from "../../channels/protocol/room.js";
import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Random } from "../../shared/random.js";
import { visibleOf } from "../members/members.js";
import { oncePerList } from "../once-per-list.js";
import type { LastMembers, RoomMember, RoomRecord } from "../record.js";
import type { Viewer } from "../room-types.js";
import type { Change } from "../state/changes.js";
import { type CommonContainers, diff } from "../state/diff.js";
import { isStateObject, keysIn, objectOf, plainOf, type StateValue, valueIn } from "../state/overlay.js";
import { migratedStateOf } from "../state/state.js";
import { StateText } from "./state-text.js";
import { isCommon } from "./view-json.js";
import { type ViewLosses, Views } from "./views.js";

/** The changes of a commit. They serve the clients that have the state before it, and no view. */
export interface KnownDiff {
  readonly from: StateValue | undefined;
  readonly changes: readonly Change[];
}

/** What a client gets when it has returned to the room. */
type FirstMessage = readonly [event: string, payload: object];

interface Return {
  readonly text: StateText;
  readonly request: string;
  readonly message: FirstMessage;
}

interface SharedWork {
  /** By the state that the clients see. */
  readonly wholes: Map<StateValue, object>;
  /** Also by state. Held weakly, because clients return within seconds, and a quiet room keeps its state for hours. */
  readonly lastReturns: Map<StateValue, WeakRef<Return>>;
  /** By the state that the clients see, then by the one that they had before. */
  readonly changes: Map<StateValue, Map<StateValue, object | undefined>>;
  readonly commonContainers: CommonContainers;
}

/** One state, and the payloads that are made of it. Clients that see the same object share them, so each is encoded once. */
export class StatePayloads {
  readonly record: RoomRecord;
  readonly #definition: RoomDefinition;
  readonly #knownDiff: KnownDiff | undefined;
  readonly #losses: ViewLosses;
  #views: Views | undefined = undefined;
  #viewers: ReadonlyMap<string, Viewer> | undefined = undefined;
  #sharedWork: SharedWork | undefined = undefined;
  /** The payload of `#knownDiff`, which most clients of most rooms get. */
  #knownPayload: object | undefined = undefined;

  constructor(
    definition: RoomDefinition,
    record: RoomRecord,
    knownDiff: KnownDiff | undefined,
    losses: ViewLosses,
  ) {
    this.#losses = losses;
    this.#definition = definition;
    this.record = record;
    this.#knownDiff = knownDiff;
  }

  #shared(): SharedWork {
    this.#sharedWork ??= {
      wholes: new Map(),
      lastReturns: new Map(),
      changes: new Map(),
      commonContainers: { has: isCommon, compared: new Map() },
    };
    return this.#sharedWork;
  }

  /** Throws what `migrate` throws. */
  views(): Views {
    const { view, secretField } = this.#definition;
    this.#views ??= new Views(
      view,
      without(secretField, migratedStateOf(this.#definition, this.record)),
      this.#losses,
    );
    return this.#views;
  }

  /** Undefined if this state is not for the member. */
  viewerOf(member: string): Viewer | undefined {
    this.#viewers ??= viewersOf(this.record);
    return this.#viewers.get(member);
  }

  whole(state: StateValue, recovered: boolean): object {
    const { revision: version, epoch } = this.record;
    const payload: RoomStatePayload = { state: plainOf(state), version, epoch, recovered };
    if (!this.#views?.isShared(state) || !recovered) return shared(payload);

    const whole = this.#shared().wholes.get(state) ?? shared(payload);
    this.#shared().wholes.set(state, whole);
    return whole;
  }

  /** The first state of a client that has these blocks of an earlier one. */
  forReturning(state: StateValue, recovered: boolean, blocks: KnownBlocks, random: Random): FirstMessage {
    if (!this.#views?.isShared(state))
      return this.#firstMessage(new StateText(plainOf(state)), recovered, blocks, random);

    // Clients that have lost their node together have the same blocks.
    const request = `${recovered} ${blocks.size} ${blocks.hashes}`;
    const last = this.#shared().lastReturns.get(state)?.deref();
    if (last?.request === request) return last.message;

    const text = last?.text ?? new StateText(plainOf(state));
    const message = this.#firstMessage(text, recovered, blocks, random);
    this.#shared().lastReturns.set(state, new WeakRef({ text, request, message }));
    return message;
  }

  #firstMessage(text: StateText, recovered: boolean, blocks: KnownBlocks, random: Random): FirstMessage {
    const { revision: version, epoch } = this.record;
    const head = { version, epoch, recovered };

    const pieces = text.piecesFor(blocks, random);
    if (pieces !== undefined)
      return [roomEvents.pieces, shared({ ...pieces, ...head } satisfies RoomPiecesPayload)];

    // The text stands in for the payload, so that the state is not encoded again.
    return [roomEvents.state, shared({}, `{"state":${text.json},${JSON.stringify(head).slice(1)}`)];
  }

  /** Like `changes`, for one of several clients. */
  sharedChanges(before: StateValue, after: StateValue): object | undefined {
    if (!this.#views?.isShared(after)) return this.changes(before, after, this.#shared().commonContainers);

    if (after === this.record.state && before === this.#knownDiff?.from) {
      this.#knownPayload ??= this.#encodedChanges(before, after);
      return this.#knownPayload;
    }

    const byOldState = this.#shared().changes.get(after) ?? new Map<StateValue, object | undefined>();
    this.#shared().changes.set(after, byOldState);

    if (!byOldState.has(before)) byOldState.set(before, this.#encodedChanges(before, after));
    return byOldState.get(before);
  }

  #encodedChanges(before: StateValue, after: StateValue): object | undefined {
    const payload = this.changes(before, after);
    return payload && shared(payload);
  }

  /** Undefined if the states are equal. */
  changes(before: StateValue, after: StateValue, common?: CommonContainers): RoomDiffPayload | undefined {
    const known = after === this.record.state ? this.#knownDiff : undefined;
    const changes = known?.from === before ? known.changes : diff(before, after, common);
    return changes.length === 0 ? undefined : { changes, version: this.record.revision };
  }
}

function without(field: string | undefined, state: StateValue): StateValue {
  if (field === undefined || !isStateObject(state) || valueIn(state, field) === undefined) return state;

  const keys = keysIn(state).filter((key) => key !== field);
  return objectOf(
    keys,
    keys.map((key) => valueIn(state, key)),
  );
}

function viewersOf({ members, lastMembers }: RoomRecord): ReadonlyMap<string, Viewer> {
  return lastMembers === undefined ? cachedViewers(members) : buildViewers(lastMembers);
}

const cachedViewers = oncePerList((stayed: readonly RoomMember[]) => buildViewers({ stayed, left: [] }));

function buildViewers({ stayed, left }: LastMembers): ReadonlyMap<string, Viewer> {
  const members = Object.freeze(stayed.map(visibleOf));
  return new Map([...left.map(visibleOf), ...members].map((member) => [member.id, { member, members }]));
}
