import { keyOf, noParams } from "../join-params.js";
import type { Push } from "../push.js";
import type { Topic } from "../topic.js";
import type { ChannelLease } from "./channel-lease.js";
import { covers, isEqual, read, type Verdict } from "./compare-params.js";

/** Passes a topic's join from one component to the next as they come and go, and carries out what their claims decide. */
export class JoinSharing {
  readonly #lease: ChannelLease;
  /** The client's leases whose components are coming, and that no child has asked for their params yet. */
  readonly #unasked: Set<ChannelLease>;
  /** The key of the join's params when the component left the screen. */
  #keyWhenConcealed: string | undefined;
  /** The pushes that must not follow the params while the component is in `<KeepAlive>`. */
  #guarded: Push[] = [];

  constructor(lease: ChannelLease, unasked: Set<ChannelLease>) {
    this.#lease = lease;
    this.#unasked = unasked;

    // Wait until the join is accepted. This component may be mounted only while another shows its error, so clearing that early would loop.
    lease.channel.onStatus(() => {
      if (lease.channel.status === "joined" && lease.claim.isOwner) this.#admitRefused();
    });
  }

  /** The component is being mounted in this turn. */
  announce(): void {
    const { isHeld, visibility } = this.#lease;
    if (isHeld || visibility.lastOwner) return;

    this.setComing(true);
    queueMicrotask(() => {
      if (!visibility.subscribesLater || visibility.isConcealed) this.setComing(false);
    });
  }

  /** The component is on the screen, for the first time or again. */
  reveal(): void {
    const lease = this.#lease;
    const { isKeptAlive } = lease.visibility;
    lease.visibility.reveal();
    if (!lease.isHeld) {
      this.setComing(true);
      return;
    }

    // A join with other params may be on its way.
    const { params } = lease.topic ?? {};
    const isUnchanged = params?.latestKey === this.#keyWhenConcealed && !params?.mayChange;
    for (const push of this.#guarded.splice(0)) if (isUnchanged) push.needsSameParams = false;

    // Meanwhile, a reconnect may have read the params of another route.
    const hasOtherKey = lease.claim.joinedKey !== this.#keyWhenConcealed;
    if (isKeptAlive && lease.state === "active" && hasOtherKey) this.arrive(false);

    // A new hold joins again, if another page has replaced the join.
    for (const own of [lease, ...lease.lists]) {
      const release = own.hold();
      release();
    }

    // Always asynchronous, because Vue reveals a child before its parent. If the join is refused, its components show the error.
    if (lease.channel.status === "closed")
      lease.topic?.whenJoined().then(
        () => this.#admitRefused(),
        () => {},
      );
  }

  conceal(): void {
    const { visibility, claim, user } = this.#lease;
    visibility.conceal(user);
    this.#keyWhenConcealed = claim.joinedKey;

    if (visibility.isKeptAlive) claim.rememberJoin();
    if (claim.isOwner) this.guard(this.#lease.pendingPushes);

    this.setComing(false);
    this.handOverSoon();
  }

  /** Whether the next join would give a page in `<KeepAlive>` the params of another route. Then it leaves, and continues when it's back. */
  get isAdrift(): boolean {
    const { ownerLease: owner } = this.#lease.claim;
    if (!this.#lease.visibility.isKeptAlive || !owner?.visibility.isKeptAlive) return false;

    const key = owner.sharing.#keyWhenConcealed;
    return key !== undefined && !owner.claim.stillHas(key);
  }

  /** In `<KeepAlive>`, these pushes end if a reconnect reads other params. */
  guard(pushes: readonly Push[]): void {
    if (!this.#lease.visibility.isKeptAlive) return;

    const pending = new Set(this.#lease.pendingPushes);
    this.#guarded = [...this.#guarded, ...pushes.filter((push) => !push.needsSameParams)].filter((push) =>
      pending.has(push),
    );
    for (const push of this.#guarded) push.needsSameParams = true;
  }

  setComing(isComing: boolean): void {
    this.#lease.visibility.isComing = isComing;
    if (isComing) this.#unasked.add(this.#lease);
    else this.#unasked.delete(this.#lease);
  }

  /** Whether a push from `<KeepAlive>` would run with other params than the page had on the screen. */
  get hasDrifted(): boolean {
    const { visibility, claim, topic } = this.#lease;
    const key = this.#keyWhenConcealed;
    if (!visibility.isKeptAlive || key === undefined) return false;

    const keepsKey = key === claim.joinedKey && (topic?.isJoined || !claim.isOwner);
    return !keepsKey && !isEqual(JSON.parse(key), read(claim.ofJoin()));
  }

  /** A child without params comes before its parent, and would get the topic as the previous page has left it. So the parent joins first. */
  admitComingPage(isEarly: boolean): void {
    const lease = this.#lease;
    if (this.#unasked.size === 0 || lease.topic === undefined || !lease.isPresent || lease.claim.hasParams)
      return;

    for (const other of lease.othersIn(this.#unasked)) {
      this.#unasked.delete(other);
      if (other.state !== "active" && other.claim.hasParams) other.touch(isEarly);
    }
  }

  /** Call it before the component joins. `isEarly`: before the previous page's effects have ended. */
  arrive(isEarly: boolean): Verdict {
    const verdict = this.#lease.claim.decideOnArrival(isEarly);
    this.#enforce(verdict);
    return verdict;
  }

  /** Call it before each call of a component that has joined. An effect that pushes must not come to depend on the params. */
  review(): void {
    const { claim, untrack } = this.#lease;
    if (!claim.needsReview) return;

    const review = (): void => this.#enforce(claim.decideAgain());
    if (untrack) untrack(review);
    else review();
  }

  /** Passes the join on to the components that are left, once all that go in this turn are gone. */
  handOverSoon(): void {
    const lease = this.#lease;
    if (!lease.claim.isOwner) return;

    queueMicrotask(() => {
      if (lease.isPresent || lease.isSuspended || !lease.claim.isOwner) return;
      const heir = lease.claim.handOver();

      for (const other of lease.others.filter(({ isHeld, isPresent }) => isHeld && isPresent)) {
        if (other.claim === heir) other.sharing.#enforce(heir.decideAsHeir());
        else other.touch();
      }
    });
  }

  #enforce(verdict: Verdict): void {
    const { topic, claim } = this.#lease;
    if (topic === undefined || verdict === "share" || verdict === "yield") return;

    const make = claim.ofJoin();
    if (verdict === "inherit") {
      // Later joins must not ask a component that is gone.
      topic.params.use({ make, key: claim.joinedKey ?? keyOf(make()) });
      return;
    }

    // A plain channel wouldn't come along to a new topic, so with one, the params change as they do in `rejoin`.
    const hasPlainChannel = [...topic.subscribers].some(({ lease }) => lease === undefined);
    if (verdict === "replace" && !hasPlainChannel) {
      this.#replace(topic);
      return;
    }

    if (verdict === "replace") {
      this.#dismissAbsent();
      topic.expectOtherParams();
    }

    // With `keep`, the keeper decides what the page shows during a join.
    const clears = verdict === "replace" && !topic.keeper;
    if (clears) topic.clear();
    topic.params.use({ make, key: keyOf(make()) });
    topic.join();
    if (clears) topic.announceClear();
  }

  /** What was refused along with another page's params joins again, if it agrees with the current ones. */
  #admitRefused(): void {
    const { channel, claim } = this.#lease;
    const refused = channel.socket?.().refusedIn(channel.topic) ?? [];
    const key = claim.joinedKey ?? noParams;
    if (refused.length === 0 || key === noParams) return;

    for (const subscriber of refused)
      if (!subscriber.lease && !subscriber.hasParams) subscriber.resubscribe();

    for (const other of [this.#lease, ...this.#lease.othersAndLists]) {
      const wasRefused = other.handle !== undefined && refused.includes(other.handle);
      const wanted = wasRefused && other.isPresent ? read(other.claim.current) : undefined;
      if (wanted === undefined || !covers(JSON.parse(key), wanted)) continue;

      other.isMoving = true;
      other.join();
    }
  }

  /** Makes the components that aren't on the screen leave, so that they don't end up with other params. */
  #dismissAbsent(): void {
    const absent = this.#lease.othersAndLists.filter(({ isPresent }) => !isPresent);
    for (const other of absent) if (other.isHeld && !other.isList) other.claim.rememberJoin();
    for (const other of absent) other.leave();
  }

  /** Joins anew with this component's params. Visible components move to the new join, without the data of the old one. */
  #replace(topic: Topic): void {
    const wasJoined = topic.isJoined;
    this.#lease.rejectPushesForOtherParams();
    this.#dismissAbsent();

    const staying = [this.#lease, ...this.#lease.othersAndLists];
    const moving = staying.filter(({ channel }) => channel.status !== "closed");
    for (const lease of moving) lease.isMoving = true;
    topic.leave();

    const first = staying.find(
      ({ isList, claim }) => !isList && keyOf(read(claim.ofJoin()) ?? {}) !== noParams,
    );
    for (const lease of new Set([first ?? this.#lease, ...staying])) {
      if (!lease.isList) lease.sharing.arrive(false);
      lease.join();
    }

    // The server tells a position just after the join. Without one, a listener continues from now on.
    for (const { handle } of wasJoined ? moving : []) {
      const hasStart = (handle?.position ?? handle?.since) !== undefined;
      if (!hasStart) handle?.deliverNotice({ recovered: false, count: 0 }, false);
    }
  }
}
