import { describe, expect, it } from "vitest";
import { EncodedFrame } from "../../src/channels/delivery/encoded-frame.js";
import { Flusher } from "../../src/channels/delivery/flusher.js";
import { SessionWriter } from "../../src/channels/delivery/session-writer.js";
import { BufferBudget } from "../../src/limits/buffer-budget.js";
import { Counters } from "../../src/metrics/counters.js";
import { FakeSink } from "../support/channels/fake-sink.js";
import { turn } from "../support/channels/node.js";
import { FakeClock } from "../support/fake-clock.js";

const clock = new FakeClock();
const budget = new BufferBudget(1_000_000_000, { clock, counters: new Counters(), connections: () => [] });

function setUp() {
  const sink = new FakeSink();
  const flusher = new Flusher(clock, budget, new Counters());
  return { sink, flusher, writer: writerTo(sink, flusher) };
}

const writerTo = (sink: FakeSink, flusher: Flusher) => new SessionWriter("2.0.0", sink, flusher);

const frame = (text: string) => new EncodedFrame(text);
const bytes = (length: number, fill = "x") => new EncodedFrame(fill.repeat(length));

describe("the frames of one turn", () => {
  it("are written together, in order, at the end of the turn", async () => {
    const { sink, writer } = setUp();
    for (const text of ["a", "b", "c"]) writer.send(frame(text));
    expect(sink.writes).toEqual([]);
    await turn();
    expect(sink.writes).toEqual([["a", "b", "c"]]);
  });

  it("are not written together with the frames of the next turn", async () => {
    const { sink, writer } = setUp();
    writer.send(frame("a"));
    await turn();
    writer.send(frame("b"));
    writer.send(frame("c"));
    await turn();
    expect(sink.writes).toEqual([["a"], ["b", "c"]]);
  });

  it("are written in one turn for all connections", async () => {
    const one = setUp();
    const sink = new FakeSink();
    const other = writerTo(sink, one.flusher);
    one.writer.send(frame("a"));
    other.send(frame("b"));
    await turn();
    expect([one.sink.writes, sink.writes]).toEqual([[["a"]], [["b"]]]);
  });

  it("for many connections are written in several turns of about 20 ms", async () => {
    const flusher = new Flusher(clock, budget, new Counters());
    let written = 0;
    for (let i = 0; i < 600; i++) {
      const sink = new FakeSink();
      sink.write = () => {
        written += 1;
        clock.skip(0.1);
        return true;
      };
      writerTo(sink, flusher).send(frame("a"));
    }
    const after: number[] = [];
    while (written < 600) {
      await turn();
      after.push(written);
    }
    expect(after).toEqual([256, 512, 600]);
  });

  it("are written immediately when they exceed 64 KiB, and only once", async () => {
    const { sink, writer } = setUp();
    for (let n = 0; n < 7; n++) writer.send(bytes(10_000));
    expect(sink.writes.map((write) => write.length)).toEqual([7]);
    writer.send(frame("last"));
    await turn();
    expect(sink.writes.slice(1)).toEqual([["last"]]);
  });

  it("are written separately if they are large, which saves a copy for each client", async () => {
    const { sink, writer } = setUp();
    for (const frames of [frame("a"), frame("b"), bytes(20_000), frame("c")]) writer.send(frames);
    await turn();
    expect(sink.writes.map((write) => write.length)).toEqual([2, 1, 1]);
  });

  it("are written in the next turn if they were sent during a flush", async () => {
    const { sink, writer, flusher } = setUp();
    const first = new FakeSink();
    first.write = () => {
      writer.send(frame("late"));
      return true;
    };
    writerTo(first, flusher).send(frame("a"));
    await turn();
    expect(sink.writes).toEqual([]);
    await turn();
    expect(sink.writes).toEqual([["late"]]);
  });
});

describe("a slow client", () => {
  it("receives nothing until the sink drains, then all waiting frames in one write", async () => {
    const { sink, writer } = setUp();
    sink.full = true;
    writer.send(frame("a"));
    await turn();
    writer.send(frame("b"));
    await turn();
    writer.send(frame("c"));
    await turn();
    expect(sink.writes).toEqual([["a"]]);
    sink.empty({ onDrain: () => writer.drained() });
    expect(sink.writes).toEqual([["a"], ["b", "c"]]);
  });

  it("receives all frames, even if one turn sends 10 MB", async () => {
    const { sink, writer } = setUp();
    sink.full = true;
    for (let i = 0; i < 1_000; i++) writer.send(bytes(10_000));
    await turn();
    expect(writer.queuedBytes).toBe(10_000_000);
    sink.empty({ onDrain: () => writer.drained() });
    expect(sink.frames).toHaveLength(1_000);
  });

  it("is stalled only if it has read nothing since the last check", async () => {
    const { sink, writer } = setUp();
    expect([writer.sampleStall(), writer.sampleStall()]).toEqual([false, false]);
    sink.full = true;
    writer.send(bytes(100));
    await turn();
    expect([writer.sampleStall(), writer.sampleStall()]).toEqual([false, true]);
    sink.queuedBytes = 99;
    expect([writer.sampleStall(), writer.sampleStall()]).toEqual([false, true]);
    // The client reads everything. Then the same number of bytes waits again.
    writer.send(bytes(99));
    sink.queuedBytes = 0;
    writer.drained();
    expect(sink.queuedBytes).toBe(99);
    expect([writer.sampleStall(), writer.sampleStall()]).toEqual([false, true]);
  });

  it("keeps its blockedSinceMs until no frame waits", async () => {
    const { sink, writer } = setUp();
    sink.full = true;
    writer.send(frame("a"));
    await turn();
    const since = clock.monotonic();
    expect(writer.blockedSinceMs).toBe(since);
    await clock.advance(5_000);
    writer.send(frame("b"));
    writer.drained();
    expect(writer.blockedSinceMs).toBe(since);
    sink.empty({ onDrain: () => writer.drained() });
    expect(writer.blockedSinceMs).toBeUndefined();
  });
});

describe("the close frame", () => {
  it("is sent after all earlier frames, also those of the same turn", () => {
    const { sink, writer } = setUp();
    writer.send(frame("a"));
    writer.send(frame("b"));
    writer.close(1012, "draining");
    expect(sink.writes).toEqual([["a", "b"]]);
    expect(sink.closing).toEqual({ code: 1012, reason: "draining" });
  });

  it("is sent after the waiting frames of a slow client", async () => {
    const { sink, writer } = setUp();
    sink.full = true;
    writer.send(frame("a"));
    await turn();
    writer.send(frame("b"));
    writer.close(1001, "");
    expect(sink.frames).toEqual(["a", "b"]);
    expect(sink.closing?.code).toBe(1001);
  });

  it("is sent once, and no frame follows it", async () => {
    const { sink, writer } = setUp();
    writer.close(1001, "first");
    writer.close(1012, "second");
    writer.send(frame("late"));
    writer.drained();
    writer.flush();
    await turn();
    expect(sink.writes).toEqual([]);
    expect(sink.closing?.reason).toBe("first");
  });

  it("is not sent after it was dropped", async () => {
    const { sink, writer } = setUp();
    writer.send(frame("a"));
    writer.discard();
    await turn();
    writer.drained();
    writer.close(1001, "");
    expect(sink.writes).toEqual([]);
  });
});
