/** What users type must not change what the rest of an action or a view computes. */

import fc from "fast-check";
import equal from "fast-deep-equal";
import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { z } from "zod";
import { CopyChoice } from "../../src/rooms/state/copy-choice.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import { edit } from "../../src/rooms/state/state.js";
import { useRoomCluster } from "../support/rooms/room-cluster.js";
import { rounds } from "../support/rounds.js";

const cluster = useRoomCluster();

/** Any object. */
const loose = (value: unknown) => Object(value);
type Loose = ReturnType<typeof loose>;

function merge(target: Loose, patch: Loose): void {
  for (const [key, value] of Object.entries(patch)) {
    if (target[key]?.constructor === Object) merge(target[key], value);
    else target[key] = value;
  }
}

function throughYjs(value: unknown): unknown {
  const map = new Y.Doc().getMap();
  map.set("value", value);
  return map.toJSON();
}

/** Steps that rely on what objects inherit. */
const libraries: ((state: Loose) => unknown)[] = [
  (state) => merge(state, { settings: { size: 2 } }),
  ({ settings }) => equal(settings, JSON.parse(JSON.stringify(settings))),
  ({ settings }) => throughYjs(settings),
  // biome-ignore lint/suspicious/noPrototypeBuiltins: programs do this.
  ({ settings }) => [settings.hasOwnProperty("size"), settings.toString(), "valueOf" in settings],
];

/** Steps that use a word as a key. */
const dictionaries: ((state: Loose, word: string) => unknown)[] = [
  ({ counts }, word) => {
    counts[word] = (counts[word] ?? 0) + 1;
  },
  ({ players }, word) => {
    players[word] ??= { cards: [] };
  },
];

const names = Object.getOwnPropertyNames(Object.prototype);
const words = fc.constantFrom(...names, "Ada");
const texts = fc
  .array(fc.oneof(words, fc.constantFrom("Constructor", "Shall we construct, or buy?"), fc.string()))
  .map((parts) => parts.join(" "));

describe.each([
  ["small", []],
  ["large", Array(1_001).fill(0)],
])("an action in a %s state", (_size, padding) => {
  const createState = () => ({ settings: { color: "red", size: 1 }, counts: {}, players: {}, padding });

  /** The result and the next state, without the unused part. */
  function outcome(steps: readonly ((state: Loose, word: string) => unknown)[], word: string, unused = "") {
    const { result, change } = edit({
      state: deepFreeze({ ...createState(), unused: { [unused]: unused } }),
      input: [JSON.stringify({ word, unused })],
      choice: new CopyChoice(),
      bounds: {
        bytes: Infinity,
        containers: Infinity,
        integerKeyBytes: Infinity,
        keys: Number.POSITIVE_INFINITY,
      },
      callback: (state) => ({
        result: JSON.stringify(steps.map((step) => step(state, word))),
        change: { state },
      }),
    });
    return JSON.stringify([result, { ...loose(change?.state), unused: undefined }]);
  }

  it("has the same result with any text that it does not use", () => {
    const programs = fc.array(fc.constantFrom(...libraries, ...dictionaries), { maxLength: 4 });

    fc.assert(
      fc.property(programs, words, texts, (steps, word, unused) => {
        expect(outcome(steps, word, unused)).toBe(outcome(steps, word));
      }),
      { numRuns: rounds(500) },
    );
  });

  it("has the result of plain JavaScript if it adds no inherited name", () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom(...libraries), { maxLength: 4 }),
        words,
        texts,
        (steps, word, unused) => {
          const state = createState();
          const result = JSON.stringify(steps.map((step) => step(state)));

          expect(outcome(steps, word, unused)).toBe(JSON.stringify([result, state]));
        },
      ),
    );
  });

  it.each(names)("can use %s as a key", (word) => {
    const [, state] = JSON.parse(outcome([...dictionaries, ...dictionaries], word));

    expect(Object.entries(state.counts)).toEqual([[word, 2]]);
    expect(Object.entries(state.players)).toEqual([[word, { cards: [] }]]);
  });
});

it.each(["Shall we construct, or buy?", "constructor"])(
  "the chat line %j changes neither actions nor views",
  async (text) => {
    const room = channel()
      .state(() => ({ lines: [] as string[], settings: { color: "red", size: 1 } }))
      .join(() => {})
      .view(({ settings }) => ({ isEqual: equal(settings, { ...settings }) }))
      .action("say", z.object({ text: z.string() }), ({ state }, { text }) => {
        state.lines.push(text);
        merge(state, { settings: { size: state.lines.length } });
        return { isEqual: equal(state.settings, { ...state.settings }), copy: throughYjs(state.settings) };
      });
    const ada = await (await cluster().start(room)).join("room:1");

    for (const [index, line] of [text, "hello"].entries()) {
      const { response } = await ada.ask("say", { text: line });
      expect(response).toEqual({ isEqual: true, copy: { value: { color: "red", size: index + 1 } } });
      expect(ada.state).toEqual({ isEqual: true });
    }
  },
);
