import { channel, createEndpoint, lineLogger, memoryStore, socket } from "simurgh";
import { connect, takeErrors } from "simurgh/testing";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { slowTest } from "../support/rounds.js";
import { deferred } from "../support/wait.js";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const assigns = { name: "server" };
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
});

/** Each callback notes its time, and throws if it is in `failing`. */
function setUp({ idleMs = HOUR_MS, afterMs = 20_000, store = memoryStore() } = {}) {
  const failing = new Set<string>();
  const timesMs: Record<string, number[]> = {};
  const run = (kind: string): void => {
    timesMs[kind] = [...(timesMs[kind] ?? []), Date.now()];
    if (failing.has(kind)) throw new Error(`${kind} failed`);
  };

  const plain = () =>
    channel<object, { name: string }>()
      .state(
        () => {
          run("state");
          return { delaysMs: [] as number[] };
        },
        { idleMs },
      )
      .join(() => {})
      .action("act", () => run("action"))
      .action("work", (room) => room.start("work"))
      .action("chain", z.object({ delaysMs: z.array(z.number()) }), (room, state) => {
        room.state = state;
        room.after(room.state.delaysMs.shift() ?? 0, "next");
      })
      .timer("next", (room) => {
        run("timer");
        const delayMs = room.state.delaysMs.shift();
        if (delayMs === undefined) room.start("work");
        else room.after(delayMs, "next");
      })
      .task("work", async (task) => {
        run("task");
        await task.update(() => run("update"));
      })
      .givenUp(() => run("givenUp"))
      .idle(() => run("idle"))
      .view((state) => {
        run("view");
        return state;
      });
  const withMembers = plain()
    .enter(() => run("enter"))
    .leave({ afterMs }, () => run("leave"));

  const app = socket({
    connect: ({ params }) => ({ name: String(params.name) }),
    id: ({ assigns }) => assigns.name,
  })
    .channel("plain:*", plain())
    .channel("members:*", withMembers);
  const warnings: string[] = [];
  const logger = lineLogger({ level: "warn", write: (line) => warnings.push(line) });
  const endpoint = createEndpoint({ sockets: { "/socket": app }, store, logger });
  onTestFinished(() => endpoint.stop());

  const join = async (topic: "plain:1" | "members:1" = "plain:1") => {
    const client = await connect(endpoint, { params: { name: "ann" } });
    const room = client.channel(topic);
    await room.join();
    return { client, room };
  };
  return { endpoint, failing, timesMs, warnings, join };
}

describe("the error of a room's callback", () => {
  it.each(["state", "enter", "view"])("fails the join: %s", async (kind) => {
    const { failing, join } = setUp();
    failing.add(kind);
    await expect(join("members:1")).rejects.toThrow(`${kind} failed`);
  });

  it.each([
    ["action", "act"],
    ["task", "work"],
  ] as const)("fails the push, and no later call: %s", async (kind, event) => {
    const { failing, join } = setUp();
    const { room } = await join();
    failing.add(kind);

    await expect(room.push(event)).rejects.toThrow(`${kind} failed`);
    await room.state();
  });

  it.each(["timer", "task", "update", "view"])("fails the next call, once: %s", async (kind) => {
    const { failing, join } = setUp();
    const { room } = await join();
    await room.push("chain", { delaysMs: [100, 100] });
    failing.add(kind);
    await pass(200);

    await expect(room.state()).rejects.toThrow(`${kind} failed`);
    await room.state();
  });

  it.each(["leave", "idle"])("fails the stop, once: %s", async (kind) => {
    const { endpoint, failing, join } = setUp();
    const { client } = await join("members:1");
    failing.add(kind);
    await client.disconnect();
    await pass(2 * HOUR_MS);

    await expect(endpoint.stop()).rejects.toThrow(`${kind} failed`);
    expect(vi.getTimerCount()).toBe(0);
  });

  it("fails the stop of a test that joins nothing, and leaves the reply to the server as it is", async () => {
    const { endpoint, failing } = setUp();
    await connect(endpoint);
    failing.add("action");

    expect(await endpoint.room("plain:1").call("act", undefined, { assigns })).toMatchObject({
      response: { reason: "action crashed" },
    });
    await expect(endpoint.stop()).rejects.toThrow("action failed");
  });

  it("fails the stop if a view throws for a later state", async () => {
    const { endpoint, failing, join } = setUp();
    await (await join()).room.push("chain", { delaysMs: [100, 100] });
    failing.add("view");
    await pass(100);

    await expect(endpoint.stop()).rejects.toThrow("view failed");
  });

  it("can be expected for each retry, and for givenUp", async () => {
    const { endpoint, failing, timesMs, join } = setUp();
    const { room } = await join();
    failing.add("task").add("givenUp");
    await room.push("chain", { delaysMs: [HOUR_MS] });
    await pass(2 * HOUR_MS);

    const attemptsS = [0, 1, 3, 7, 15, 31, 63, 123, 183, 243];
    expect(timesMs.task).toEqual(attemptsS.map((atS) => HOUR_MS + atS * 1_000));
    expect(await takeErrors(endpoint)).toEqual([
      ...attemptsS.map(() => new Error("task failed")),
      new Error("givenUp failed"),
    ]);
    await room.state();
  });
});

describe("a long fake time", () => {
  it.each(["plain:1", "members:1"] as const)(
    "fires few timers in a day, and %s works afterwards",
    async (topic) => {
      const { endpoint, timesMs, warnings, join } = setUp({ idleMs: 5_000 });
      const { room } = await join(topic);

      // Each step fires the timers of one moment.
      for (let steps = 0; steps < 500 && Date.now() < DAY_MS; steps++)
        await vi.advanceTimersToNextTimerAsync();
      expect(Date.now()).toBeGreaterThanOrEqual(DAY_MS);

      await endpoint.room(topic).call("act", undefined, { id: "once", assigns });
      await room.push("act");
      expect(timesMs.action).toHaveLength(2);
      expect([timesMs.state, timesMs.leave, warnings]).toEqual([[0], undefined, []]);
    },
  );

  it.each(["plain:1", "members:1"] as const)("can pass synchronously in %s", async (topic) => {
    const { timesMs, join } = setUp();
    const { room } = await join(topic);
    vi.advanceTimersByTime(DAY_MS);

    await room.push("act");
    expect(timesMs).toMatchObject({ state: [0], action: [DAY_MS] });
  });

  it.each([true, false])("fires chained timers on time; with a client: %s", async (hasClient) => {
    const { timesMs, join } = setUp();
    const { client, room } = await join();
    await room.push("chain", { delaysMs: [65_000, 535_000, 7, 12_000, HOUR_MS] });
    if (!hasClient) await client.disconnect();
    await pass(2 * HOUR_MS);

    expect(timesMs.timer).toEqual([65_000, 600_000, 600_007, 612_007, 612_007 + HOUR_MS]);
  });

  slowTest("runs the timers and tasks of many rooms on time", async () => {
    const { endpoint, timesMs, warnings, join } = setUp();
    await join();
    for (let id = 0; id < 200; id++)
      await endpoint.room(`plain:${id}`).call("chain", { delaysMs: [HOUR_MS] }, { assigns });
    await pass(HOUR_MS + 10_000);

    expect(timesMs.timer).toEqual(Array(200).fill(HOUR_MS));
    expect(timesMs.update).toHaveLength(200);
    expect(warnings).toEqual([]);
  });

  it.each([20_000, HOUR_MS + 7])("runs a leave after %d ms, unless the member returns", async (afterMs) => {
    const { timesMs, join } = setUp({ afterMs });
    await (await join("members:1")).client.disconnect();
    await pass(afterMs - 1);
    const { client } = await join("members:1");
    await pass(HOUR_MS + 17_000);

    await client.disconnect();
    await pass(afterMs);
    expect(timesMs).toMatchObject({ enter: [0], leave: [Date.now()] });
  });

  it.each([
    ["client", 4_000],
    ["server", 4_000],
    ["client", HOUR_MS],
  ])("ends a room that the %s has left for %d ms", async (side, idleMs) => {
    const { endpoint, timesMs, join } = setUp({ idleMs });
    const { client } = await join();
    await pass(2 * HOUR_MS + 17_000);

    if (side === "client") await client.disconnect();
    else endpoint.disconnect("ann");
    await pass(idleMs - 1);
    expect(timesMs.idle).toBeUndefined();

    await pass(idleMs / 4 + 1);
    expect(timesMs.idle).toHaveLength(1);
  });

  it("closes a connection when its token expires", async () => {
    const token = { subject: "ann", issuedAtS: 0, expiresAtS: 3_500, claims: {} };
    const endsMs: number[] = [];
    const lobby = channel()
      .join(() => {})
      .terminate(() => void endsMs.push(Date.now()));
    const app = socket({ auth: { verifier: { verify: async () => ({ ok: true, token }) } } }).channel(
      "lobby",
      lobby,
    );
    const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: false });
    onTestFinished(() => endpoint.stop());

    await (await connect(endpoint, { token: "ann" })).channel("lobby").join();
    await pass(HOUR_MS);
    expect(endsMs).toEqual([3_500_000]);
  });

  it("causes no leave if two endpoints share a store", async () => {
    const store = memoryStore();
    const [first, second] = [setUp({ store, afterMs: 1 }), setUp({ store, afterMs: 1 })];
    await first.join("members:1");
    await pass(100_000);
    const { room } = await second.join();
    await pass(50_000);
    await room.state();
    await pass(300_000);

    expect([first.timesMs.leave, second.timesMs.leave]).toEqual([undefined, undefined]);
  });
});

it("a join waits for the last room's save, and needs no fake time to pass", async () => {
  const database = { count: 0, isReady: deferred() };
  const counter = channel()
    .state(async () => ({ count: database.count }))
    .join(() => {})
    .action("close", (room) => {
      room.state.count++;
      room.start("save");
      room.end();
    })
    .task("save", async ({ state }) => {
      await database.isReady.promise;
      database.count = state.count;
    });
  const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("counter", counter) } });
  onTestFinished(() => endpoint.stop());
  const client = await connect(endpoint);
  await endpoint.room("counter").call("close");

  const joined = client.channel("counter").join();
  await pass(0);
  database.isReady.resolve();

  await joined;
  expect(await endpoint.room("counter").state()).toEqual({ count: 1 });
});

describe("a room with a save", () => {
  async function open(save: (count: number) => Promise<unknown>) {
    const counter = channel()
      .state(() => ({ count: 0 }), { idleMs: DAY_MS })
      .save(({ state }) => save(state.count))
      .join()
      .action("add", (room) => void room.state.count++);
    const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("counter", counter) } });
    await connect(endpoint);
    return { endpoint, room: endpoint.room("counter") };
  }

  it("saves a second after each change, also after a day has passed", async () => {
    const saved: number[] = [];
    const { endpoint, room } = await open(async (count) => saved.push(count));

    await room.call("add");
    await pass(1_100);
    expect(saved).toEqual([1]);

    await pass(DAY_MS / 2);
    await room.call("add");
    await pass(1_100);
    expect(saved).toEqual([1, 2]);

    await pass(2 * DAY_MS);
    expect(await room.state()).toBeUndefined();
    await endpoint.stop();
  });

  it("doesn't keep the endpoint from stopping", async () => {
    const save = vi.fn(() => deferred().promise);
    const { endpoint, room } = await open(save);

    await room.call("add");
    await endpoint.stop();
    expect(save).not.toHaveBeenCalled();
  });
});
