import { type PresenceList, presenceList } from "simurgh/client";
import { nameCharsMax } from "../limits.js";
import type { Device, SessionMeta } from "../people.js";
import { labelCharsMax, readText } from "./message.js";

/** A person in a chat, with all sessions of that name. */
export interface Person {
  readonly name: string;
  readonly sessions: number;
  /** When each session joined the chat. A session that changes its name keeps it. */
  readonly since: readonly string[];
  /** The nodes, without duplicates, sorted. */
  readonly nodes: readonly string[];
  readonly devices: readonly Device[];
  /** Whether the person is typing in any session. */
  readonly typing: boolean;
  /** Whether all sessions have left. The name stays for a moment, because most people reconnect at once. */
  readonly away: boolean;
}

/** The dashboard or the HTTP API can also send presence events, with any values. */
type UncheckedMeta = { readonly [Field in keyof SessionMeta]?: unknown };

/**
 * After a node dies or is replaced, its people reconnect to other nodes. People who return within this time are not
 * removed from the list.
 */
const awayMsMax = 2_000;

/** The people in one chat. Hides short absences. */
export class People {
  readonly #presence: PresenceList<UncheckedMeta>;
  readonly #changed: () => void;
  readonly #away = new Map<string, { readonly person: Person; readonly timer: number }>();
  #present = new Map<string, Person>();
  /** Number of people before the first of those who are away left. */
  #countBefore = 0;

  /** `changed` is called after each change. */
  constructor(channel: object, changed: () => void) {
    this.#changed = changed;
    this.#presence = presenceList(channel);
    this.#presence.onChange(() => this.#sync());
  }

  /**
   * Number of people, with and without names. Those who just left count until others take their place: a person who loads
   * the page again, or changes the name, is one.
   */
  get count(): number {
    const count = this.#presentCount;
    return Math.max(count, Math.min(this.#countBefore, count + this.#away.size));
  }

  /** Whether the list has all names. */
  get isComplete(): boolean {
    return this.#presentCount === this.#presence.entries.length;
  }

  get #presentCount(): number {
    const { count, entries } = this.#presence;
    return Number.isSafeInteger(count) ? Math.max(count, entries.length) : entries.length;
  }

  /** The people with names, unsorted. */
  list(): Person[] {
    const away = [...this.#away.values()].map(({ person }) => person);
    return [...this.#present.values(), ...away];
  }

  /** Removes all people. */
  end(): void {
    this.#forgetAway();
    this.#present.clear();
  }

  #forgetAway(): void {
    for (const { timer } of this.#away.values()) clearTimeout(timer);
    this.#away.clear();
  }

  #sync(): void {
    const before = this.#present;
    const people = this.#presence.entries.map(({ key, metas }) => this.#person(key, metas));
    this.#present = new Map(people.map((person) => [person.name, person]));
    // Of a large chat not all are named, and those who are not may still be here.
    if (!this.isComplete) this.#forgetAway();
    if (this.#away.size === 0) this.#countBefore = before.size;
    const here = new Set(people.flatMap(({ since }) => since));
    for (const [name, person] of before) {
      const isRenamed = person.since.every((at) => here.has(at));
      if (this.isComplete && !this.#present.has(name) && !isRenamed) this.#sendAway(person);
    }
    for (const [name, { timer }] of this.#away) {
      if (!this.#present.has(name)) continue;
      clearTimeout(timer);
      this.#away.delete(name);
    }
    this.#changed();
  }

  #person(key: string, metas: readonly UncheckedMeta[]): Person {
    const nodes = metas.flatMap(({ node }) => readText(node, labelCharsMax) ?? []);
    const devices = metas.map(({ device }): Device => (device === "phone" ? device : "desktop"));

    return {
      name: readText(key, nameCharsMax) ?? "",
      sessions: metas.length,
      since: metas.flatMap(({ at }) => readText(at, labelCharsMax) ?? []),
      nodes: [...new Set(nodes)].sort(),
      devices: [...new Set(devices)].sort(),
      typing: metas.some(({ typing }) => typing === true),
      away: false,
    };
  }

  #sendAway(person: Person): void {
    const timer = setTimeout(() => {
      this.#away.delete(person.name);
      this.#changed();
    }, awayMsMax);
    this.#away.set(person.name, { person: { ...person, typing: false, away: true }, timer });
  }
}
