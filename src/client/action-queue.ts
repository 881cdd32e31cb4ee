import {
  QUEUE_WINDOW,
  queueAndNumberOf,
  type RefNote,
  type RoomPoint,
  type RoomTerms,
} from "../channels/protocol/room.js";
import { isOld, type Push, type PushKeeper, type PushQueue, type Standing } from "./push.js";

interface QueueTopic {
  readonly room: { readonly latest: { readonly epoch: string; readonly version: number } | undefined };
  readonly keeper: PushKeeper | undefined;
}

/**
 * What a topic's actions tell their room: the page's version, and the place of each action that can wait for long.
 *
 * The room runs a client's waiting actions in the order of their numbers, and remembers the last one. Each action names the one before it,
 * so that a failure holds up the later ones. Those of an earlier page stay in that page's queue.
 */
export class ActionQueue implements PushQueue {
  /** Those of the latest join. Undefined if its node has stated none. */
  terms: RoomTerms | undefined;
  readonly #topic: QueueTopic;
  readonly #clientName: string;
  readonly #seenVersions: Map<string, number>;
  #statedVersion: number | undefined;
  /** The pending pushes that have been sent in a queue. */
  readonly #underWay = new Map<Push, { readonly queue: string; readonly number: number }>();

  constructor(topic: QueueTopic, clientName: string, seenVersions: Map<string, number>) {
    this.#topic = topic;
    this.#clientName = clientName;
    this.#seenVersions = seenVersions;
  }

  /** Of several handles, the oldest counts. */
  state(version: number | undefined): void {
    if (version !== undefined) this.#statedVersion = Math.min(version, this.#statedVersion ?? version);
  }

  /** The version that the page expects of a route. Undefined if it has stated and seen none. */
  pageVersion(route = this.terms?.route ?? ""): number | undefined {
    return this.#statedVersion ?? this.#seenVersions.get(route);
  }

  see(route: string, version: number): void {
    if (!this.#seenVersions.has(route)) this.#seenVersions.set(route, version);
  }

  takeTerms(terms: Partial<RoomTerms>): void {
    const { route, version, oldest, actions } = terms;
    this.terms =
      route !== undefined && version && oldest && actions ? { route, version, oldest, actions } : undefined;

    if (this.terms) this.see(this.terms.route, this.#statedVersion ?? this.terms.version);
  }

  /** Which side is too old for the other. */
  versionFault(): "page" | "node" | undefined {
    if (this.terms === undefined) return undefined;

    const { version, oldest } = this.terms;
    if ((this.pageVersion() ?? version) < oldest) return "page";
    return (this.#statedVersion ?? version) > version ? "node" : undefined;
  }

  isAction(event: string): boolean {
    return this.terms?.actions.includes(event) === true;
  }

  takes({ waitsLong, event, transmissions, sentAt }: Push): boolean {
    return waitsLong && this.isAction(event) && (transmissions === 0 ? this.point : sentAt) !== undefined;
  }

  /** What this client knows of the room now. */
  get point(): RoomPoint | undefined {
    const { latest } = this.#topic.room;
    return latest && { epoch: latest.epoch, revision: latest.version };
  }

  /** The room keeps the order only within a queue, so one queue is under way at a time. */
  mustWait(push: Push, standingOf: (other: Push) => Standing): boolean {
    if (this.#underWay.size === 0) return false;

    const queue = this.takes(push) ? queueAndNumberOf(push.id)?.queue : this.#clientName;
    let sent = 0;

    for (const [other, place] of this.#underWay) {
      const standing = standingOf(other);
      if (standing === "held" || (standing === "sent" && place.queue !== queue)) return true;
      if (standing === "sent") sent++;
    }
    return sent >= QUEUE_WINDOW;
  }

  noteFor(push: Push, nowMs: number): RefNote | undefined {
    const pageVersion = push.pageVersion ?? this.pageVersion();
    if (pageVersion === undefined || !this.isAction(push.event)) return undefined;

    const own = this.takes(push) ? queueAndNumberOf(push.id) : undefined;
    if (own === undefined) return pageVersion === this.terms?.version ? undefined : { pageVersion };

    const earlier = [...this.#underWay.values()]
      .filter(({ queue, number }) => queue === own.queue && number < own.number)
      .map(({ number }) => number);
    const from = Math.min(
      own.number,
      ...earlier,
      this.#topic.keeper?.oldestLingering(own.queue) ?? own.number,
    );
    const sentAt = push.sentAt && isOld(push.sentAt.atMs, nowMs) ? push.sentAt : undefined;

    return { pageVersion, place: { ...own, after: Math.max(0, ...earlier), from, sentAt } };
  }

  sent(push: Push): void {
    const place = this.takes(push) ? queueAndNumberOf(push.id) : undefined;

    if (place === undefined) {
      push.sentAt = undefined;
      this.#underWay.delete(push);
    } else {
      push.sentAt ??= this.point && { ...this.point, atMs: Date.now() };
      this.#underWay.set(push, place);
    }
  }

  delete(push: Push): void {
    this.#underWay.delete(push);
  }
}
