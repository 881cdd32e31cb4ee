import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { copyMeta, metaDepthMax, utf8Bytes } from "../../../src/presence/state/meta.js";
import { check } from "./support.js";

const cyclic: { self?: unknown } = {};
cyclic.self = cyclic;

function nested(depth: number): object {
  let value: object = {};
  for (let i = 1; i < depth; i++) value = { value };
  return value;
}

describe("a meta", () => {
  test("is a copy of any JSON object", () => {
    check(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 5 })), (meta) => {
        const copy = copyMeta(meta, 1_000_000);
        const text = JSON.stringify(meta);
        expect(JSON.stringify(copy)).toBe(text);
      }),
    );
  });

  test("does not change with the object of the caller", () => {
    const meta = { device: { name: "phone" } };
    const copy = copyMeta(meta, 1_000);
    meta.device.name = "desk";
    expect(copy).toEqual({ device: { name: "phone" } });
  });

  test("has frozen inner objects, so that readers cannot change it", () => {
    const copy = copyMeta({ device: { name: "phone", tags: ["old"] } }, 1_000);
    const device = typeof copy === "string" ? undefined : (copy.device as { name: string; tags: string[] });
    expect(() => device?.tags.push("new")).toThrow(TypeError);
    expect(() => {
      if (device !== undefined) device.name = "desk";
    }).toThrow(TypeError);
  });

  test("may have a key named __proto__", () => {
    const meta = JSON.parse('{"__proto__":{"admin":true}}');
    const copy = copyMeta(meta, 1_000);
    expect(JSON.stringify(copy)).toBe('{"__proto__":{"admin":true}}');
    expect(copy).not.toHaveProperty("admin");
  });

  test("is copied without phx_ref and phx_ref_prev", () => {
    const listed = { at: 1, phx_ref: "x", phx_ref_prev: "y" };
    expect(copyMeta(listed, 1_000)).toEqual({ at: 1 });
  });

  test("is copied without undefined properties", () => {
    expect(copyMeta({ a: undefined, b: 1 }, 1_000)).toEqual({ b: 1 });
  });

  test.each([
    ["a string", "x"],
    ["null", null],
    ["an array", [1]],
    ["a function", () => 1],
    ["a date", new Date(0)],
    ["a bigint", { n: 1n }],
    ["a circular reference", cyclic],
    ["too many levels", nested(metaDepthMax + 1)],
  ])("is invalid if it is or has %s", (_name, meta) => {
    expect(copyMeta(meta, 1_000_000)).toBe("meta_invalid");
  });

  test("can have metaDepthMax levels", () => {
    expect(copyMeta(nested(metaDepthMax), 1_000)).toBeTypeOf("object");
  });

  test("is too large if it has more bytes than the limit", () => {
    const meta = { a: "ü".repeat(10) };
    expect(copyMeta(meta, 28)).toBeTypeOf("object");
    expect(copyMeta(meta, 27)).toBe("meta_too_large");
  });

  test("is measured in bytes of UTF-8", () => {
    const unit = fc.constantFrom("a", "\u007f", "\u0080", "\u07ff", "\u0800", "\uffff", "\u{1f600}");
    check(
      fc.property(fc.string({ unit }), (text) => {
        expect(utf8Bytes(text)).toBe(new TextEncoder().encode(text).length);
      }),
    );
  });
});
