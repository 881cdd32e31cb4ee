import { keyOf, noParams } from "../join-params.js";
import type { Params } from "../subscriber.js";
import type { Topic } from "../topic.js";
import type { ChannelLease } from "./channel-lease.js";
import { covers, isEqual, judge, read, type Verdict } from "./compare-params.js";

/** Whose params a function returns. One that isn't listed is a plain channel's. */
const claimsBySource = new WeakMap<() => Params, ParamsClaim>();

/** The topics in which a component has had to yield. The others needn't be searched for one. */
const disputed = new WeakSet<Topic>();

/**
 * The params that a component wants for its topic. Components share one join, and its params can select a tenant. So the component that
 * has given them owns the join while it's on the screen, and one whose params contradict them can't push.
 */
export class ParamsClaim {
  /** Whether the owner's params contradict these. */
  isOverruled = false;
  readonly #lease: ChannelLease;
  readonly #getGiven: () => Params;
  /** What `rejoin` has passed. */
  #overrides: Params | undefined;
  #keyBeforeMove: string | undefined;
  /** The key of the join that the component has agreed to, and whether it had the same params. */
  #agreed: { readonly key: string; readonly isEqual: boolean } | undefined;
  /** The join when the component was hidden. */
  #shared: { readonly owner: ParamsClaim | undefined; readonly wasDisputed: boolean } | undefined;

  constructor(lease: ChannelLease, getGiven: () => Params) {
    this.#lease = lease;
    this.#getGiven = getGiven;
    this.own(this.current);
  }

  // The params.

  readonly current = (): Params => {
    const given = this.#getGiven();
    if (!this.#lease.hasMovedOn) this.#keyBeforeMove = keyOf(given);

    // Params that have changed since are meant for the component's next topic.
    const replacements = keyOf(given) === this.#keyBeforeMove ? undefined : this.#successorParams();
    return { ...given, ...replacements, ...this.#overrides };
  };

  get hasParams(): boolean {
    return !isEmpty(read(this.current));
  }

  override(params: object | undefined): void {
    if (params) this.#overrides = { ...this.#overrides, ...params };
  }

  /** Whether its params are those of this key, apart from what `rejoin` has passed since. */
  stillHas(key: string): boolean {
    return isEqual({ ...JSON.parse(key), ...this.#overrides }, read(this.ofJoin()));
  }

  /** Makes this the owner of each join with these params. */
  own(source: () => Params): () => Params {
    claimsBySource.set(source, this);
    return source;
  }

  /** A hidden component without params borrows those that it has shared. */
  ofJoin(): () => Params {
    const lender = this.#lender;
    if (lender === undefined || this.hasParams) return this.current;
    return lender.own(() => ({ ...lender.current(), since: this.current().since }));
  }

  /** A component without params claims none, so it rejoins with those of another one that is held, and passes its overrides on. */
  ofRejoin(): () => Params {
    const held = this.#lease.others.filter(({ isHeld, claim }) => isHeld && !claim.isOverruled);
    const others = isEmpty(this.#getGiven()) ? held.map(({ claim }) => claim) : [];
    const source = others.find(({ hasParams }) => hasParams);
    if (source === undefined) return this.current;

    source.override(this.#overrides);
    this.#overrides = undefined;
    return source.own(() => {
      const { since } = this.current();
      return { ...source.current(), ...(since !== undefined && { since }) };
    });
  }

  /** The params of a component that still has the topic after this one has moved on. Mounted ones come first. */
  #successorParams(): Params | undefined {
    const { others } = this.#lease;
    const successor = [...others.filter(({ isHeld }) => isHeld), ...others].find(
      ({ isCurrent, claim }) => isCurrent && claim.hasParams,
    );
    if (successor === undefined) return undefined;

    const { since: _since, ...shared } = successor.claim.current();
    return shared;
  }

  // The join.

  /** Undefined if nothing is subscribed to the topic. */
  get joinedKey(): string | undefined {
    const { topic } = this.#lease;
    return topic?.subscribers.size ? topic.params.keyOfPushes : undefined;
  }

  /** Decides for a component that comes. `isEarly`: before the previous page's effects have ended. */
  decideOnArrival(isEarly: boolean): Verdict {
    const key = this.joinedKey;
    const continues = !this.#lease.isPresent && key === this.#markedKey;
    return this.#record(key === undefined || continues ? "share" : this.#judge(key, isEarly));
  }

  get needsReview(): boolean {
    return !this.isOwner && (this.isOverruled || this.joinedKey !== this.#agreed?.key);
  }

  /** Decides for a component that has joined, once the join's params have changed, or its owner may have gone. */
  decideAgain(): Verdict {
    const key = this.joinedKey;
    const agrees = key === undefined || this.#fitsJoin || (!this.isOverruled && this.#followsOwner(key));
    return this.#record(agrees ? "share" : this.#judge(key, false));
  }

  /** Decides for a component that has been handed the join. Its params may have followed a page change since it has agreed. */
  decideAsHeir(): Verdict {
    const { topic, visibility } = this.#lease;
    return this.#record(this.#fitsJoin || isPinned(topic) || visibility.missesOutro ? "share" : "replace");
  }

  #record(verdict: Verdict): Verdict {
    const [{ topic }, key] = [this.#lease, this.joinedKey];
    const agrees = key !== undefined && (verdict === "share" || verdict === "inherit");

    this.#agreed = agrees ? { key, isEqual: isEqual(JSON.parse(key), read(this.current)) } : undefined;
    this.isOverruled = verdict === "yield";
    if (topic && this.isOverruled) disputed.add(topic);
    return verdict;
  }

  #judge(key: string, isEarly: boolean): Verdict {
    const lease = this.#lease;
    const { topic } = lease;
    const wanted = read(this.ofJoin());
    if (topic === undefined || wanted === undefined) return "share";

    const owner = this.#settleOwner(isEarly);
    // What a component has passed to `rejoin` also applies to those that come later with the same params.
    if (owner && covers(owner.#overridden ?? {}, wanted)) return "share";

    return judge({
      joined: JSON.parse(key),
      wanted,
      hasOwner: owner !== undefined || isPinned(topic),
      ofOwner: () => this.#paramsOfOwner(topic, key),
      mayMoveOthers: () => lease.isPresent || !this.#hasCompany,
      hasLeftovers: () => topic.stays.size > 0 || lease.others.some(({ isGone }) => isGone),
    });
  }

  #paramsOfOwner(topic: Topic, key: string): Params | undefined {
    const { ownerLease } = this;
    // A plain channel with the same params as a component has left no source of its own.
    if (ownerLease && isPinned(topic)) return undefined;

    return ownerLease?.visibility.missesOutro ? JSON.parse(key) : read(topic.params.source.make);
  }

  /** The given params, if `rejoin` has overridden some. */
  get #overridden(): Params | undefined {
    return this.#overrides && read(this.#getGiven);
  }

  /** What the owner has passed to `rejoin` applies to all. And its params, such as a token, may have changed again since the join. */
  #followsOwner(key: string): boolean {
    const [{ topic }, owner] = [this.#lease, this.#owner];
    const overrides = owner === undefined ? undefined : owner.#overrides;
    const wanted = read(this.current) ?? {};

    const ofOwner = topic && read(topic.params.source.make);
    return covers(ofOwner ?? {}, wanted) || covers(JSON.parse(key), { ...wanted, ...overrides });
  }

  get #fitsJoin(): boolean {
    return covers(JSON.parse(this.joinedKey ?? noParams), read(this.ofJoin()) ?? {});
  }

  get #hasCompany(): boolean {
    return this.#lease.others.some(({ isPresent, channel }) => isPresent && channel.status !== "closed");
  }

  /** Whether a push may be meant for other params than the join has. Nothing tells which page a component without params belongs to. */
  get isContested(): boolean {
    return this.isOverruled || (this.#hasRival && !this.hasParams);
  }

  get #hasRival(): boolean {
    return this.#overruledOthers.some(({ claim, isPresent }) => isPresent && !claim.#fitsJoin);
  }

  get #overruledOthers(): ChannelLease[] {
    const { topic } = this.#lease;
    return topic && disputed.has(topic) ? this.#lease.others.filter(({ claim }) => claim.isOverruled) : [];
  }

  // The owner.

  get isOwner(): boolean {
    return this.#owner === this;
  }

  get ownerLease(): ChannelLease | undefined {
    const owner = this.#owner;
    return owner === undefined ? undefined : owner.#lease;
  }

  get #owner(): ParamsClaim | undefined {
    const { topic } = this.#lease;
    return topic && claimsBySource.get(topic.params.source.make);
  }

  /** Returns the other component that owns the join, after one that is gone has handed it over. */
  #settleOwner(isEarly: boolean): ParamsClaim | undefined {
    const owner = this.#owner;
    if (owner === undefined) return undefined;

    const stays = owner.#lease.isPresent || (owner.#lease.isSuspended && !isEarly);
    return stays && owner !== this ? owner : owner.handOver(this);
  }

  /** The owner has gone. Another component on the screen with the same params takes its place, and is returned. */
  handOver(except?: ParamsClaim): ParamsClaim | undefined {
    const [{ topic, others }, key] = [this.#lease, this.joinedKey];
    if (topic === undefined || key === undefined) return undefined;

    const heir = others.find(({ claim, isPresent }) => {
      if (!isPresent || claim === except || claim.isOverruled) return false;
      if (claim.#agreed?.key === key && claim.#agreed.isEqual) return true;

      const params = { ...read(claim.current), ...this.#overrides };
      return isEqual(params, JSON.parse(key)) || isEqual(params, read(this.current));
    })?.claim;
    if (heir === undefined) return undefined;

    heir.override(this.#overrides);
    topic.params.source = { make: heir.current, key };
    return heir;
  }

  // A hidden component.

  /** Call it before the component leaves its topic. */
  rememberJoin(): void {
    if (this.#lease.channel.status === "closed") return;
    this.#shared = { owner: this.#owner, wasDisputed: this.isOverruled || this.#overruledOthers.length > 0 };
  }

  forgetJoin(): void {
    this.#shared = undefined;
  }

  /** Whether a call would run with params that the component has never had, or would move a visible one to its own. */
  get isDisplaced(): boolean {
    const { state, isPresent, bookmark } = this.#lease;
    if (state !== "hidden") return false;

    const key = this.joinedKey;
    if (key !== undefined && key === this.#markedKey) return false;

    const lacksParams = isEmpty(this.ofJoin()());
    if (lacksParams && (bookmark?.key ?? noParams) !== noParams) return true;

    const fits = key === undefined || (lacksParams ? key === noParams : this.#fitsJoin);
    return !fits && !isPresent && (this.#hasCompany || isPinned(this.#lease.topic));
  }

  /** The key of the params that the component had agreed to. */
  get #markedKey(): string | undefined {
    const { bookmark } = this.#lease;
    return bookmark?.hasSameIdentity && !this.#shared?.wasDisputed ? bookmark.key : undefined;
  }

  /** The component that owned the join, if it still has the same params. */
  get #lender(): ParamsClaim | undefined {
    const { owner, wasDisputed } = this.#shared ?? {};
    if (owner === undefined || owner === this || wasDisputed) return undefined;

    const { canReturn, isCurrent } = owner.#lease;
    const params = canReturn && isCurrent ? read(owner.current) : undefined;
    return params && keyOf(params) === this.#lease.bookmark?.key ? owner : undefined;
  }
}

function isEmpty(params: Params = {}): boolean {
  return keyOf(params) === noParams;
}

/** Whether a plain channel, which may be a Yjs provider's, has joined with params. */
function isPinned(topic: Topic | undefined): boolean {
  return [...(topic?.subscribers ?? [])].some(({ lease, hasParams }) => hasParams && !lease);
}
