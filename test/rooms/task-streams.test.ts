import { channel, type Task } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { systemClock } from "../../src/system/clock.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type State = { words: number[] };
type Sends = { shout: { text: string }; kept: { text: string } };
type Stream = Task<State, Sends>;

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const say = (task: Stream, word: number) => task.update((room) => void room.state.words.push(word));

/** `outcomes` has "done", or the error, for each first attempt that has ended. */
async function startNode(stream: (task: Stream) => Promise<unknown>, rooms = {}) {
  const outcomes: string[] = [];
  const room = channel<Sends>()
    .state((): State => ({ words: [] }))
    .join(() => {})
    .task("stream", async (task) => {
      if (task.attempt === 1) outcomes.push(await stream(task).then(() => "done", String));
    })
    .action("start", (room) => room.start("stream"))
    .action("mark", ({ state }, payload) => void state.words.push(Object(payload).mark))
    .history("kept");

  const node = await cluster().start(room, { rooms });
  const start = (topic = "room:1") => settled(node.endpoint.room(topic).call("start"));
  return { node, outcomes, start };
}

const stateAt = (node: RoomNode, topic = "room:1") => settled(node.endpoint.room(topic).state());

/** Returns a function that lets time pass without running a timer, as for a process that computes or gets no CPU. */
function stalls(): (durationMs: number) => void {
  const { after, monotonic, now } = systemClock;
  const timers = new Set<{ readonly dueAtMs: number; fire(): void }>();
  let stalledMs = 0;

  const spies = [
    vi.spyOn(systemClock, "monotonic").mockImplementation(() => monotonic() + stalledMs),
    vi.spyOn(systemClock, "now").mockImplementation(() => now() + stalledMs),
    vi.spyOn(systemClock, "after").mockImplementation((delayMs, callback) => {
      const cancel = () => {
        timers.delete(timer);
        cancelTimer();
      };
      const fire = () => {
        if (!timers.has(timer)) return;
        cancel();
        callback();
      };
      const timer = { dueAtMs: systemClock.monotonic() + delayMs, fire };
      const cancelTimer = after(delayMs, fire);

      timers.add(timer);
      return cancel;
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });

  return (durationMs) => {
    stalledMs += durationMs;
    for (const { dueAtMs, fire } of timers) if (dueAtMs <= systemClock.monotonic()) after(0, fire);
  };
}

describe("tasks that stream", () => {
  it("write their rooms at the same moments, whenever each has begun", async () => {
    const topics = numbers(10).map((index) => `room:${index}`);
    const { node, start } = await startNode(async (task) => {
      for (const word of numbers(100)) {
        void say(task, word);
        await delay(10);
      }
    });
    for (const topic of topics) await start(topic);
    await pass(200);

    const writesByTime = new Map<number, number>();
    node.writeFault = ({ room }, passOn) => {
      const nowMs = performance.now();
      if (topics.includes(room)) writesByTime.set(nowMs, (writesByTime.get(nowMs) ?? 0) + 1);
      return passOn();
    };
    await pass(500);
    expect([...writesByTime.values()]).toEqual(Array(10).fill(topics.length));

    await pass(500);
    for (const topic of topics) expect(await stateAt(node, topic)).toEqual({ words: numbers(100) });
  });

  it.each([7, 30, 49])(
    "hold no word beyond 50 ms after the commit before, with one every %i ms",
    async (periodMs) => {
      const times: { saidAtMs: number; ranAtMs: number }[] = [];
      const { start } = await startNode(async (task) => {
        for (const _ of numbers(30)) {
          const saidAtMs = performance.now();
          void task.update(() => void times.push({ saidAtMs, ranAtMs: performance.now() }));
          await delay(periodMs);
        }
      });
      await start();
      await pass(2_000);

      const late = times.filter(({ saidAtMs, ranAtMs }, index) => {
        const previousMs = times[index - 1]?.ranAtMs ?? Number.NEGATIVE_INFINITY;
        return ranAtMs > Math.max(saidAtMs, previousMs + 50);
      });
      expect([times.length, late]).toEqual([30, []]);
    },
  );

  it("commit at once what did not fit into a commit", async () => {
    let shouts = 0;
    const { start } = await startNode(
      async (task) => {
        const shout = () =>
          task.update((room) => {
            shouts++;
            room.broadcast("shout", { text: "a".repeat(900) });
          });
        numbers(40).forEach(shout);
        await delay(1_000);
      },
      { stateBytesMax: 1_000 },
    );
    await start();
    await pass(20);
    expect(shouts).toBeLessThan(40);
    await pass(100);
    expect(shouts).toBe(40);
  });

  it("fail if more updates wait than their share of the memory allows", async () => {
    const { outcomes, start } = await startNode(
      (task) => Promise.all(numbers(1_001).map((word) => say(task, word))),
      { memoryBytesMax: 64_000_000 },
    );
    await start();
    await pass(200);

    expect(outcomes).toEqual([expect.stringContaining("room busy")]);
  });
});

describe("a task on a slow node", () => {
  it("makes larger commits, and stores all its words in order", async () => {
    const stall = stalls();
    const { node, outcomes, start } = await startNode(async (task) => {
      const saySlowly = (word: number) =>
        task.update((room) => {
          stall(90);
          room.state.words.push(word);
        });
      await Promise.all(numbers(200).map(saySlowly));
    });
    await start();
    // The pacer pauses for turns of the event loop, and a long `pass` makes few.
    for (let step = 0; step < 1_000 && outcomes.length === 0; step++) await pass(1);

    expect(outcomes).toEqual(["done"]);
    expect(await stateAt(node)).toEqual({ words: numbers(200) });
    expect(node.endpoint.stats().rooms?.commits_total).toBeLessThan(50);
  });

  it("catches up with more words than `waitingMax`", async () => {
    const { node, outcomes, start } = await startNode(
      (task) => Promise.all(numbers(100).map((word) => say(task, word))),
      { waitingMax: 10 },
    );
    await start();
    await pass(200);

    expect(outcomes).toEqual(["done"]);
    expect(await stateAt(node)).toEqual({ words: numbers(100) });
  });

  it("does not blame the store for a stall during a write, and commits once", async () => {
    const stall = stalls();
    const { node, outcomes, start } = await startNode(async (task) => {
      await delay(100);
      await say(task, 0);
      await say(task, 1);
    });
    await start();

    node.writeFault = async (_write, passOn) => {
      node.writeFault = undefined;
      stall(9_000);
      await delay(5);
      return passOn();
    };
    await pass(10_000);

    expect(outcomes).toEqual(["done"]);
    expect(await stateAt(node)).toEqual({ words: [0, 1] });
    expect(node.endpoint.stats().rooms?.store_errors_total).toBe(0);
  });

  it.each(["fails", "hangs"] as const)("still fails after `timeoutMs` if the store %s", async (access) => {
    const { node, outcomes, start } = await startNode(async (task) => {
      await delay(100);
      await say(task, 0);
    });
    await start();

    node.storeAccess = access;
    await pass(8_000);
    expect(outcomes).toEqual([]);
    await pass(200);
    expect(outcomes).toEqual([expect.stringContaining("store unavailable")]);
    node.storeAccess = "ok";
  });
});

describe("a task's call of its own room", () => {
  type Call = (mark: number) => Promise<unknown>;

  it.each<[string, (task: Stream, call: Call) => Promise<unknown>]>([
    [
      "an update that is held",
      async (task, call) => {
        for (const word of [0, 1, 2]) void say(task, word);
        await call(3);
      },
    ],
    [
      "an update that waits for a commit",
      async (task, call) => {
        await say(task, 0);
        void say(task, 1);
        await delay(5);
        void say(task, 2);
        await call(3);
      },
    ],
    [
      "an earlier call that waits for an update",
      async (task, call) => {
        await say(task, 0);
        const update = say(task, 1);
        void call(2);
        await update;
        await call(3);
      },
    ],
  ])("does not overtake %s", async (_what, stream) => {
    const { node, start } = await startNode((task) =>
      stream(task, (mark) => node.endpoint.room(task.topic).call("mark", { mark })),
    );
    node.writeFault = (_write, passOn) => delay(20).then(passOn);
    await start();
    await pass(500);

    expect(await stateAt(node)).toEqual({ words: [0, 1, 2, 3] });
  });

  it.each([
    [1_200, "ok", [0, 1, 2, 3]],
    [2_500, "error", [0, 1, 2]],
  ])("waits for them or is refused, if a write takes %i ms", async (writeMs, status, words) => {
    const replies: unknown[] = [];
    const { node, start } = await startNode(async (task) => {
      node.writeFault = (_write, passOn) => delay(writeMs).then(passOn);
      void say(task, 0);
      await delay(5);
      for (const word of [1, 2]) void say(task, word);
      replies.push(
        await node.endpoint
          .room(task.topic)
          .call("mark", { mark: 3 })
          .then(
            (reply) => reply.status,
            () => "error",
          ),
      );
    });
    await start();
    await pass(12_000);

    expect([replies, await stateAt(node)]).toEqual([[status], { words }]);
  });
});

describe("updates whose broadcasts fill the outbox", () => {
  const shoutAll = (task: Stream) =>
    Promise.all(
      numbers(600).map((word) =>
        task.update((room) => {
          room.state.words.push(word);
          room.broadcast("kept", { text: "x".repeat(500) });
        }),
      ),
    );

  it("wait for the history", async () => {
    const { node, outcomes, start } = await startNode(shoutAll);
    await settled(node.endpoint.room("room:1").call("mark", { mark: -1 }));
    const release = node.holdAppends();
    await start();
    await pass(1_000);
    expect(outcomes).toEqual([]);

    release();
    await pass(2_000);
    expect(outcomes).toEqual(["done"]);
    expect(await stateAt(node)).toEqual({ words: [-1, ...numbers(600)] });
  });

  it("let the node stop at once, and a call that waits behind them still gets its reply", async () => {
    const { node, outcomes, start } = await startNode(shoutAll);
    const room = node.endpoint.room("room:1");
    await settled(room.call("mark", { mark: -1 }));
    const release = node.holdAppends();
    await start();
    await pass(1_000);

    const called = room.call("mark", { mark: -2 });
    const stopped = node.endpoint.stop();
    await pass(10);
    expect(outcomes).toEqual([expect.stringContaining("AbortError")]);

    release();
    expect(await settled(called)).toMatchObject({ status: "ok" });
    await settled(stopped);
  });

  it("fail if the history stays away, after a few tries", async () => {
    const { node, outcomes, start } = await startNode(shoutAll);
    await settled(node.endpoint.room("room:1").call("mark", { mark: -1 }));
    node.holdAppends();
    await start();

    let writes = 0;
    node.writeFault = ({ room }, passOn) => {
      if (room === "room:1") writes++;
      return passOn();
    };
    await pass(8_500);

    expect(writes).toBeLessThan(30);
    expect(outcomes).toEqual([expect.stringContaining("history not available")]);
  });
});

it("rejects the updates behind a failed one as aborted", async () => {
  let results: PromiseSettledResult<void>[] = [];
  const { start } = await startNode(async (task) => {
    const crash = () => task.update(() => JSON.parse("{"));
    results = await Promise.allSettled([say(task, 0), crash(), say(task, 1)]);
  });
  await start();
  await pass(100);

  expect(results.map((result) => (result.status === "fulfilled" ? "stored" : result.reason.name))).toEqual([
    "stored",
    "SimurghError",
    "AbortError",
  ]);
});
