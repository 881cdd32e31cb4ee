import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Message, parseMessage } from "../../../src/presence/state/message.js";
import { check, rid } from "./support.js";

const from = rid("n1@host");

const entry = (topic: string, key: string, clock: number) => ({
  topic,
  key,
  clock,
  ref: `r${clock}`,
  ...(clock % 2 === 0 ? { prevRef: "r0" } : {}),
  meta: { at: clock },
});

const changes: Message = {
  type: "changes",
  from,
  after: { clock: 4, upTo: 4 },
  known: { clock: 14, upTo: 12 },
  removed: [1, 2],
  entries: [entry("a", "x", 5), entry("__proto__", "__proto__", 6), entry("a", "y", 9), entry("a", "z", 12)],
};

const messages: Message[] = [
  changes,
  { type: "request", from, known: { clock: 5, upTo: 3 } },
  { type: "shutdown", from },
];

const withEntries = (...entries: object[]) => ({ ...changes, entries });
const deep = JSON.parse(`{"a":${"[".repeat(40)}${"]".repeat(40)}}`);
const one = entry("a", "k", 5);

describe("a presence message", () => {
  test.each(messages.map((message) => [message.type, message] as const))("of type %s is valid", (_, sent) => {
    expect(parseMessage(JSON.parse(JSON.stringify(sent)))).toEqual(sent);
  });

  test.each([
    ["an array", []],
    ["null", null],
    ["an unknown type", { ...changes, type: "hello" }],
    ["no sender", { type: "shutdown", from: "invalid" }],
    ["progress that is not an integer", { ...changes, after: { clock: 3.5, upTo: 3 } }],
    ["progress that is negative", { ...changes, after: { clock: 4, upTo: -1 } }],
    ["progress with upTo after the clock", { ...changes, known: { clock: 14, upTo: 15 } }],
    ["removed clocks that are not numbers", { ...changes, removed: ["1"] }],
    ["an entry above the range", withEntries(entry("a", "k", 13))],
    ["an entry below the range", withEntries(entry("a", "k", 2))],
    ["two entries with one clock", withEntries(one, one)],
    ["an entry with a key that is not a string", withEntries({ ...one, key: 1 })],
    ["an entry with an array as meta", withEntries({ ...one, meta: [] })],
    ["an entry with a meta that is nested too deep", withEntries({ ...one, meta: deep })],
    ["an entry with a number as prevRef", withEntries({ ...one, prevRef: 1 })],
    ["an entry without a topic", withEntries({})],
    ["a request without progress", { type: "request", from }],
    ["changes without entries", { ...changes, entries: undefined }],
  ])("is invalid: %s", (_name, message) => {
    expect(parseMessage(message)).toBeUndefined();
  });

  test("causes no exception, with any value", () => {
    const names = Object.keys(changes).filter((name) => name !== "type" && name !== "from");
    check(
      fc.property(fc.constantFrom(...names), fc.jsonValue({ maxDepth: 6 }), (name, value) => {
        expect(() => parseMessage({ ...changes, [name]: value })).not.toThrow();
      }),
    );
  });
});
