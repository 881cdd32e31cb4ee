import { describe, expect, it } from "vitest";
import { JetStreamError } from "../../src/adapters/nats/connection/nats-errors.js";
import { CheckedTime } from "../../src/adapters/nats/store/checked-time.js";
import { systemClock } from "../../src/system/clock.js";

const HOUR_MS = 3_600_000;

/** `answerMs` is how long the next answer takes to arrive after the server has read its clock. */
function start(aheadMs = 0) {
  const node = { wallMs: HOUR_MS + aheadMs, monotonicMs: 0 };
  const server = { nowMs: HOUR_MS, answerMs: 0, isFull: false, onAnswer() {} };

  function pass(durationMs: number): void {
    node.wallMs += durationMs;
    node.monotonicMs += durationMs;
    server.nowMs += durationMs;
  }

  async function now(): Promise<number> {
    if (server.isFull) throw new JetStreamError({ err_code: 10077, description: "maximum bytes exceeded" });

    const { nowMs, answerMs } = server;
    server.answerMs = 0;
    pass(answerMs);
    server.onAnswer();
    return nowMs;
  }

  const clock = { ...systemClock, now: () => node.wallMs, monotonic: () => node.monotonicMs };
  return { node, server, time: new CheckedTime(clock, { now }) };
}

describe("the time of the store in NATS", () => {
  it("is that of the server if the clock of the node is wrong", async () => {
    const { server, time } = start(HOUR_MS);

    expect(await time.now()).toBe(server.nowMs);
  });

  it.each([3_000, 60_000])("is not set back by an answer that takes %i ms", async (answerMs) => {
    const { server, time } = start();
    server.answerMs = answerMs;

    expect(await time.now()).toBe(server.nowMs);
    expect(await time.now()).toBe(server.nowMs);
  });

  it("is right for a caller that arrives during an answer that is too slow to be used", async () => {
    const { server, time } = start(HOUR_MS);
    server.answerMs = 60_000;

    const later = new Promise((resolve) => {
      server.onAnswer = () => queueMicrotask(() => resolve(time.now()));
    });
    await time.now();

    expect(await later).toBe(server.nowMs);
  });

  it("is not set back by a suspension of the machine during the answer", async () => {
    const { node, server, time } = start();
    server.onAnswer = () => {
      server.nowMs += HOUR_MS;
      node.wallMs += HOUR_MS;
    };

    expect(await time.now()).toBe(server.nowMs);
  });

  it("includes a suspension of the machine, even if the server cannot tell its time afterwards", async () => {
    const { node, server, time } = start();
    await time.now();

    server.isFull = true;
    server.nowMs += HOUR_MS;
    node.wallMs += HOUR_MS;

    expect(await time.now()).toBe(server.nowMs);
  });
});
