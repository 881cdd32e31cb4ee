import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeV1, decodeV2, encodeV1, encodeV2 } from "../../../src/channels/protocol/json.js";
import { nestingMax } from "../../../src/channels/protocol/json-depth.js";
import { type Message, ProtocolFault, type Ref } from "../../../src/channels/protocol/message.js";
import { rounds } from "../../support/rounds.js";

const isRef = (ref: unknown) => ref === null || typeof ref === "string" || typeof ref === "number";

/** Returns the message if its fields have the right types. */
function checked(message: { readonly [Name in keyof Message]: unknown }) {
  const { joinRef, ref, event } = message;
  return [joinRef, ref].every(isRef) && typeof event === "string" ? message : undefined;
}

/** The reference implementation for V2: a JSON array of at least five elements. */
function decodeV2Reference(text: string) {
  try {
    const value: unknown = JSON.parse(text);
    if (!Array.isArray(value) || value.length < 5) return undefined;
    const [joinRef, ref, topic, event, payload] = value;
    return checked({ joinRef, ref, topic, event, payload });
  } catch {
    return undefined;
  }
}

/** The reference implementation for V1: an object with four keys. */
function decodeV1Reference(text: string) {
  try {
    const value = JSON.parse(text);
    if (typeof value !== "object" || Array.isArray(value)) return undefined;
    if (!["event", "payload", "ref"].every((key) => Object.hasOwn(value, key))) return undefined;
    const { topic = null, event, payload, ref } = value;
    return checked({
      joinRef: Object.hasOwn(value, "join_ref") ? value.join_ref : null,
      ref,
      topic,
      event,
      payload,
    });
  } catch {
    return undefined;
  }
}

/** Returns the message, or undefined if it is invalid. */
function valid(decode: (text: string) => Message, text: string): Message | undefined {
  try {
    return decode(text);
  } catch (cause) {
    expect(cause).toBeInstanceOf(ProtocolFault);
    return undefined;
  }
}

function expectAgreement(text: string): void {
  expect(valid(decodeV2, text)).toEqual(decodeV2Reference(text));
  expect(valid(decodeV1, text)).toEqual(decodeV1Reference(text));
}

/** Refs that clients send, and other valid ones. */
const ref: fc.Arbitrary<Ref> = fc.oneof(
  fc.constant(null),
  fc.nat().map(String),
  fc.string(),
  fc.string({ unit: "binary" }),
  fc.nat(),
);
const frame = fc.tuple(ref, ref, fc.string(), fc.string(), fc.jsonValue());

/** A JSON array with whitespace around each element. */
function withWhitespace(elements: readonly unknown[], blank: string): string {
  return `${blank}[${elements.map((one) => `${blank}${JSON.stringify(one)}${blank}`).join(",")}]${blank}`;
}

describe("decodeV2", () => {
  it("returns the five elements", () => {
    expect(decodeV2('["4","5","room:1","ping",{"x":1}]')).toEqual({
      joinRef: "4",
      ref: "5",
      topic: "room:1",
      event: "ping",
      payload: { x: 1 },
    });
  });

  it("keeps the JSON type of refs and accepts any payload", () => {
    expect(decodeV2('[4,null,"room:1","ping",[1,"a"]]')).toMatchObject({
      joinRef: 4,
      ref: null,
      payload: [1, "a"],
    });
  });

  it("rejects refs that are not strings or numbers, and events that are not strings", () => {
    for (const field of ["[]", "{}", "true"]) {
      for (const text of [
        `[${field},"2","t","e",{}]`,
        `["1",${field},"t","e",{}]`,
        `["1","2","t",${field},{}]`,
      ]) {
        expect(valid(decodeV2, text)).toBeUndefined();
      }
    }
  });

  it("ignores elements after the fifth", () => {
    expect(decodeV2('["1","2","t","e",{"a":1},6,"7"]')).toMatchObject({ event: "e", payload: { a: 1 } });
  });

  it.each([
    "",
    "{}",
    "null",
    "5",
    '"text"',
    "[",
    "[]",
    '["1","2","t","e"]',
    '["1","2","t","e",]',
    "not json",
  ])("rejects %j", (text) => expect(valid(decodeV2, text)).toBeUndefined());

  it.each([
    '["1","2","t","e",{}}',
    '["1","2","t","e",{}]]',
    '["1","2","t","e",{}] x',
    '["1","2","t","e",{}],',
    '["1""2","t","e",{}]',
    '["1","2","t","e",1,]',
    '["1","2","a\nb","e",{}]',
    '["1","2","a\\u0041","e",{}]',
    '["1","2","\u2028","e",{}]',
    '["1","2","\ud800","e",{}]',
    '[nul,"2","t","e",{}]',
    "[null,null,null,null,null]",
    "[01,1,1,1,1]",
    "[1.,1,1,1,1]",
    "[-,1,1,1,1]",
    '["1","2","t","e",{},[]x]',
    '["1","2","t","e",{}},{]',
    '["1" 2,"2","t","e",{}]',
    '{"topic":"t","event":"e","payload":{"ref":1},"ref":2,"ref":3}',
    '{"topic":"t","event":"e","payload":{},"r\\u0065f":2}',
    '[null,null,"t","e",{"__proto__":{"x":1}}]',
    '["1","2","t","e","]"]',
    '\ufeff["1","2","t","e",{}]',
  ])("reads %j like JSON.parse", expectAgreement);

  it("reads frames with any whitespace like JSON.parse", () => {
    const blanks = fc.constantFrom("", " ", "\n", "\t\r\n ");
    fc.assert(
      fc.property(frame, blanks, (elements, blank) => expectAgreement(withWhitespace(elements, blank))),
    );
  });

  it("reads damaged frames like JSON.parse", () => {
    const damaged = fc
      .tuple(frame, fc.nat(), fc.constantFrom("", '"', ",", "[", "]", "}", "\\", "null", "\u0000", "0"))
      .map(([elements, at, junk]) => {
        const text = JSON.stringify(elements);
        const cut = at % (text.length + 1);
        return text.slice(0, cut) + junk + text.slice(cut + (junk === "" ? 1 : 0));
      });
    fc.assert(fc.property(damaged, expectAgreement), { numRuns: rounds(2_000) });
  });

  it("reads any text like JSON.parse", () => {
    fc.assert(fc.property(fc.oneof(fc.string(), fc.json(), fc.string({ unit: "binary" })), expectAgreement));
  });
});

describe("a long message", () => {
  const long = `"${"x".repeat(2 * nestingMax)}"`;
  const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels);
  const v2 = (payload: string, more = "") => `["1","2","t","e",${payload}${more}]`;
  const v1 = (payload: string) => `{"topic":"t","event":"e","payload":${payload},"ref":"2"}`;

  it("is decoded like JSON.parse", () => {
    const parts = fc.constantFrom(
      '"',
      "\\",
      "[",
      "]",
      "{",
      "}",
      ",",
      ":",
      " ",
      "1",
      "null",
      long,
      '"a"',
      "[]",
      "{}",
    );
    const junk = fc.array(parts, { maxLength: 12 }).map((all) => all.join(""));
    fc.assert(
      fc.property(fc.jsonValue(), junk, (payload, tail) => {
        const json = JSON.stringify([payload, "x".repeat(2 * nestingMax)]);
        for (const text of [v2(json), v2(json, tail), v2(json, `,${tail}`), v2(tail), v1(json), v1(tail)]) {
          expectAgreement(text);
        }
      }),
    );
  });

  it("is rejected if it is nested deeper than the limit", () => {
    expect(() => decodeV2(v2(nested(nestingMax)))).toThrow("nested too deep");
    expect(() => decodeV1(v1(nested(nestingMax)))).toThrow("nested too deep");
    expect(() => decodeV2(v2("{}").replace('"1"', nested(nestingMax + 1)))).toThrow("nested too deep");
  });

  it("may be nested up to the limit; brackets in strings do not count", () => {
    const brackets = JSON.stringify(`${"[".repeat(nestingMax)}\\"${"{".repeat(nestingMax)}\\`);
    for (const payload of [nested(nestingMax - 1), brackets]) {
      expect(decodeV2(v2(payload))).toMatchObject({ payload: JSON.parse(payload) });
      expect(decodeV1(v1(payload))).toMatchObject({ payload: JSON.parse(payload) });
    }
  });
});

it("encodeV2 returns the same text as JSON.stringify", () => {
  const text = fc.oneof(fc.string(), fc.string({ unit: "binary" }));
  fc.assert(
    fc.property(ref, ref, text, text, fc.jsonValue(), (joinRef, ref, topic, event, payload) => {
      const json = encodeV2(joinRef, ref, topic, event, JSON.stringify(payload));
      expect(json).toBe(JSON.stringify([joinRef, ref, topic, event, payload]));
    }),
  );
});

describe("a V1 message", () => {
  it("is decoded to its four keys, and join_ref if present", () => {
    const text = '{"topic":"t","event":"e","payload":{"x":1},"ref":"1","extra":0}';
    expect(decodeV1(text)).toEqual({
      joinRef: null,
      ref: "1",
      topic: "t",
      event: "e",
      payload: { x: 1 },
    });
    expect(decodeV1(text.replace('"extra":0', '"join_ref":"7"'))).toMatchObject({ joinRef: "7" });
  });

  it.each(["event", "payload", "ref"])("is rejected without the key %s", (key) => {
    const whole: Record<string, unknown> = { topic: "t", event: "e", payload: {}, ref: "1" };
    delete whole[key];
    expect(valid(decodeV1, JSON.stringify(whole))).toBeUndefined();
  });

  it("cannot set its keys through __proto__", () => {
    expect(valid(decodeV1, '{"__proto__":{"topic":"t","event":"e","payload":{},"ref":"1"}}')).toBeUndefined();
    expect(
      decodeV1('{"topic":"t","event":"e","payload":{},"ref":"1","__proto__":{"join_ref":"7"}}'),
    ).toMatchObject({
      joinRef: null,
    });
  });

  it.each(["", "[]", "null", "1", '["1","1","t","e",{}]', "{"])("is rejected if it is %j", (text) => {
    expect(valid(decodeV1, text)).toBeUndefined();
  });

  it("is encoded without join_ref", () => {
    expect(JSON.parse(encodeV1("1", "t", "e", "{}"))).toEqual({
      topic: "t",
      event: "e",
      payload: {},
      ref: "1",
    });
  });
});
