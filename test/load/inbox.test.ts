import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { nowUs } from "../../load/src/wire/clock.js";
import { Inbox, type InboxReader } from "../../load/src/wire/inbox.js";
import { turn } from "../support/channels/node.js";

/** Records the received data as text, with its times. */
class Reader implements InboxReader {
  readonly got: string[] = [];
  readonly times: [readyUs: number, readUs: number][] = [];

  onRead(bytes: Buffer, readyUs: number, readUs: number): void {
    this.got.push(bytes.toString("latin1"));
    this.times.push([readyUs, readUs]);
  }
}

describe("the inbox of a worker", () => {
  it("returns all data once and in order, even if the queue is full", async () => {
    // Large enough that the queue wraps around.
    const sizes = fc.array(fc.integer({ min: 1, max: 65_536 }), { minLength: 200, maxLength: 400 });
    const pauses = fc.integer({ min: 1, max: 150 });
    await fc.assert(
      fc.asyncProperty(sizes, pauses, async (lengths, pause) => {
        const [inbox, reader] = [new Inbox(), new Reader()];
        const shared = Buffer.alloc(65_536);
        const sent: string[] = [];
        for (const [i, length] of lengths.entries()) {
          shared.fill(i % 251, 0, length);
          sent.push(shared.toString("latin1", 0, length));
          inbox.put(reader, shared.subarray(0, length));
          if (i % pause === 0) await turn();
        }
        inbox.drain();
        expect(reader.got.length).toBe(sent.length);
        expect(reader.got.every((text, i) => text === sent[i])).toBe(true);
      }),
      { numRuns: 15 },
    );
  });

  it("reads all ready sockets before it handles the data", async () => {
    const [inbox, reader] = [new Inbox(), new Reader()];
    inbox.put(reader, Buffer.from("a"));
    await turn();
    expect(reader.got).toEqual([]);
    inbox.put(reader, Buffer.from("b"));
    await turn();
    expect(reader.got).toEqual([]);
    await turn();
    expect(reader.got).toEqual(["a", "b"]);
  });

  it("sets arrival times between the last idle time and the start of the turn", async () => {
    const beforeUs = nowUs();
    const [inbox, reader] = [new Inbox(), new Reader()];
    for (const text of ["a", "b"]) inbox.put(reader, Buffer.from(text));
    await turn();
    inbox.put(reader, Buffer.from("c"));
    const afterUs = nowUs();
    inbox.drain();
    const [[readyA = 0, readA = 0] = [], [readyB = 0] = [], [readyC = 0] = []] = reader.times;
    const times = [beforeUs, readyA, readyB, readA, readyC, afterUs];
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  });
});

describe("the clock of a worker", () => {
  it("is shared by all processes of this machine", () => {
    const sharedUs = () => Number(process.hrtime.bigint()) / 1_000;
    const beforeUs = sharedUs();
    const ownUs = nowUs();
    const afterUs = sharedUs();
    // Reading the clock takes some microseconds.
    expect(ownUs).toBeGreaterThan(beforeUs - 10);
    expect(ownUs).toBeLessThan(afterUs + 10);
  });
});
