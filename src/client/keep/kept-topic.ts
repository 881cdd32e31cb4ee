import { queueAndNumberOf } from "../../channels/protocol/push-ref.js";
import { OTHER_USER } from "../../channels/protocol/refused-connect.js";
import { OPTIMISTIC_SUFFIX, QUEUE_WINDOW } from "../../channels/protocol/room.js";
import { textHash } from "../../shared/text-hash.js";
import { stayFor } from "../bindings/last-pushes.js";
import { ChannelError } from "../errors.js";
import type { Handle } from "../handle.js";
import { isSameIdentity } from "../hello.js";
import { safely } from "../listeners.js";
import { type Updater, updaterOf } from "../optimistic.js";
import type { Push } from "../push.js";
import { PushReply } from "../push-reply.js";
import { isOverChannelLimit } from "../refusals.js";
import type { Subscriber } from "../subscriber.js";
import type { Cancel } from "../timer.js";
import type { Topic, TopicKeeper } from "../topic.js";
import type { ServerReply } from "../wire.js";
import { resultOf } from "./database.js";
import { Journal, type JournalOwner, type Row } from "./journal.js";
import type { KeptUser } from "./kept-user.js";
import type { Failure, KeptAction, KeptIdentity, KeptState } from "./records.js";

const closed = (reason: string): ServerReply => ({ status: "closed", response: { reason } });

/** What the caller of a push gets if its topic closes, and a later page or join will send it. */
const keptForLater = closed("kept for later");
const outcomeUnknown: ServerReply = { status: "timeout", response: { reason: "outcome unknown" } };

interface Entry {
  /** Whether this page has made the push. */
  readonly isOwn: boolean;
  /** Undefined until it's known that the push is an action, and whose it is. */
  row: Row | undefined;
}

/** Keeps one user's state and actions of a topic, and brings back those of earlier pages. */
export class KeptTopic implements TopicKeeper, JournalOwner {
  isLoading = true;
  /** The handles with the option `keep`. The first one gets the reports. */
  readonly handles: Set<Handle>;
  readonly #user: KeptUser;
  readonly #topic: Topic;
  readonly #scope: string;
  readonly #journal: Journal;
  /** In the order of the calls. */
  readonly #entries = new Map<Push, Entry>();
  /** The ids of the actions that were read from the database. */
  readonly #restored = new Set<string>();
  /** The locks of open tabs whose actions would be taken over. */
  readonly #awaited = new Set<string>();
  readonly #closing = new AbortController();
  /** The state of an earlier page, until the server sends one. */
  #kept: KeptState | undefined;
  /** Set when the topic closes. */
  #last: { readonly state: KeptState | undefined } | undefined;
  /** The latest handle with updaters. They still apply after it has left. */
  #optimist: Handle | undefined;
  #reads = 0;
  #release: Cancel | undefined;

  constructor(user: KeptUser, topic: Topic, handles: Iterable<Handle>) {
    this.#user = user;
    this.#topic = topic;
    this.#scope = user.scopeOf(topic.name);
    this.#journal = new Journal(user.database, this.#scope, this);
    this.handles = new Set();

    for (const handle of handles) this.attach(handle);
    void this.#read();
  }

  attach(handle: Handle): void {
    const isFirstToTell = this.#listener === undefined;
    this.handles.add(handle);
    if (handle.options.optimistic) this.#optimist = handle;
    if (this.isLoading || !isFirstToTell) return;

    // The topic was only joined for its actions, and may have failures to report.
    this.#topic.room.refresh();
    void this.#read();
  }

  /** Undefined if no page shows the topic, which is then only joined for its actions. */
  get #listener(): Handle["options"]["onRefused"] {
    return [...this.handles].find(({ options }) => options.onRefused)?.options.onRefused;
  }

  // What the topic asks.

  added(push: Push): void {
    this.#entries.set(push, { isOwn: true, row: undefined });
    this.#keep(push);
  }

  admit(push: Push): boolean | ServerReply {
    if (this.#reads > 0 || this.#journal.isBehind) return false;

    const row = this.#entries.get(push)?.row;
    if (row === undefined) return true;

    const { terms, point } = this.#topic.queue;
    // Only a room that remembers it may get an action that another tab could send too.
    if (terms === undefined || point === undefined) return false;

    const objection = this.#objectionTo(row.action);
    if (objection !== undefined) return objection;
    if (row.isMarked) return true;

    const sent = { ...point, atMs: Date.now() };
    if (row.stage === "new") {
      row.action = { ...row.action, sent, epoch: row.action.epoch ?? point.epoch };
      row.isMarked = true;
      return true;
    }

    // The next page must know which actions may have run.
    for (const next of this.#unmarkedFrom(push)) this.#journal.mark(next, sent);
    return false;
  }

  #unmarkedFrom(first: Push): Row[] {
    const pushes = this.#user.socket.pushes.all(this.#topic);
    const start = pushes.indexOf(first);
    const rows = pushes.slice(start, start + QUEUE_WINDOW).map((push) => this.#entries.get(push)?.row);

    return rows.flatMap((row) => (row === undefined || row.isMarked ? [] : [row]));
  }

  #objectionTo({ identity, version, epoch, event }: KeptAction): ServerReply | undefined {
    const { terms, point } = this.#topic.queue;
    const { hello } = this.#user.socket.user.owner;

    if (hello !== undefined && !isSameIdentity(identity, hello)) return closed("claims changed");
    if (terms === undefined || point === undefined) return undefined;

    if (version < terms.oldest) return closed("outdated page");
    if (epoch !== undefined && instanceOf(epoch) !== instanceOf(point.epoch)) return closed("room ended");
    return terms.actions.includes(event) ? undefined : closed("unmatched event");
  }

  settled(push: Push, reply: ServerReply, mayHaveRun: boolean): ServerReply {
    const entry = this.#entries.get(push);
    if (entry === undefined) return reply;
    this.#entries.delete(push);

    const { row, isOwn } = entry;
    const { reason, status } = Object(reply.response);
    const isRefusal = this.#topic.error !== undefined && reason !== OTHER_USER && !isOverChannelLimit(reply);
    const isLeft = this.#last !== undefined && !isRefusal && !this.#topic.hasEnded;
    const isStored = reply.status === "ok" || (reply.code === "reply_lost" && status === "ok");
    const failure = { ...reply, mayHaveRun };

    if (row !== undefined && isStored) {
      this.#journal.confirm(row);
    } else if (row !== undefined && isLeft && this.#user.hasDatabase) {
      if (push.caller.promise) push.caller.promise.isHandled = true;
      return keptForLater;
    } else if (row !== undefined) {
      this.#report(row, failure, isOwn, push);
    } else if (!isStored && reason !== OTHER_USER) {
      queueMicrotask(this.#teller(push, failure, push));
    }
    return reply;
  }

  dropped(push: Push): void {
    const row = this.#entries.get(push)?.row;
    this.#entries.delete(push);
    if (row !== undefined) this.#journal.drop(row);
  }

  oldestLingering(queue: string): number | undefined {
    return this.#journal.oldestLingering(queue);
  }

  joining(): void {
    if (this.#topic.queue.terms === undefined)
      this.#user.fail("the server runs a release without it, so kept actions wait for a newer node");

    this.review();
    // A tab may have closed meanwhile.
    void this.#read();
  }

  stateArrived(): void {
    if (this.#topic.room.isKept) return;

    this.#kept = undefined;
    this.#journal.stateChanged();
  }

  leaving(subscriber: Subscriber): void {
    for (const handle of this.handles) if (handle === subscriber) this.handles.delete(handle);

    const kept = [...this.#entries].flatMap(([push, { row }]) => (row === undefined ? [] : [push]));
    if (this.handles.size === 0) stayFor(this.#user.socket, this.#topic, kept);
  }

  ending(): void {
    const { error, hasEnded, room } = this.#topic;
    const isRefused = hasEnded || (error !== undefined && !isOverChannelLimit(error));

    this.#close(isRefused ? undefined : this.currentState());
    if (isRefused) this.eraseState();
    if (isRefused && room.isKept) room.clear();
  }

  // What the user's keeper asks.

  /** Call it when the identity may have become known, or changed. */
  review(): void {
    const { user, pushes } = this.#user.socket;
    const { hello } = user.owner;
    const { room } = this.#topic;
    if (!this.#user.isCurrent || this.#last !== undefined) return;

    if (this.#kept !== undefined && hello !== undefined && !isSameIdentity(this.#kept.identity, hello))
      this.eraseState();
    // Again after a `renewToken()` has cleared it, because the page still expects the same user.
    if (this.#kept !== undefined && !room.hasState) this.#showKept(this.#kept);

    for (const [push, { row }] of [...this.#entries]) {
      if (row === undefined) this.#keep(push);
      else if (hello !== undefined && !isSameIdentity(row.action.identity, hello))
        pushes.settle(push, closed("claims changed"));
    }
  }

  eraseState(): void {
    this.#kept = undefined;
    this.#journal.eraseState();
    if (!this.#topic.room.isKept || this.#last !== undefined) return;

    this.#topic.room.clear();
    this.#topic.announceClear();
  }

  /** The page has another user. The actions stay in the database for this one. */
  suspend(): void {
    const { pushes } = this.#user.socket;

    this.handles.clear();
    this.eraseState();
    this.#close(undefined);
    pushes.reject(
      [...this.#entries.keys()].filter(({ isKept }) => isKept),
      { reason: OTHER_USER },
    );
  }

  #close(state: KeptState | undefined): void {
    this.#last = { state };
    this.#closing.abort();
    this.#user.topicClosed(
      this,
      this.#journal.close().then(() => this.#release?.()),
    );
  }

  // What the journal asks.

  currentState(): KeptState | undefined {
    if (this.#last !== undefined) return this.#last.state;

    const { room, queue, params } = this.#topic;
    const { terms } = queue;
    const { identity, socket } = this.#user;
    const confirmed = room.isKept || params.mayChange ? undefined : room.changes.confirmed();
    if (confirmed === undefined || !terms || !identity || !queue.point || socket.user.isHidden)
      return undefined;

    const included = [...this.#entries.keys()].filter(
      ({ id, observer }) => observer && !room.changes.isPending(id),
    );
    return {
      ...queue.point,
      scope: this.#scope,
      atMs: Date.now(),
      identity,
      params: hashOf(params.acceptedKey),
      version: terms.version,
      oldest: terms.oldest,
      route: terms.route,
      actions: terms.actions,
      state: JSON.stringify(confirmed),
      included: included.map(({ id }) => id),
    };
  }

  written({ stored, gone, sentElsewhere }: Parameters<JournalOwner["written"]>[0]): void {
    const { pushes } = this.#user.socket;
    const [isStored, isGone, isSentElsewhere] = [stored, gone, sentElsewhere].map((rows) => new Set(rows));

    for (const [push, { row }] of stored.length + gone.length + sentElsewhere.length > 0
      ? [...this.#entries]
      : []) {
      if (row === undefined) continue;

      if (isStored?.has(row)) pushes.saved(push);
      if (isSentElsewhere?.has(row)) takeTransmission(push, row.action);
      if (!isGone?.has(row)) continue;

      // Without Web Locks, that can happen to this page's own action. The room still has its reply.
      if (this.#entries.get(push)?.isOwn) takeTransmission(push, row.action);
      else if (this.#entries.delete(push)) pushes.settle(push, outcomeUnknown);
    }

    if (this.#entries.size === 0 && this.#journal.isIdle) {
      this.#release?.();
      this.#release = undefined;
    }
    pushes.flush();
  }

  failed(cause: unknown): void {
    this.#user.failInDatabase(cause);
  }

  // Keeping.

  /** Stores a push, if it's known by now that it's an action and whose it is. */
  #keep(push: Push): void {
    const entry = this.#entries.get(push);
    const { socket, tabs } = this.#user;
    const { queue, room } = this.#topic;
    const { id, event, payload, owner, transmissions } = push;

    // What a page changes in a kept state is meant for that state's identity.
    const identity: KeptIdentity | undefined =
      this.#kept?.identity ?? (owner === socket.user.owner ? this.#user.identity : undefined);
    const known = queue.terms ?? this.#kept;
    const isAction = typeof payload === "string" && known?.actions.includes(event);
    if (!this.#user.isCurrent) return;
    if (!entry || !known || !isAction || !identity || transmissions > 0 || this.#last !== undefined) return;

    push.isKept = true;
    push.calledAtMs = this.#user.nextTimeMs();
    const action: KeptAction = {
      id,
      scope: this.#scope,
      atMs: push.calledAtMs,
      identity,
      params: hashOf(push.paramsKey),
      version: queue.pageVersion(known.route) ?? known.version,
      event,
      payload,
      epoch: room.latest?.epoch,
    };

    entry.row = { action, stage: "new", isMarked: false };
    this.#release ??= tabs.hold(lockOf(action));
    this.#journal.add(entry.row);
  }

  #report(row: Row, failure: Failure, isOwn: boolean, push?: Push): void {
    const tell = this.#teller(row.action, failure, push);
    if (isOwn) queueMicrotask(tell);

    // An outdated page can't push the action again, so the next one is told too.
    const isFinal = Object(this.#topic.error).reason !== "outdated page";
    this.#journal.report(row, { action: row.action, failure, isOwn, tell: () => tell() && isFinal });
  }

  /** The returned function calls `onRefused` once. It returns false if no handle has that option. */
  #teller(
    { event, payload }: Pick<Push, "event" | "payload">,
    failure: Failure,
    push: Push | undefined,
  ): () => boolean {
    const { status, response, code, mayHaveRun } = failure;
    let isTold = false;

    return () => {
      const onRefused = this.#listener;
      if (isTold || onRefused === undefined) return isTold;
      isTold = true;

      if (push?.caller.promise) push.caller.promise.isHandled = true;
      const error = new ChannelError(`push ${event}`, status, response, code, undefined, mayHaveRun);
      safely(() =>
        onRefused({ event, payload: typeof payload === "string" ? JSON.parse(payload) : payload, error }),
      );
      return true;
    };
  }

  // Restoring.

  /** Pushes wait for this, because the actions of earlier pages go first. Never rejects. */
  async #read(): Promise<void> {
    const { database, tabs, socket } = this.#user;
    const isFirst = this.#reads++ === 0 && this.isLoading;

    try {
      await this.#user.whenClosedTopicsAreWritten();
      const [actions, state] = await database.transact(({ actions, states }) =>
        Promise.all([
          resultOf(actions.index("scope").getAll(this.#scope)),
          isFirst ? resultOf(states.get(this.#scope)) : undefined,
        ]),
      );
      // Afterwards, because a tab asks for its lock before it stores an action.
      const inUse = actions.length > 0 ? await tabs.namesInUse() : new Set<string>();

      if (this.#last === undefined) this.#restore(actions, state, inUse);
    } catch (cause) {
      this.failed(cause);
    }

    this.#reads--;
    if (this.#last !== undefined) return;

    if (isFirst) {
      this.isLoading = false;
      this.review();
      this.#user.topicLoaded(this);
      this.#topic.resumeJoin();
    }
    socket.pushes.flush();
  }

  #restore(all: readonly KeptAction[], state: KeptState | undefined, inUse: ReadonlySet<string>): void {
    const { socket } = this.#user;
    const { room, queue, params } = this.#topic;
    if (state !== undefined && this.#mayShow(state)) this.#kept = state;

    const pushes: Push[] = [];
    for (const action of all.toSorted((a, b) => a.atMs - b.atMs)) {
      if (!this.#takesOver(action, inUse)) continue;

      const row: Row = { action, stage: "stored", isMarked: false };
      const hasOtherParams = action.params !== hashOf(params.keyOfPushes);
      const failure =
        action.failure ?? (hasOtherParams && { ...closed("params changed"), mayHaveRun: !!action.sent });

      if (!action.failure) this.#restored.add(action.id);
      this.#user.sawTime(action.atMs);
      if (failure) this.#report(row, failure, false);
      else pushes.push(this.#pushOf(row));
    }

    socket.pushes.restore(pushes);
    for (const push of pushes) socket.pushes.saved(push);
    this.#showChanges(pushes);

    if (state !== undefined && state === this.#kept) queue.see(state.route, state.version);
    this.review();
    if (pushes.length > 0) room.refresh();
  }

  #mayShow({ params, version, oldest, route, identity }: KeptState): boolean {
    const { room, queue } = this.#topic;
    const { hello } = this.#user.socket.user.owner;

    const pageVersion = queue.pageVersion(route) ?? version;
    const isReadable = oldest <= pageVersion && pageVersion <= version;
    const isForPage =
      isReadable && params === hashOf(this.#topic.params.keyOfPushes) && this.#listener !== undefined;
    const isForUser = !this.#user.isRefused && (hello === undefined || isSameIdentity(identity, hello));
    return isForPage && isForUser && !room.hasState;
  }

  #showKept({ state, revision, epoch }: KeptState): void {
    this.#topic.room.showKept({ state: JSON.parse(state), version: revision, epoch });
    this.#showChanges([...this.#entries].flatMap(([push, { isOwn }]) => (isOwn ? [] : [push])));
    this.#topic.room.refresh();
  }

  /** Shows the changes of earlier pages that the state lacks. The server's state may have those that were sent. */
  #showChanges(pushes: readonly Push[]): void {
    const kept = this.#kept;
    const { changes } = this.#topic.room;

    for (const push of pushes) {
      const isLacking = kept ? !kept.included.includes(push.id) : push.transmissions === 0;
      const isReadable = kept === undefined || (push.pageVersion ?? 0) >= kept.oldest;
      if (push.observer && isLacking && isReadable && !changes.has(push.id))
        changes.add(push, this.#updater(), undefined);
    }
    if (pushes.length > 0) changes.sortLike(this.#user.socket.pushes.all(this.#topic));
  }

  #takesOver(action: KeptAction, inUse: ReadonlySet<string>): boolean {
    if (action.failure) return true;

    const isOwn = queueAndNumberOf(action.id)?.queue === this.#user.socket.name;
    const isForNewerPage =
      action.version > (this.#topic.queue.pageVersion(this.#kept?.route) ?? action.version);
    if (this.#restored.has(action.id) || isForNewerPage) return false;
    // This client has made it before it left the topic.
    if (isOwn) return this.isLoading;

    const lock = lockOf(action);
    if (!inUse.has(lock)) return true;

    if (!this.#awaited.has(lock)) {
      this.#awaited.add(lock);
      this.#user.tabs.whenReleased(lock, this.#closing.signal, () => {
        this.#awaited.delete(lock);
        void this.#read();
      });
    }
    return false;
  }

  #updater(): Updater {
    return updaterOf(() => this.#optimist?.options.optimistic);
  }

  #pushOf(row: Row): Push {
    const { id, event, payload, atMs, version } = row.action;
    const topic = this.#topic;
    const observer = id.endsWith(OPTIMISTIC_SUFFIX) ? topic.room.observerFor(this.#updater()) : undefined;

    let caller: Push["caller"] = { resolve() {}, reject() {} };
    const promise = new PushReply((resolve, reject) => {
      caller = { resolve, reject };
    });
    void promise.observe();

    const content = { id, topic, event, payload, observer };
    const push = this.#user.socket.pushes.create(content, Number.POSITIVE_INFINITY, { ...caller, promise });
    Object.assign(push, { isKept: true, calledAtMs: atMs, pageVersion: version });
    takeTransmission(push, row.action);

    this.#entries.set(push, { isOwn: false, row });
    return push;
  }
}

/** Another page has sent the push, if its action says so. */
function takeTransmission(push: Push, { sent }: KeptAction): void {
  if (sent === undefined || push.transmissions > 0) return;

  const { epoch, revision, atMs } = sent;
  Object.assign(push, { transmissions: 1, isLate: true, sinceMs: atMs, sentAt: { epoch, revision } });
}

function lockOf({ id, scope }: KeptAction): string {
  return `simurgh ${queueAndNumberOf(id)?.queue} ${scope}`;
}

export function hashOf(paramsKey: string | undefined): number {
  return textHash(paramsKey ?? "");
}

/** An epoch begins with the id of its room. */
function instanceOf(epoch: string): string | undefined {
  return epoch.split(".")[0];
}
