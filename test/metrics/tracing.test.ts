import { AsyncLocalStorage } from "node:async_hooks";
import { tracingChannel } from "node:diagnostics_channel";
import { afterEach, describe, expect, it } from "vitest";
import { traced, traces } from "../../src/metrics/tracing.js";

describe("a traced call", () => {
  const channel = tracingChannel<unknown, object>("simurgh:handler");
  const received: unknown[] = [];
  const record = (name: string) => (message: object) => {
    const { result, error, async } = message as { result?: unknown; error?: unknown; async?: boolean };
    received.push([name, async, result ?? error]);
  };
  const subscribers = {
    start: record("start"),
    end: record("end"),
    asyncStart: record("asyncStart"),
    asyncEnd: record("asyncEnd"),
    error: record("error"),
  };
  afterEach(() => {
    channel.unsubscribe(subscribers);
    received.length = 0;
  });

  it("publishes nothing without a subscriber", () => {
    expect(traced(traces.handler, {}, () => 7)).toBe(7);
    expect(received).toEqual([]);
  });

  it("that returns synchronously ends with `end`", () => {
    channel.subscribe(subscribers);
    expect(traced(traces.handler, {}, () => 7)).toBe(7);
    expect(received).toEqual([
      ["start", undefined, undefined],
      ["end", false, 7],
    ]);
  });

  it("that returns a promise ends with `asyncEnd`", async () => {
    channel.subscribe(subscribers);
    expect(await traced(traces.handler, {}, async () => 7)).toBe(7);
    await new Promise((resolve) => setImmediate(resolve));
    expect(received.map((one) => (one as [string])[0])).toEqual(["start", "end", "asyncStart", "asyncEnd"]);
    expect(received.at(-1)).toEqual(["asyncEnd", true, 7]);
  });

  it("publishes a thrown or rejected error, and throws it again", async () => {
    channel.subscribe(subscribers);
    const cause = new Error("broken");
    const failing = () => {
      throw cause;
    };
    expect(() => traced(traces.handler, {}, failing)).toThrow(cause);
    await expect(traced(traces.handler, {}, async () => failing())).rejects.toThrow(cause);
    await new Promise((resolve) => setImmediate(resolve));
    expect(received.filter((one) => (one as [string])[0] === "error")).toHaveLength(2);
  });

  it("runs with the AsyncLocalStorage stores that are bound to its channel", () => {
    const store = new AsyncLocalStorage<unknown>();
    channel.start.bindStore(store, () => "span");
    expect(traced(traces.handler, {}, () => store.getStore())).toBe("span");
    channel.start.unbindStore(store);
  });

  it("ends an asynchronous call in the same stores, and without a result if it failed", async () => {
    const store = new AsyncLocalStorage<unknown>();
    channel.start.bindStore(store, () => "span");
    const seen: unknown[] = [];
    const see = (message: object) => void seen.push([store.getStore(), "result" in message]);
    const watching = { start: see, end: see, asyncStart: see, asyncEnd: see, error: see };
    channel.subscribe(watching);
    await expect(traced(traces.handler, {}, () => Promise.reject(new Error("broken")))).rejects.toThrow();
    await new Promise((resolve) => setImmediate(resolve));
    channel.unsubscribe(watching);
    channel.start.unbindStore(store);
    expect(seen).toEqual(new Array(5).fill(["span", false]));
  });
});
