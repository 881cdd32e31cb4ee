import { randomBytes } from "node:crypto";
import type { Dir } from "node:fs";
import { opendir, stat } from "node:fs/promises";
import { join } from "node:path";
import { readCursor } from "../shared/cursors.js";
import { KEYS_PER_PAGE, type Step, type StepRequest } from "../shared/key-pages.js";
import { list, unlessMissing } from "./disk.js";

/** Each walk that waits for its next step holds a file descriptor. */
const WAITING_MAX = 8;
const ANCHORS_MAX = 3;
const ENTRIES_PER_READ = 256;

const KEY = /^[0-9a-f]{32}$/;

/** The id of a waiting walk, and its anchors. */
const PLACE = new RegExp(`^([0-9a-f]{12})((?:\\.[0-9a-f]{32}-[0-9a-z]{1,16}){0,${ANCHORS_MAX}})$`);

/** The list begins again, in the order of the keys. That fetches all of them, but cannot lose its place. */
const LOST: Step = { keys: [], next: { phase: "rest", place: "all" } };

interface Walk {
  readonly entries: Dir;
  /** The times of the folder, from before it was opened. */
  readonly birthtimeNs: bigint;
  readonly ctimeNs: bigint;
  /** Some of the last keys, as `<key>-<time of birth>`. The latest first. */
  readonly anchors: readonly string[];
}

/**
 * Walks through the folders of the rooms in the order of the file system, in which a folder keeps its place among the others while it
 * exists. Node cannot seek in a folder, so a walk stays open for its next step, and another process skips to an anchor. A folder that was
 * removed and made again may be elsewhere, so an anchor has its time of birth.
 */
export class FolderWalks {
  readonly #folder: string;
  /** By id, the oldest first. */
  readonly #waiting = new Map<string, Walk>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  async step(request: StepRequest): Promise<Step> {
    const [id = "", anchors] = request.place === undefined ? [] : readCursor(request.place, PLACE);
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);

    const walk = waiting ?? (await unlessMissing(() => this.#open()));
    if (walk === undefined) return { keys: [], next: undefined };

    let step = LOST;
    try {
      const hasBirthTimes = walk.birthtimeNs > 0;
      const isInPlace =
        waiting !== undefined ||
        anchors === undefined ||
        (await this.#skip(walk, anchors.split(".").slice(1)));

      if (hasBirthTimes && isInPlace) step = await this.#advance(walk, request);
      return step;
    } finally {
      if (step.next?.phase !== "walk") walk.entries.closeSync();
    }
  }

  async allKeys(): Promise<string[]> {
    return (await list(this.#folder)).filter((name) => KEY.test(name));
  }

  /** Closes the walks that wait, but for the latest ones. */
  release(keptMax = 0): void {
    for (const [id, { entries }] of this.#waiting) {
      if (this.#waiting.size <= keptMax) return;

      this.#waiting.delete(id);
      entries.closeSync();
    }
  }

  async #open(): Promise<Walk> {
    const { birthtimeNs, ctimeNs } = await stat(this.#folder, { bigint: true });
    const entries = await opendir(this.#folder, { bufferSize: ENTRIES_PER_READ });
    return { entries, birthtimeNs, ctimeNs, anchors: [] };
  }

  /** Moves a new walk past the latest anchor that is left. Resolves with false if there is none. */
  async #skip(walk: Walk, anchors: readonly string[]): Promise<boolean> {
    for (const anchor of anchors) {
      const [key = ""] = anchor.split("-");
      if ((await this.#anchorOf(walk, key)) !== anchor) continue;

      let entry = await walk.entries.read();
      while (entry !== null && entry.name !== key) entry = await walk.entries.read();

      // The folder may have been made again during the search.
      return entry !== null && (await this.#anchorOf(walk, key)) === anchor;
    }
    return false;
  }

  async #advance(walk: Walk, { limit, isWanted }: StepRequest): Promise<Step> {
    const passed: string[] = [];
    const keys: string[] = [];

    while (keys.length < limit && passed.length < KEYS_PER_PAGE) {
      const entry = await walk.entries.read();
      if (entry === null) {
        // The entries also end if the folder was replaced, as by a backup.
        const isSameFolder = (await birthOf(this.#folder)) === walk.birthtimeNs;
        return isSameFolder ? { keys, next: undefined } : LOST;
      }
      if (!KEY.test(entry.name)) continue;

      passed.push(entry.name);
      if (isWanted(entry.name)) keys.push(entry.name);
    }
    return { keys, next: { phase: "walk", place: await this.#pause(walk, passed) } };
  }

  /** Keeps a walk for its next step, and resolves with its place. */
  async #pause(walk: Walk, passed: readonly string[]): Promise<string> {
    const lastKeys = passed.slice(-ANCHORS_MAX).reverse();
    const latest = await Promise.all(lastKeys.map((key) => this.#anchorOf(walk, key)));
    const anchors = [...latest, ...walk.anchors]
      .filter((anchor) => anchor !== undefined)
      .slice(0, ANCHORS_MAX);

    const id = randomBytes(6).toString("hex");
    this.#waiting.set(id, { ...walk, anchors });
    this.release(WAITING_MAX);
    return [id, ...anchors].join(".");
  }

  /** Undefined if the folder is gone, or younger than the walk: then the entry that the walk has read may be that of an earlier one. */
  async #anchorOf(walk: Walk, key: string): Promise<string | undefined> {
    const bornAtNs = await birthOf(join(this.#folder, key));
    if (bornAtNs === undefined || bornAtNs <= 0 || bornAtNs > walk.ctimeNs) return undefined;

    return `${key}-${bornAtNs.toString(36)}`;
  }
}

async function birthOf(path: string): Promise<bigint | undefined> {
  return (await unlessMissing(() => stat(path, { bigint: true })))?.birthtimeNs;
}
