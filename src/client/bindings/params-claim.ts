import { keyOf, noParams } from "../join-params.js";
import type { Params } from "../subscriber.js";
import type { Topic } from "../topic.js";
import type { ChannelLease } from "./channel-lease.js";
import { Companions } from "./companions.js";
import { covers, isEqual, read } from "./compare-params.js";

/** What a component does about the join of its topic. `extend`: its params only add to those of the join. */
export type Verdict = "share" | "extend" | "replace";

/** Whose params a function returns. One that isn't listed is a plain channel's. */
const claimsBySource = new WeakMap<() => Params, ParamsClaim>();

/**
 * The params that a component wants for its topic. Components share one join, and its params can select a tenant. So the component that
 * has given them owns the join while it's on the screen, and one whose params contradict them can't push.
 */
export class ParamsClaim {
  /** Whether the owner's params contradict these. */
  isOverruled = false;
  readonly companions = new Companions();
  readonly #lease: ChannelLease;
  readonly #getGiven: () => Params;
  /** What `rejoin` has passed. */
  #overrides: Params | undefined;
  #keyBeforeMove: string | undefined;
  /** The key of the join's params at the latest comparison, and whether they were equal to these. */
  #compared: { readonly key: string; readonly isEqual: boolean } | undefined;

  constructor(lease: ChannelLease, getGiven: () => Params) {
    this.#lease = lease;
    this.#getGiven = getGiven;
    this.own(this.current);
  }

  readonly current = (): Params => {
    const given = this.#getGiven();
    if (!this.#lease.hasMovedOn) this.#keyBeforeMove = keyOf(given);

    // Params that have changed since are meant for the component's next topic.
    const replacements = keyOf(given) === this.#keyBeforeMove ? undefined : this.#successorParams();
    return { ...given, ...replacements, ...this.#overrides };
  };

  get hasParams(): boolean {
    return keyOf(read(this.current) ?? {}) !== noParams;
  }

  /** Makes this the owner of each join with these params. */
  own(source: () => Params): () => Params {
    claimsBySource.set(source, this);
    return source;
  }

  override(params: object | undefined): void {
    if (params) this.#overrides = { ...this.#overrides, ...params };
  }

  /** A hidden component without params borrows those that it has shared. */
  ofJoin(): () => Params {
    const lender = this.companions.lenderOf(this.#lease.bookmark?.key);
    if (lender === undefined || this.hasParams) return this.current;
    return lender.own(() => ({ ...lender.current(), since: this.current().since }));
  }

  /** A component without params claims none, so it takes those of another one that is held. */
  ofRejoin(): () => Params {
    const held = this.#lease.others.filter(({ isHeld, claim }) => isHeld && !claim.isOverruled);
    const source = [this, ...held.map(({ claim }) => claim)].find(({ hasParams }) => hasParams);
    if (source === undefined || source === this) return this.current;

    return source.own(() => {
      const { since } = this.current();
      return { ...source.current(), ...(since !== undefined && { since }) };
    });
  }

  /** Compares the params of a component that comes with those of the join. `isEarly`: before the previous page's effects have ended. */
  arrive(isEarly: boolean): Verdict {
    const key = this.#joinedKey;
    const continues = !this.#lease.isPresent && key === this.#markedKey;

    this.#agreeTo(key);
    return key === undefined || continues ? "share" : this.#contest(key, isEarly);
  }

  get needsReview(): boolean {
    return this.isOverruled || this.#joinedKey !== this.#compared?.key;
  }

  /** The same for a component that has joined. */
  review(): Verdict {
    const key = this.#joinedKey;
    if (key === undefined) return "share";

    const owner = this.#owner;
    if (owner === this) {
      this.isOverruled = false;
      this.#compared = { key, isEqual: true };
      return "share";
    }

    const follows = owner !== undefined && !this.isOverruled && this.#follows(owner, key);
    this.#agreeTo(key);
    return follows || this.#fitsJoin ? "share" : this.#contest(key, false);
  }

  /** What the owner has passed to `rejoin` applies to all. And its params, such as a token, may have changed again since the join. */
  #follows(owner: ParamsClaim, key: string): boolean {
    const wanted = read(this.current) ?? {};
    return (
      covers(JSON.parse(key), { ...wanted, ...owner.#overrides }) || covers(read(owner.current) ?? {}, wanted)
    );
  }

  #agreeTo(key: string | undefined): void {
    this.isOverruled = false;
    this.#compared =
      key === undefined ? undefined : { key, isEqual: isEqual(JSON.parse(key), read(this.current)) };
  }

  #contest(key: string, isEarly: boolean): Verdict {
    const { topic, isPresent, others } = this.#lease;
    const make = this.ofJoin();
    const wanted = read(make);
    if (topic === undefined || wanted === undefined) return "share";

    const joined: Params = JSON.parse(key);
    const owner = this.#stayingOwner(isEarly);
    const isPinned = hasPlainChannel(topic);

    if ((owner || isPinned) && covers(joined, wanted)) return "share";
    if (owner && this.#inheritsOverrides(owner, wanted)) return "share";
    if (isEqual(joined, wanted)) {
      // Later joins must not ask a component that is gone.
      topic.params.use({ make, key });
      return "share";
    }

    // A hidden component moves no visible one, and none moves an owner that still wants something else.
    const ofOwner = owner ? read(owner.current) : {};
    const mayDecide = (isPresent || !this.#hasCompany) && ofOwner !== undefined && covers(wanted, ofOwner);
    const harmsNobody = topic.stays.size === 0 && others.every((other) => other.isPresent);

    this.#compared = undefined;
    if (mayDecide && covers(wanted, joined) && (harmsNobody || isPinned)) return "extend";
    if (mayDecide && !isPinned) return "replace";

    this.isOverruled = true;
    return "share";
  }

  /** What a component has passed to `rejoin` also applies to those that come later with the same params. */
  #inheritsOverrides(owner: ParamsClaim, wanted: Params): boolean {
    return owner.#overrides !== undefined && covers(read(owner.#getGiven) ?? {}, wanted);
  }

  get isOwner(): boolean {
    return this.#owner === this;
  }

  get #owner(): ParamsClaim | undefined {
    const { topic } = this.#lease;
    return topic && claimsBySource.get(topic.params.source.make);
  }

  #stayingOwner(isEarly: boolean): ParamsClaim | undefined {
    const owner = this.#owner;
    if (owner === undefined) return undefined;

    const stays = owner.#lease.isPresent || (owner.#lease.isSuspended && !isEarly);
    return stays && owner !== this ? owner : owner.handOver(this);
  }

  /** The owner has gone. Another component on the screen with the same params takes its place, and is returned. */
  handOver(except?: ParamsClaim): ParamsClaim | undefined {
    const [{ topic, others }, key] = [this.#lease, this.#joinedKey];
    if (topic === undefined || key === undefined) return undefined;

    const heir = others.find(({ claim, isPresent }) => {
      if (!isPresent || claim === except) return false;
      const hasAgreed = claim.#compared?.key === key && claim.#compared.isEqual;
      return hasAgreed || isEqual(JSON.parse(key), { ...read(claim.current), ...this.#overrides });
    })?.claim;
    if (heir === undefined) return undefined;

    heir.override(this.#overrides);
    topic.params.source = { make: heir.current, key };
    return heir;
  }

  /** Whether a push may be meant for other params than the topic has. */
  get isContested(): boolean {
    if (this.isOverruled) return true;

    // Nothing tells which of two pages a component without params belongs to.
    const hasRival = this.#lease.others.some(
      ({ claim, isPresent }) => claim.isOverruled && isPresent && !claim.#fitsJoin,
    );
    return hasRival && !this.hasParams;
  }

  get #fitsJoin(): boolean {
    return covers(JSON.parse(this.#joinedKey ?? noParams), read(this.ofJoin()) ?? {});
  }

  /** Whether a call of this hidden component would run with params that it has never had, or would move a visible one to its own. */
  get isDisplaced(): boolean {
    const { state, topic, isPresent } = this.#lease;
    if (state !== "hidden") return false;

    const [key, marked] = [this.#joinedKey, this.#markedKey];
    if (key !== undefined && key === marked) return false;

    if (keyOf(this.ofJoin()()) === noParams) {
      const hadParams = marked === undefined ? this.companions.haveParams : marked !== noParams;
      if (hadParams) return true;
      if (key === undefined || key === noParams) return false;
    } else if (key === undefined || this.#fitsJoin) {
      return false;
    }
    return !isPresent && topic !== undefined && (this.#hasCompany || hasPlainChannel(topic));
  }

  /** Undefined if nothing is subscribed to the topic. */
  get #joinedKey(): string | undefined {
    const { topic } = this.#lease;
    return topic?.subscribers.size ? topic.params.keyOfPushes : undefined;
  }

  /** The key of the params that the component had agreed to when it was hidden. */
  get #markedKey(): string | undefined {
    const { bookmark } = this.#lease;
    const wasContested = this.isOverruled || this.companions.disagree;
    return bookmark?.hasSameIdentity && !wasContested ? bookmark.key : undefined;
  }

  get #hasCompany(): boolean {
    return this.#lease.others.some(({ isPresent, channel }) => isPresent && channel.status !== "closed");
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
}

/** A plain channel, which may be a Yjs provider's, keeps the params that it has joined with. */
function hasPlainChannel({ subscribers }: Topic): boolean {
  return [...subscribers].some(({ lease }) => lease === undefined);
}
