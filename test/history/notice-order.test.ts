import { describe, expect, it, onTestFinished } from "vitest";
import type { HistoryDatabase } from "../../src/history/stored/history-database.js";
import { NOTICE_WAIT_MS } from "../../src/history/stored/notice-order.js";
import { PolledHistory } from "../../src/history/stored/polled-history.js";
import { encodeEntry, type StreamEntry } from "../../src/history/stored/stream-link.js";
import { defaultLimits } from "../../src/options/history-limits.js";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { FakeClock } from "../support/fake-clock.js";

const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

/** A node that follows a topic, which other nodes write. */
async function follow() {
  const clock = new FakeClock();
  const stored: StreamEntry[] = [];
  const seen = { delivered: [] as string[], reads: 0 };
  let onNotice = (_notice: Uint8Array) => {};

  const last = () => ({ epoch: "e", offset: stored.length });
  const log: HistoryDatabase = {
    positionsMax: 10,
    append: () => expect.fail("this node only reads"),
    async read(_stream, after = 0) {
      seen.reads++;
      return { last: last(), entries: stored.slice(after) };
    },
    lastPositions: async (streams) => streams.map(last),
    close: () => {},
  };
  const history = new PolledHistory("a database", log, (topic) => topic, {
    ...systemParts,
    clock,
    limits: defaultLimits,
    listener: {
      deliver: (_topic, { id }) => seen.delivered.push(id),
      missed: () => seen.delivered.push("told"),
    },
    publish: () => {},
    subscribe(_channel, receive) {
      onNotice = receive;
      return { ready: undefined, end: () => {} };
    },
  });
  onTestFinished(() => history.stop());

  history.open("room:1");
  await history.resume("room:1");
  seen.reads = 0;

  /** Stores a message. Returns a function that sends its notice. */
  const store = (id: string) => {
    const entry = { before: "e", at: { epoch: "e", offset: stored.length + 1 }, id, data: Buffer.from(id) };
    stored.push(entry);
    return () => onNotice(encodeEntry(entry));
  };
  return { seen, store, wait: (ms: number) => clock.advance(ms, settle) };
}

describe("the notices of a history in a database", () => {
  it("need no read if they overtake each other", async () => {
    const { seen, store, wait } = await follow();
    const [first, second, third] = [store("m1"), store("m2"), store("m3")];

    third();
    second();
    await wait(NOTICE_WAIT_MS - 1);
    first();
    await wait(1_000);

    expect(seen).toEqual({ delivered: ["m1", "m2", "m3"], reads: 0 });
  });

  it("need no read if one is on its way while the node compares its copy", async () => {
    const { seen, store, wait } = await follow();
    const announce = store("m1");

    await wait(510);
    announce();
    await wait(1_000);

    expect(seen).toEqual({ delivered: ["m1"], reads: 0 });
  });

  it("are replaced by one read if one is lost", async () => {
    const { seen, store, wait } = await follow();
    store("m1");
    store("m2")();
    store("m3")();

    await wait(NOTICE_WAIT_MS);
    expect(seen).toEqual({ delivered: ["m1", "m2", "m3"], reads: 1 });
  });
});
