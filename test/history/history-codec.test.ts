import { describe, expect, it } from "vitest";
import type { NodeFrame } from "../../src/history/replicated/frames.js";
import { decodeNodeFrame, encodeNodeFrame } from "../../src/history/replicated/history-codec.js";
import { Prng } from "../support/prng.js";
import { seed } from "../support/seed.js";

const at = { epoch: "e1", offset: 2 ** 33 + 1 };
const entries = [
  { epoch: "e1", id: "ü", data: Uint8Array.of(1, 2) },
  { epoch: "e1", id: "m", data: undefined },
];

const view = { incarnation: "a", isLeaving: false, linked: ["b"], missing: [], ping: 1, pong: 0 };

const frames: readonly NodeFrame[] = [
  { kind: "available", isAvailable: true, view },
  { kind: "lead", epoch: "e1" },
  { kind: "follow", epoch: undefined, isMember: true, at, entries },
  { kind: "fetch", at: undefined },
  { kind: "log", epoch: "e1", after: at, entries, terms: [at], hasMore: true, isConfirmed: false },
  { kind: "log", epoch: undefined, after: at, entries: [] },
  { kind: "push", id: "m", data: new Uint8Array(0) },
  { kind: "ack", at },
  { kind: "keep" },
  { kind: "leave", at },
];

describe("an encoded history frame", () => {
  it.each(frames)("is decoded to the same frame: $kind", (frame) => {
    expect(decodeNodeFrame(encodeNodeFrame("room:1", frame))).toEqual({ topic: "room:1", frame });
  });

  it("is refused if it is truncated or has extra bytes; random bytes cause no exception", () => {
    const random = new Prng(seed, "frames");
    for (const frame of frames) {
      const bytes = encodeNodeFrame("room:1", frame);
      for (let length = 0; length < bytes.length; length++) {
        expect(decodeNodeFrame(bytes.subarray(0, length))).toBeUndefined();
      }
      expect(decodeNodeFrame(Uint8Array.of(...bytes, 0))).toBeUndefined();
    }
    for (let run = 0; run < 1_000; run++) {
      expect(() => decodeNodeFrame(random.bytes(random.between(0, 60)))).not.toThrow();
    }
  });
});
