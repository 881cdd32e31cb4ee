import { keyOf, noParams } from "../join-params.js";
import type { Params } from "../subscriber.js";
import type { ChannelLease } from "./channel-lease.js";

/**
 * The params that a component wants for its topic. Components share one join, and its params can select a tenant. So the first component
 * with params decides while it's on the screen, then the next one does, and none pushes with params that contradict its own.
 */
export class ParamsClaim {
  /** Whether the topic was joined with other params when the component came. */
  isOverruled = false;
  readonly #lease: ChannelLease;
  readonly #getGiven: () => Params;
  /** What `rejoin` has passed. */
  #overrides: Params | undefined;
  #keyBeforeMove: string | undefined;
  /** The leases of the topic when the component was hidden. */
  #companions: readonly ChannelLease[] = [];

  constructor(lease: ChannelLease, getGiven: () => Params) {
    this.#lease = lease;
    this.#getGiven = getGiven;
  }

  readonly current = (): Params => {
    const given = this.#getGiven();
    if (!this.#lease.hasMovedOn) this.#keyBeforeMove = keyOf(given);

    // Params that have changed since are meant for the component's next topic.
    const replacements = keyOf(given) === this.#keyBeforeMove ? undefined : this.#successorParams();
    return { ...given, ...replacements, ...this.#overrides };
  };

  get hasParams(): boolean {
    return keyOf(this.current()) !== noParams;
  }

  override(params: object | undefined): void {
    if (params) this.#overrides = { ...this.#overrides, ...params };
  }

  /** A hidden component without params borrows those that it has shared. */
  ofJoin(): () => Params {
    const lender = this.#lender;
    if (lender === undefined || this.hasParams) return this.current;
    return () => ({ ...lender.current(), since: this.current().since });
  }

  /** A component without params claims none, so it takes those of another one that is held. */
  ofRejoin(): () => Params {
    const held = this.#lease.others.filter(({ isHeld }) => isHeld).map(({ claim }) => claim);
    const source = [this, ...held].find((claim) => claim.hasParams && (claim === this || !claim.isOverruled));
    if (source === undefined || source === this) return this.current;

    return () => {
      const { since } = this.current();
      return { ...source.current(), ...(since !== undefined && { since }) };
    };
  }

  /** Compares the params with those of the topic's join. Returns whether they must replace these. */
  settle(): boolean {
    const { topic, isPresent } = this.#lease;
    const key = this.#joinedKey;
    const continues = !isPresent && key === this.#markedKey;

    this.isOverruled = false;
    if (topic === undefined || key === noParams || continues) return false;

    const make = this.ofJoin();
    const wanted = make();
    const joined: Params = JSON.parse(key);

    if (!this.#mayDecide(wanted)) {
      this.isOverruled = !covers(joined, wanted) && !this.#followsOverride(wanted);
      return false;
    }
    if (!covers(joined, wanted) || !covers(wanted, joined)) return true;

    // Later joins must not ask a component that is gone.
    topic.params.use({ make, key });
    return false;
  }

  /** The component has joined again with its params. If it was overruled, now the others are. */
  prevail(): void {
    if (!this.isOverruled) return;
    this.isOverruled = false;
    for (const { claim, isPresent } of this.#lease.others) if (isPresent) claim.settle();
  }

  /** Whether another component on the screen has given the topic its params. */
  get hasOwner(): boolean {
    return this.#lease.others.some(({ claim }) => claim.#isOwner);
  }

  /** Whether a push may be meant for other params than the topic has. Call it after `settle`. */
  get isContested(): boolean {
    if (this.isOverruled) return this.#contradictsOwners;

    // Nothing tells which of the two pages a component without params belongs to.
    const hasRival = this.#lease.others.some(
      ({ claim, isPresent }) => claim.isOverruled && isPresent && claim.#contradictsOwners,
    );
    return hasRival && !this.hasParams;
  }

  /** Whether a call of this hidden component would run with params that it has never had. */
  get isDisplaced(): boolean {
    if (this.#lease.state !== "hidden") return false;
    const [key, marked] = [this.#joinedKey, this.#markedKey];
    if (key !== noParams && key === marked) return false;

    const wanted = this.ofJoin()();
    const lacksParams = keyOf(wanted) === noParams;
    if (key !== noParams) return lacksParams || !(covers(JSON.parse(key), wanted) || this.#mayDecide(wanted));

    const hadParams = marked === undefined ? this.#companionsWithParams.length > 0 : marked !== noParams;
    return lacksParams && hadParams;
  }

  noteCompanions(): void {
    this.#companions = [...new Set([...this.#companions, ...this.#lease.others])].filter(
      ({ canReturn }) => canReturn,
    );
  }

  forgetCompanions(): void {
    this.#companions = [];
  }

  get #joinedKey(): string {
    const { topic } = this.#lease;
    return (topic?.subscribers.size && topic.params.keyOfPushes) || noParams;
  }

  /** The key of the params that the component was content with when it was hidden. */
  get #markedKey(): string | undefined {
    const { bookmark } = this.#lease;
    return bookmark?.hasSameIdentity && !this.isOverruled ? bookmark.key : undefined;
  }

  /** Plain channels keep their params. Components without params follow one that has some, if it's on the screen. */
  #mayDecide(wanted: Params): boolean {
    const { others, topic, isPresent } = this.#lease;
    const needsTopicAlone = !isPresent || keyOf(wanted) === noParams;

    const isTaken = others.some((other) => (needsTopicAlone ? other.claim.#isInTopic : other.claim.#isOwner));
    return !isTaken && [...(topic?.subscribers ?? [])].every(({ lease }) => lease);
  }

  get #isInTopic(): boolean {
    return this.#lease.isPresent && this.#lease.channel.status !== "closed";
  }

  get #isOwner(): boolean {
    return this.#isInTopic && !this.isOverruled && this.hasParams;
  }

  get #owners(): ParamsClaim[] {
    return this.#lease.others.map(({ claim }) => claim).filter((claim) => claim.#isOwner);
  }

  /** An owner's params, such as a token, can have changed since the join. */
  get #contradictsOwners(): boolean {
    const wanted = this.ofJoin()();
    return !this.#owners.some((owner) => covers(owner.current(), wanted));
  }

  /** What a component passes to `rejoin` applies to all that have the same params. */
  #followsOverride(wanted: Params): boolean {
    return this.#owners.some((owner) => owner.#overrides && covers(owner.#getGiven(), wanted));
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

  /** Another component that had the topic when this one was hidden, and that still has the same params. */
  get #lender(): ParamsClaim | undefined {
    const key = this.#lease.bookmark?.key;
    return this.#companionsWithParams.find((other) => keyOf(other.current()) === key);
  }

  get #companionsWithParams(): ParamsClaim[] {
    const companions = this.#companions.filter(({ canReturn, isCurrent }) => canReturn && isCurrent);
    return companions.map(({ claim }) => claim).filter((claim) => claim.hasParams);
  }
}

/** Whether `all` has each of `some`, with the same value. `since` doesn't count, because each handle has its own. */
function covers(all: Params, some: Params): boolean {
  return Object.entries(some).every(
    ([name, value]) =>
      name === "since" || value === undefined || JSON.stringify(value) === JSON.stringify(all[name]),
  );
}
