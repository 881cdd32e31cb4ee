/** One process is frozen or killed before each of its file operations, and another one works meanwhile. */

import fs, { mkdirSync, statSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { EMPTY_BYTES_MAX } from "../../src/adapters/files/history/lines.js";
import { entriesAfter } from "../../src/adapters/files/history/retained.js";
import { TopicFiles } from "../../src/adapters/files/history/topic-files.js";
import { TopicFolder } from "../../src/adapters/files/history/topic-folder.js";
import { tombstoneIdPrefix } from "../../src/history/log/gaps.js";
import { defaultLimits } from "../../src/options/history-limits.js";
import { systemClock } from "../../src/system/clock.js";
import { systemRandom } from "../../src/system/random.js";
import { historyFiles, isOnDisk, newFolder } from "../support/history/file-history.js";

const hook = { before: undefined as (() => void) | undefined };

beforeAll(() => {
  const originals = Object.entries(fs).filter(([name]) =>
    /^(open|read|readdir|write|writeFile|fstat|stat|mkdir|rename|unlink|rm|rmdir)Sync$/.test(name),
  );
  const hooked = originals.map(([name, operation]) => [
    name,
    (...values: unknown[]) => {
      hook.before?.();
      return Reflect.apply(operation as () => unknown, fs, values);
    },
  ]);
  const install = (entries: readonly unknown[][]) => {
    Object.assign(fs, Object.fromEntries(entries));
    syncBuiltinESMExports();
  };

  install(hooked);
  return () => install(originals);
});

const KEY = "0".repeat(32);

class Killed extends Error {}

class Process {
  readonly #files: TopicFiles;

  constructor(folder: string) {
    const host = { clock: systemClock, random: systemRandom, limits: defaultLimits };
    this.#files = new TopicFiles(join(folder, "history"), 0, host);
  }

  add(id: string, text = id): void {
    this.#files.use(KEY, (open) => {
      const isStored = open.file.has(open.descriptor, id) || this.#files.append(open, [[id, btoa(text)]]);
      return isStored || undefined;
    });
  }

  /** Replaces the file. */
  erase(name: string): void {
    this.add(tombstoneIdPrefix + name, "");
    this.ids();
  }

  remove(): void {
    const folder = new TopicFolder(this.#files.root, KEY);
    const name = folder.findCurrent();
    const size = name && statSync(folder.pathOf(name), { throwIfNoEntry: false })?.size;
    // As for a topic that nobody uses: it has no message.
    if (name && size !== undefined && size <= EMPTY_BYTES_MAX) this.#files.remove(KEY, name, size);
  }

  /** Also those of erased messages. */
  ids(): string[] {
    return this.#files.use(KEY, ({ file, descriptor, base }) => {
      const batches = file.batches(descriptor);
      const offsets = entriesAfter(0, base, batches, 0).map(({ at }) => at.offset);
      expect(offsets.at(-1) ?? base.offset).toBe(file.last.offset);
      return batches.flatMap(({ messages }) => messages.map(([id]) => id.replace(tombstoneIdPrefix, "")));
    });
  }
}

type Step = (process: Process) => void;

const beginnings: Record<string, Step> = {
  "no file": () => {},
  "an empty file": (process) => void process.ids(),
  "a message": (process) => process.add("first", "secret"),
};

/** With the ids that they store. */
const operations: Record<string, (name: string) => [Step, string[]]> = {
  appends: (name) => [(process) => process.add(name), [name]],
  "appends the same id": () => [(process) => process.add("same"), ["same"]],
  erases: (name) => [(process) => process.erase(name), [name]],
  "erases twice, and appends": (name) => [
    (process) => [process.erase(`${name}1`), process.erase(`${name}2`), process.add(name)],
    [`${name}1`, `${name}2`, name],
  ],
  "removes, and appends": (name) => [(process) => [process.remove(), process.add(name)], [name]],
};

/** Returns false if the operation has fewer file operations than `at`. */
function run(begin: Step, own: string, other: string, fault: string, at: number): boolean {
  const folder = newFolder();
  mkdirSync(join(folder, "history"));
  const [a, b] = [new Process(folder), new Process(folder)];
  begin(a);
  const earlier = begin === beginnings["a message"] ? ["first"] : [];
  const [stepOfA, idsOfA] = operations[own]?.("a") ?? expect.fail();
  const [stepOfB, idsOfB] = operations[other]?.("b") ?? expect.fail();

  let calls = 0;
  hook.before = () => {
    if (calls++ < at) return;
    if (fault === "killed") throw new Killed();

    hook.before = undefined;
    stepOfB(b);
  };
  try {
    stepOfA(a);
  } catch (error) {
    if (!(error instanceof Killed)) throw error;
  } finally {
    hook.before = undefined;
  }
  if (calls <= at) return false;
  if (fault === "killed") stepOfB(b);

  const what = `${own}, ${other}, at ${at}`;
  const ids = new Process(folder).ids();
  const confirmed = [...earlier, ...idsOfB, ...(fault === "frozen" ? idsOfA : [])];
  expect(ids, what).toEqual(expect.arrayContaining(confirmed));
  expect(ids, what).toEqual([...new Set(ids)]);
  expect(b.ids(), what).toEqual(ids);

  b.erase("last");
  expect(isOnDisk(folder, "secret"), what).toBe(false);
  expect(
    historyFiles(folder).filter((path) => !path.includes(".new-")),
    what,
  ).toHaveLength(1);
  return true;
}

describe.each(["frozen", "killed"])("a process that is %s at any moment", (fault) => {
  describe.each(Object.entries(beginnings))("in a topic with %s", (_name, begin) => {
    it.each(Object.keys(operations))("while it %s blocks nobody, and nothing is lost or doubled", (own) => {
      for (const other of Object.keys(operations)) {
        let at = 0;
        while (run(begin, own, other, fault, at)) at++;
        expect(at).toBeGreaterThan(3);
      }
    });
  });
});
