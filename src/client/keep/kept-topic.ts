import { OTHER_USER } from "../../channels/protocol/extensions.js";
import { OPTIMISTIC_SUFFIX, QUEUE_WINDOW } from "../../channels/protocol/room.js";
import { stayFor } from "../bindings/last-pushes.js";
import type { Handle } from "../handle.js";
import { isSameIdentity } from "../hello.js";
import { updaterOf } from "../optimistic.js";
import type { Owner } from "../owner.js";
import type { Push, Settlement, Transmission, Updater } from "../push.js";
import { PushReply } from "../push-reply.js";
import { isOverChannelLimit } from "../refusals.js";
import type { Subscriber } from "../subscriber.js";
import type { Cancel } from "../timer.js";
import type { Topic, TopicKeeper } from "../topic.js";
import type { ServerReply } from "../wire.js";
import { resultOf } from "./database.js";
import { Journal, type JournalOwner, type Report, type Row, type Written } from "./journal.js";
import type { KeptUser } from "./kept-user.js";
import { KeptView } from "./kept-view.js";
import { type Failure, hashOfParams, type KeptAction, type KeptIdentity, type KeptState } from "./records.js";
import { Reporter } from "./reporter.js";
import { lockOf, Takeover } from "./takeover.js";

const closed = (reason: string): ServerReply => ({ status: "closed", response: { reason } });

/** What the caller of a push gets if its topic closes, and a later page or join will send it. */
const keptForLater: Failure = { ...closed("kept for later"), mayHaveRun: true };
const outcomeUnknown: ServerReply = { status: "timeout", response: { reason: "outcome unknown" } };

interface Entry {
  /** Whether this page has made the push. */
  readonly isOwn: boolean;
  /** Undefined until it's known that the push is an action, and whose it is. */
  row: Row | undefined;
  /** Set if the push was made in a kept state, which is this identity's. */
  readonly identity?: KeptIdentity | undefined;
}

/** Follows one user's pushes in a topic: it stores them, brings back those of earlier pages, and says when each may be sent. */
export class KeptTopic implements TopicKeeper, JournalOwner {
  isLoading = true;
  readonly reporter = new Reporter();
  readonly #user: KeptUser;
  readonly #topic: Topic;
  readonly #scope: string;
  readonly #journal: Journal;
  /** In the order of the calls. */
  readonly #entries = new Map<Push, Entry>();
  readonly #view: KeptView;
  readonly #takeover: Takeover;
  /** Set when the topic closes. */
  #last: { readonly state: KeptState | undefined } | undefined;
  /** The latest handle with updaters. They still apply after it has left. */
  #optimist: Handle | undefined;
  /** Whom `#view.identity` names, until the next sign-in. */
  #viewer: Owner | undefined;
  /** Set from a sign-in until the kept state may return. `online`: the server may answer with another identity at any moment. */
  #switching: "online" | "offline" | undefined;
  /** Own actions whose identity isn't known yet. Later ones wait too, or the next page would run them without these. */
  readonly #unnamed = new Set<Push>();
  #isSuspended = false;
  /** Of the pushes that were marked last. */
  #firstMarked: Push | undefined;
  #reads = 0;
  #release: Cancel | undefined;

  constructor(user: KeptUser, topic: Topic, handles: Iterable<Handle>) {
    this.#user = user;
    this.#topic = topic;
    this.#scope = user.scopeOf(topic.name);
    this.#journal = new Journal(user.database, this.#scope, this);
    this.#view = new KeptView(topic, this.#scope);
    this.#takeover = new Takeover(user.tabs, user.socket.name, () => void this.#read());

    for (const handle of handles) this.attach(handle);
    void this.#read();
  }

  attach(handle: Handle): void {
    const isFirstToTell = this.reporter.listener === undefined;
    this.reporter.handles.add(handle);
    if (handle.options.optimistic) this.#optimist = handle;
    if (this.isLoading || !isFirstToTell) return;

    // The topic was only joined for its actions, and may have failures to report.
    this.#topic.room.refresh();
    void this.#read();
  }

  // What the topic asks.

  added(push: Push): void {
    const { room, params } = this.#topic;
    const isInKeptState = room.isKept || this.#switching === "offline";
    const entry: Entry = {
      isOwn: true,
      row: undefined,
      identity: isInKeptState ? this.#view.identity : undefined,
    };
    this.#entries.set(push, entry);

    // After a sign-in, the push learns its params in a microtask. The journal writes in a later one.
    if (params.mayChange) {
      queueMicrotask(() => {
        if (entry.row) entry.row.action = { ...entry.row.action, params: hashOfParams(push.paramsKey) };
      });
    }
    this.#keep(push);
    this.#tellIfUnstored();
  }

  admit(push: Push): boolean | ServerReply {
    if (this.#reads > 0 || this.#journal.isBehind) return false;

    const { row, identity } = this.#entries.get(push) ?? {};
    // An action that waits behind an unnamed one still belongs to the state in which it was made.
    if (row === undefined)
      return identity && this.#unnamed.has(push) && this.#isOther(identity) ? closed("claims changed") : true;

    const { terms, point } = this.#topic.queue;
    // Only a room that remembers it may get an action that another tab could send too.
    if (terms === undefined || point === undefined) return false;

    const objection = this.#objectionTo(row.action);
    if (objection !== undefined) return objection;

    const sent = { ...point, atMs: Date.now() };
    const needsMark = !row.isMarked && row.stage !== "new";
    if (needsMark || push === this.#firstMarked) this.#markFrom(push, sent);
    if (needsMark) return false;

    row.isMarked = true;
    row.action = { ...row.action, sent: row.action.sent ?? sent, epoch: row.action.epoch ?? point.epoch };
    // Since the mark, another tab may have sent the action.
    if (this.#isShared(push)) push.sentAt ??= row.action.sent;
    return true;
  }

  /** The next page must know which actions may have run. One window is marked while the one before is under way. */
  #markFrom(first: Push, sent: Transmission): void {
    const pushes = this.#user.socket.pushes.all(this.#topic);
    const start = pushes.indexOf(first);
    const isUnmarked = (push: Push): boolean => this.#entries.get(push)?.row?.isMarked === false;
    const next = pushes
      .slice(start, start + 2 * QUEUE_WINDOW)
      .filter(isUnmarked)
      .slice(0, QUEUE_WINDOW);

    this.#firstMarked = next[0];
    for (const push of next) {
      const row = this.#entries.get(push)?.row;
      if (row !== undefined) this.#journal.mark(row, sent);
    }
  }

  /** Without Web Locks, other tabs take over this page's actions too. */
  #isShared(push: Push): boolean {
    return this.#entries.get(push)?.isOwn === false || !this.#user.tabs.hasLocks;
  }

  #isOther(identity: KeptIdentity): boolean {
    const { hello } = this.#user.socket.user.owner;
    return hello !== undefined && !isSameIdentity(identity, hello);
  }

  #objectionTo({ identity, version, epoch, event }: KeptAction): ServerReply | undefined {
    const { terms, point } = this.#topic.queue;

    if (this.#isOther(identity)) return closed("claims changed");
    if (terms === undefined || point === undefined) return undefined;

    if (version < terms.oldest) return closed("outdated page");
    if (epoch !== undefined && instanceOf(epoch) !== instanceOf(point.epoch)) return closed("room ended");
    return terms.actions.includes(event) ? undefined : closed("unmatched event");
  }

  settled(push: Push, settlement: Settlement, isFromRoom: boolean): Settlement {
    const entry = this.#entries.get(push);
    if (entry === undefined) return settlement;
    this.#unnamed.delete(push);
    this.#entries.delete(push);

    const { row, isOwn } = entry;
    const { status, code, response } = settlement;
    const isStored = status === "ok" || (code === "reply_lost" && Object(response).status === "ok");

    if (row === undefined) {
      const tell = this.reporter.tellerOf(push, push.caller);
      // The next user must not see the payload.
      if (!isStored && this.#user.isCurrent) queueMicrotask(() => this.#isSuspended || tell(settlement));
    } else if (isStored) {
      this.#journal.confirm(row);
    } else if (this.#staysAfter(settlement)) {
      if (push.caller.promise) push.caller.promise.isHandled = true;
      return keptForLater;
    } else {
      const mayBeShared = isOwn && !isFromRoom && row.stage !== "new" && !this.#user.tabs.hasLocks;
      const failure = mayBeShared ? { ...settlement, mayHaveRun: true } : settlement;

      this.#report(row, failure, { isOwn, isFromRoom }, push.caller);
      return failure;
    }
    return settlement;
  }

  /** Whether an action that is rejected so waits for a later page or join: the topic has closed, but nobody has refused it. */
  #staysAfter(reply: ServerReply): boolean {
    if (this.#last === undefined || !this.#user.hasDatabase) return false;

    const { error, hasEnded } = this.#topic;
    return this.#isSuspended || (!hasEnded && (error === undefined || isOverChannelLimit(reply)));
  }

  dropped(push: Push, isReplaced: boolean): void {
    const row = this.#entries.get(push)?.row;
    this.#entries.delete(push);
    if (row !== undefined) this.#journal.drop(row, isReplaced);
    if (this.#unnamed.delete(push)) for (const later of [...this.#unnamed]) this.#keep(later);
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

    this.#view.follow(this.#user.identity);
    this.#viewer = this.#user.socket.user.owner;
    this.#switching = undefined;
    this.#journal.stateChanged();
  }

  /** An offline page that still expects the same user shows the state again, as it would after a reload. */
  clearing(): void {
    const { connection } = this.#user.socket;
    if (!this.#user.isRefused) this.#view.kept ??= this.#view.snapshot(this.#entries.keys());

    this.#switching = connection.isOpen ? "online" : "offline";
    // Later, because it reads the params, on which an effect that calls `renewToken()` must not come to depend.
    if (!connection.isOpen) queueMicrotask(() => this.wentOffline());
  }

  leaving(subscriber: Subscriber): void {
    const { handles } = this.reporter;
    for (const handle of handles) if (handle === subscriber) handles.delete(handle);

    const kept = [...this.#entries].flatMap(([push, { row }]) => (row === undefined ? [] : [push]));
    if (handles.size === 0) stayFor(this.#user.socket, this.#topic, kept);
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
    const { kept } = this.#view;
    if (!this.#user.isCurrent || this.#last !== undefined) return;

    if (kept !== undefined && hello !== undefined && !isSameIdentity(kept.identity, hello)) this.eraseState();
    if (this.#topic.room.isKept && this.#view.hasOtherParams) {
      this.#topic.room.clear();
      this.#topic.announceClear();
    }
    if (!this.#switching && this.#view.showIfMissing()) this.#showChanges([...this.#entries.keys()]);

    for (const [push, { row }] of [...this.#entries]) {
      if (row === undefined) this.#keep(push);
      else if (hello !== undefined && !isSameIdentity(row.action.identity, hello))
        pushes.settle(push, closed("claims changed"));
    }
  }

  wentOffline(): void {
    this.#switching = undefined;
    this.review();
    this.#tellIfUnstored();
  }

  /** Looks for the actions of tabs that have closed. */
  refresh(): void {
    if (!this.isLoading) void this.#read();
  }

  /** The database was cleared or deleted. */
  storeAgain(): void {
    for (const [push, { row }] of this.#entries) {
      if (row === undefined) continue;

      // The mark of another tab is lost too.
      const { sent, epoch = "-", atMs } = row.action;
      if (this.#isShared(push)) {
        row.action = { ...row.action, sent: sent ?? { epoch, revision: 0, atMs } };
        takeTransmission(push, row.action);
      }

      row.stage = "new";
      this.#user.socket.pushes.setSaved(push, false);
      this.#journal.add(row);
    }
  }

  eraseState(): void {
    this.#view.forget();
    this.#journal.eraseState();
    if (!this.#topic.room.isKept || this.#last !== undefined) return;

    this.#topic.room.clear();
    this.#topic.announceClear();
  }

  /** The page has another user. The actions stay in the database for this one. */
  suspend(): void {
    const { pushes } = this.#user.socket;

    this.#isSuspended = true;
    this.reporter.handles.clear();
    this.eraseState();
    this.#close(undefined);
    pushes.reject(
      [...this.#entries.keys()].filter(({ isKept }) => isKept),
      { reason: OTHER_USER },
    );
  }

  #close(state: KeptState | undefined): void {
    this.#last = { state };
    this.#takeover.close();
    this.#user.topicClosed(
      this,
      this.#journal.close().then(() => this.#release?.()),
    );
  }

  // What the journal asks.

  currentState(): KeptState | undefined {
    if (this.#last !== undefined) return this.#last.state;

    // The user may have signed out in another tab.
    if (!this.#user.isNamedNow) return undefined;
    return (
      this.#view.snapshot(this.#entries.keys()) ?? (this.#topic.room.isKept ? this.#view.kept : undefined)
    );
  }

  written({ stored, gone, sentElsewhere }: Written): void {
    const { pushes } = this.#user.socket;
    const entries = stored.size + gone.size + sentElsewhere.size > 0 ? [...this.#entries] : [];

    for (const [push, { row, isOwn }] of entries) {
      if (row === undefined) continue;

      if (stored.has(row)) pushes.setSaved(push, true);
      if (sentElsewhere.has(row)) takeTransmission(push, row.action);
      if (!gone.has(row)) continue;

      // Without Web Locks, that can happen to this page's own action. The room still has its reply.
      if (isOwn) takeTransmission(push, row.action);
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

    // Until the server has named the push's owner, an earlier page's identity stands in.
    const named = owner.hello && owner === socket.user.owner ? this.#user.identity : undefined;
    const identity =
      entry?.identity ?? named ?? (!owner.hello && owner === this.#viewer && this.#view.identity);
    const { terms } = this.#view;
    const isNew = transmissions === 0 && this.#user.isCurrent && this.#last === undefined;
    if (!entry || entry.row || !isNew || typeof payload !== "string" || !terms?.actions.includes(event))
      return;

    for (const earlier of this.#unnamed) {
      if (earlier.transmissions === 0) break;
      this.#unnamed.delete(earlier);
    }
    const [first] = this.#unnamed.add(push);
    if (!identity || first !== push) return;

    this.#unnamed.delete(push);
    push.isKept = true;
    push.calledAtMs = this.#user.nextTimeMs();
    const action: KeptAction = {
      id,
      scope: this.#scope,
      atMs: push.calledAtMs,
      identity,
      params: hashOfParams(push.paramsKey),
      version: queue.pageVersion(terms.route) ?? terms.version,
      event,
      payload,
      epoch: room.latest?.epoch,
    };

    entry.row = { action, stage: "new", isMarked: false };
    this.#release ??= tabs.hold(lockOf(action));
    this.#journal.add(entry.row);
  }

  /** The kept state's identity can't stand in for an unnamed action's, because the sign-in may have been for another. */
  #tellIfUnstored(): void {
    const { error, connection } = this.#user.socket;
    const isOffline = error !== undefined && !error.isRefused && !connection.isOpen;
    if (isOffline && this.#unnamed.size > 0 && this.#view.identity)
      this.#user.fail("the server hasn't answered renewToken(), so changes aren't stored until it does");
  }

  #report(
    row: Row,
    failure: Failure,
    source: Pick<Report, "isOwn" | "isFromRoom">,
    caller?: Push["caller"],
  ): void {
    const tell = this.reporter.tellerOf(row.action, caller);
    if (source.isOwn) queueMicrotask(() => tell(failure));

    // An outdated page can't push the action again, so the next one is told too.
    const isFinal = this.#topic.error?.code !== "outdated_page";
    this.#journal.report(row, { ...source, failure, tell: (known) => tell(known) && isFinal });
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
    const { queue, params } = this.#topic;
    const isShown = this.reporter.listener !== undefined && !this.#user.isRefused;
    if (state !== undefined && isShown) this.#view.offer(state, socket.user.owner.hello);
    // The topic may have been opened in the middle of a sign-in.
    if (socket.user.owner.hello || !socket.user.hello) this.#viewer ??= socket.user.owner;
    else if (this.isLoading && !socket.error) this.#switching = "online";

    // Those of a newer page wait for one.
    const pageVersion = queue.pageVersion(this.#view.terms?.route) ?? Number.POSITIVE_INFINITY;
    const readable = all.filter(({ version, failure }) => failure || version <= pageVersion);
    // A tab with other params may only be reloading.
    const paramsHash = hashOfParams(params.keyOfPushes);
    const wanted = this.isLoading ? readable : readable.filter((action) => action.params === paramsHash);
    const pushes: Push[] = [];

    for (const action of this.#takeover.choose(wanted, inUse, this.isLoading)) {
      const row: Row = { action, stage: "stored", isMarked: false };
      const hasOtherParams = action.params !== paramsHash;
      const failure =
        action.failure ?? (hasOtherParams && { ...closed("params changed"), mayHaveRun: false });

      this.#user.sawTime(action.atMs);
      if (failure) this.#report(row, failure, { isOwn: false, isFromRoom: action.failure !== undefined });
      else pushes.push(this.#pushOf(row));
    }

    socket.pushes.restore(pushes);
    for (const push of pushes) socket.pushes.setSaved(push, true);

    // Nothing is shown before the review has checked whose it is.
    const hadState = this.#topic.room.hasState;
    this.review();
    if (pushes.length > 0 && hadState === this.#topic.room.hasState)
      this.#showChanges(pushes.filter((push) => this.#entries.has(push)));
  }

  #showChanges(pushes: readonly Push[]): void {
    const { room } = this.#topic;
    const missing = pushes.filter((push) => !room.changes.has(push.id) && this.#view.lacks(push));

    for (const push of missing) if (push.observer) room.changes.add(push, push.observer.update, undefined);
    if (missing.length > 0) room.changes.sortLike(this.#user.socket.pushes.all(this.#topic));
    room.refresh();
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

  Object.assign(push, { transmissions: 1, isLate: true, sinceMs: sent.atMs, sentAt: sent });
}

/** An epoch begins with the id of its room. */
function instanceOf(epoch: string): string | undefined {
  return epoch.split(".")[0];
}
