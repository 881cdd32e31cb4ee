import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeBinary, encodeBinary } from "../../src/channels/delivery/binary-message.js";
import { ProtocolFault } from "../../src/channels/protocol/message.js";
import { SimurghError } from "../../src/shared/errors.js";

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const fromHex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(" ", ""), "hex"));

/** Text of at most 255 bytes without lone surrogates. */
const field = fc.string({ unit: "grapheme", maxLength: 60 }).filter((text) => Buffer.byteLength(text) <= 255);
const data = fc.uint8Array({ maxLength: 300 });

/** Encodes a client's push. */
function pushOf(parts: readonly string[], payload: Uint8Array): Uint8Array {
  const bytes = parts.map((part) => Buffer.from(part));
  return Buffer.concat([Buffer.from([0, ...bytes.map((one) => one.length)]), ...bytes, payload]);
}

/** Decodes a frame from the server like phoenix.js. */
function readFrame(bytes: Uint8Array, fields: number): { kind: number; texts: string[]; data: Uint8Array } {
  const lengths = [...bytes.subarray(1, 1 + fields)];
  let at = 1 + fields;
  const texts = lengths.map((length) => {
    at += length;
    return Buffer.from(bytes).toString("utf8", at - length, at);
  });
  return { kind: bytes[0] ?? -1, texts, data: bytes.subarray(at) };
}

describe("the V2 binary serializer", () => {
  it("decodes a push", () => {
    const message = decodeBinary(fromHex("00 01 01 08 05 31 32 726f6f6d3a62696e 6368756e6b 0102"));
    expect(message).toEqual({
      joinRef: "1",
      ref: "2",
      topic: "room:bin",
      event: "chunk",
      payload: new Uint8Array([1, 2]),
    });
  });

  it("decodes names in Latin-1, as older versions of phoenix.js write them", () => {
    const push = (encoding: BufferEncoding) => {
      const parts = ["1", "2", "room:café", "größe"].map((part) => Buffer.from(part, encoding));
      return Buffer.concat([Buffer.from([0, ...parts.map(({ length }) => length)]), ...parts]);
    };
    for (const encoding of ["latin1", "utf8"] as const) {
      expect(decodeBinary(push(encoding))).toMatchObject({ topic: "room:café", event: "größe" });
    }
  });

  it("decodes a broadcast of Supabase clients with its metadata", () => {
    const frame = (encoding: number, metadata: string, payload: string | Uint8Array) => {
      const parts = ["1", "2", "room:1", "cursor", metadata].map((part) => Buffer.from(part));
      const lengths = parts.map(({ length }) => length);
      return Buffer.concat([Buffer.from([3, ...lengths, encoding]), ...parts, Buffer.from(payload)]);
    };
    const head = { joinRef: "1", ref: "2", topic: "room:1", event: "broadcast" };
    const user = { type: "broadcast", event: "cursor" };
    expect(decodeBinary(frame(1, "", '{"x":1}'))).toEqual({
      ...head,
      payload: { ...user, payload: { x: 1 } },
    });
    expect(decodeBinary(frame(1, '{"persist":true,"type":"x"}', "[]"))).toEqual({
      ...head,
      payload: { ...user, persist: true, payload: [] },
    });
    const bytes = Buffer.from([1, 2]);
    expect(decodeBinary(frame(0, "", bytes))).toEqual({ ...head, payload: { ...user, payload: bytes } });
    for (const wrong of [
      frame(1, "", "{"),
      frame(1, "", "[".repeat(2_000)),
      frame(1, "[]", "{}"),
      frame(1, "{", "{}"),
      frame(1, "x".repeat(9), "").subarray(0, 25),
    ]) {
      expect(() => decodeBinary(wrong)).toThrow(ProtocolFault);
    }
  });

  it("decodes all valid fields", () => {
    fc.assert(
      fc.property(field, field, field, field, data, (joinRef, ref, topic, event, payload) => {
        const message = decodeBinary(pushOf([joinRef, ref, topic, event], payload));
        expect(message).toEqual({ joinRef, ref, topic, event, payload: expect.any(Uint8Array) });
        expect(hex(message.payload as Uint8Array)).toBe(hex(payload));
      }),
    );
  });

  it("decodes empty fields as empty strings, not as null", () => {
    expect(decodeBinary(fromHex("00 00 00 00 00"))).toMatchObject({
      joinRef: "",
      ref: "",
      topic: "",
      event: "",
    });
  });

  it.each([
    "",
    "00",
    "00 01",
    "00 01 01 01",
    "00 01 00 00 00",
    "00 ff ff ff ff 31",
    "01 00 00 00 00",
    "02 00 00",
    "ff",
  ])("rejects %j", (text) => expect(() => decodeBinary(fromHex(text))).toThrow(ProtocolFault));

  it("rejects truncated and random frames", () => {
    fc.assert(
      fc.property(field, field, fc.nat(), (topic, event, at) => {
        const whole = pushOf(["1", "2", topic, event], new Uint8Array());
        expect(() => decodeBinary(whole.subarray(0, at % whole.length))).toThrow(ProtocolFault);
      }),
    );
    const random = data.filter(([kind]) => kind !== 0 && kind !== 3);
    fc.assert(fc.property(random, (bytes) => void expect(() => decodeBinary(bytes)).toThrow(ProtocolFault)));
  });

  it("encodes pushes, replies and broadcasts as in the golden transcripts", () => {
    const payload = fromHex("01020304");
    expect(
      hex(encodeBinary("push", { join_ref: "1", topic: "room:bin", event: "thumb" }, fromHex("0001"))),
    ).toBe("0001080531726f6f6d3a62696e7468756d620001");
    expect(
      hex(encodeBinary("reply", { join_ref: "1", ref: "2", topic: "room:bin", status: "ok" }, payload)),
    ).toBe("01010108023132726f6f6d3a62696e6f6b01020304");
    expect(hex(encodeBinary("broadcast", { topic: "room:bin", event: "frame" }, fromHex("ff")))).toBe(
      "020805726f6f6d3a62696e6672616d65ff",
    );
  });

  it("encodes frames that a client can decode", () => {
    fc.assert(
      fc.property(field, field, field, field, data, (joinRef, ref, topic, name, payload) => {
        const same = (frame: Uint8Array, kind: number, texts: string[]) => {
          const read = readFrame(frame, texts.length);
          expect({ ...read, data: hex(read.data) }).toEqual({ kind, texts, data: hex(payload) });
        };
        same(encodeBinary("push", { join_ref: joinRef, topic: topic, event: name }, payload), 0, [
          joinRef,
          topic,
          name,
        ]);
        same(encodeBinary("reply", { join_ref: joinRef, ref: ref, topic: topic, status: name }, payload), 1, [
          joinRef,
          ref,
          topic,
          name,
        ]);
        same(encodeBinary("broadcast", { topic: topic, event: name }, payload), 2, [topic, name]);
      }),
    );
  });

  it("throws for a field of more than 255 bytes, with its name and size", () => {
    const long = "ä".repeat(128);
    const none = new Uint8Array();
    expect(() => encodeBinary("push", { join_ref: "1", topic: long, event: "e" }, none)).toThrow(
      SimurghError,
    );
    expect(() => encodeBinary("reply", { join_ref: "1", ref: "2", topic: "t", status: long }, none)).toThrow(
      /status has 256 bytes/,
    );
    expect(() => encodeBinary("broadcast", { topic: "t", event: long }, none)).toThrow(/event has 256 bytes/);
  });

  it("supports fields of 255 bytes", () => {
    const long = `${"ä".repeat(127)}x`;
    const none = new Uint8Array();
    expect(
      readFrame(encodeBinary("push", { join_ref: long, topic: long, event: long }, none), 3).texts,
    ).toEqual([long, long, long]);
    expect(decodeBinary(pushOf([long, long, long, long], none))).toMatchObject({
      joinRef: long,
      ref: long,
      topic: long,
      event: long,
    });
  });
});
