import { describe, expect, it } from "vitest";
import { entryBytes, payloadOverheadBytes } from "../../../src/history/log/memory-cost.js";
import { Retention } from "../../../src/history/log/retention.js";
import { defaultLimits, type HistoryLimits, idsPerMessage } from "../../../src/options/history-limits.js";

const base = { epoch: "e", offset: 0 };

/** Creates a log with `count` messages of ten bytes, one per millisecond. */
function filled(count: number, limits: Partial<HistoryLimits>) {
  const retention = new Retention({ ...defaultLimits, ...limits });
  const log = retention.createLog(base);
  for (let at = 1; at <= count; at++) {
    retention.append(log, { epoch: "e", id: `m${at}`, data: new Uint8Array(10) }, at);
  }
  return { retention, log };
}

describe("the retention of messages", () => {
  it("drops the oldest payloads above the limits of a topic, and keeps their ids", () => {
    for (const limits of [{ messages: 3 }, { topicBytes: 30 }]) {
      const { log } = filled(5, limits);
      expect(log.canReplay({ epoch: "e", offset: 1 })).toBe(false);
      expect(log.canReplay({ epoch: "e", offset: 2 })).toBe(true);
      expect(log.has("m1")).toBe(true);
    }
  });

  it("keeps a limited number of ids", () => {
    const { log } = filled(2 * idsPerMessage + 1, { messages: 2 });
    expect([log.length, log.has("m1"), log.has("m2")]).toEqual([2 * idsPerMessage, false, true]);
  });

  it("does not remember removed messages until ttlMs", () => {
    const { log, retention } = filled(20_000, { messages: 100 });
    expect(retention.waiting).toBeLessThan(4 * log.length);
    retention.expire(defaultLimits.ttlMs + 20_001);
    expect([log.length, retention.bytes, retention.waiting]).toEqual([0, 0, 0]);
  });

  it("removes messages that are older than ttlMs", () => {
    const { log, retention } = filled(5, { ttlMs: 10 });
    retention.expire(14);
    expect([log.has("m3"), log.has("m4")]).toEqual([false, true]);
    retention.expire(100);
    expect([log.length, retention.bytes]).toEqual([0, 0]);
    expect(log.canReplay({ epoch: "e", offset: 5 })).toBe(true);
  });

  it("keeps the total size of all topics within nodeBytes", () => {
    const nodeBytes = 5 * entryBytes + 2 * (payloadOverheadBytes + 10);
    const { log, retention } = filled(20, { nodeBytes });
    const other = retention.createLog(base);
    retention.append(other, { epoch: "e", id: "x", data: new Uint8Array(10) }, 20);
    expect(retention.bytes).toBeLessThanOrEqual(nodeBytes);
    expect([log.has("m1"), other.has("x")]).toEqual([false, true]);
  });

  it("keeps the newest payloads when the ids alone would exceed nodeBytes, and more ids than payloads", () => {
    const { log } = filled(1_000, { nodeBytes: 100 * entryBytes });
    expect(log.payloads).toBeGreaterThan(20);
    expect(log.length).toBeGreaterThan(2 * log.payloads);
  });
});

describe("a log", () => {
  it("contains a position only when the epoch at its offset is the same", () => {
    const { log } = filled(3, {});
    expect(log.contains({ epoch: "e", offset: 3 })).toBe(true);
    expect(log.contains({ epoch: "e", offset: 4 })).toBe(false);
    expect(log.contains({ epoch: "f", offset: 3 })).toBe(false);
  });

  it("finds the position before its last messages", () => {
    const { log } = filled(5, { messages: 3 });
    const offsets = [0, 1, 3, 9].map((count) => log.before(count).offset);
    expect(offsets).toEqual([5, 4, 2, 2]);
  });
});
