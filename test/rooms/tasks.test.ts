import { channel, type Task } from "simurgh";
import { describe, expect, it } from "vitest";
import { delay, forEver, pass, passInLeaps, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

type Sends = { word: { word: string } };
type State = { words: string[] };

/** A room whose task does what the test says. `attempts` has each one that has begun. */
function roomWithTask(work: (task: Task<State, Sends>) => Promise<unknown>) {
  const attempts: Task<State, Sends>[] = [];
  const room = channel<Sends>()
    .state((): State => ({ words: [] }))
    .join(() => {})
    .task("answer", (task) => {
      attempts.push(task);
      return work(task);
    })
    .action("ask", (room) => room.start("answer", "first"))
    .action("ask_another", (room) => room.start("answer", "second"))
    .action("cancel", (room) => room.cancel("answer", "first"))
    .action("end", (room) => room.end());
  return { room, attempts };
}

const say = (task: Task<State, Sends>, word: string) =>
  task.update((room) => {
    room.state.words.push(word);
    room.broadcast("word", { word });
  });

/** Three nodes, and a client on one that does not run the task. */
async function startTask(work: (task: Task<State, Sends>) => Promise<unknown>) {
  const { room, attempts } = roomWithTask(work);
  const [node] = await cluster().startThree(room);
  const [runner, other] = await cluster().ownerAndOthers(() =>
    settled(node.endpoint.room("room:1").call("cancel")),
  );
  const ada = await other.join("room:1");

  await ada.ask("ask");
  await pass(50);
  return { attempts, runner, ada };
}

describe("a task", () => {
  it("runs once, however long it takes, and changes the room", async () => {
    const { attempts, ada } = await startTask(forEver);
    await pass(16_000);

    expect(attempts).toMatchObject([
      { topic: "room:1", key: "first", attempt: 1, signal: { aborted: false } },
    ]);
    for (const task of attempts) await settled(say(task, "hello"));
    await pass(10);
    expect(ada.state).toEqual({ words: ["hello"] });
  });

  it("is done when it returns, with updates in order that it has not awaited", async () => {
    const { attempts, ada, runner } = await startTask(async (task) => {
      for (const word of ["a", "b", "c"]) void say(task, word);
    });
    await pass(8_000);

    expect(attempts).toHaveLength(1);
    expect(ada.state).toEqual({ words: ["a", "b", "c"] });
    expect(runner.endpoint.stats().rooms?.tasks_running).toBe(0);
  });

  it.each([
    ["share commits if it does not await them", false, 30],
    ["are not held back if it awaits them", true, 105],
  ])("has updates that %s", async (_how, awaits, writesMax) => {
    const words = Array.from({ length: 100 }, (_, index) => String(index));
    const { room } = roomWithTask(async (task) => {
      for (const word of words) {
        const update = say(task, word);
        await (awaits ? update : delay(10));
      }
    });
    const node = await cluster().start(room);
    const ada = await node.join("room:1");

    node.writes = 0;
    await ada.ask("ask");
    await pass(awaits ? 400 : 1_100);

    expect(ada.state).toEqual({ words });
    expect(node.writes).toBeLessThanOrEqual(writesMax);
  });

  it("starts again on another node if its node dies, with the state so far", async () => {
    const { attempts, runner, ada } = await startTask(async (task) => {
      await say(task, `attempt ${task.attempt}`);
      if (task.attempt === 1) await forEver();
    });

    runner.kill();
    await pass(6_500);
    expect(attempts[1]?.state).toEqual({ words: ["attempt 1"] });
    expect(ada.state).toEqual({ words: ["attempt 1", "attempt 2"] });
  });

  slowTest(
    "that kills its node is dropped after five attempts, with pauses, and its room goes on",
    async () => {
      const killedAtMs: number[] = [];
      const { room, attempts } = roomWithTask(async (task) => {
        await say(task, `attempt ${task.attempt}`);
        killedAtMs.push(Date.now());
        cluster()
          .live.find(({ endpoint }) => endpoint.stats().rooms?.tasks_running === 1)
          ?.kill();
      });
      const [first] = await cluster().startThree(room);
      void first.endpoint.room("room:1").call("ask");

      // As a supervisor does, this replaces each dead node.
      for (let step = 0; step < 25; step++) {
        await passInLeaps(9_000);
        while (cluster().live.length < 3) await cluster().start(room);
      }

      expect(attempts).toHaveLength(5);
      const pausesMs = killedAtMs.slice(1).map((atMs, index) => atMs - (killedAtMs[index] ?? 0));
      expect(Math.min(...pausesMs.slice(1))).toBeGreaterThan(15_000);

      const log = cluster().nodes.flatMap((node) => node.log);
      expect(log).toContainEqual(expect.stringMatching(/^task dropped.*"room:1".*"answer"/));

      const ada = await (await cluster().start(room)).join("room:1");
      expect(ada.state).toEqual({ words: [1, 2, 3, 4, 5].map((attempt) => `attempt ${attempt}`) });
      await ada.ask("ask");
      await pass(50);
      expect(attempts[5]?.attempt).toBe(1);
    },
  );

  /** Kills the only node five times, each time when the task has run this long. Returns how many attempts have begun. */
  async function attemptsAfterKills(runMs: number): Promise<number> {
    const { room, attempts } = roomWithTask(forEver);
    let node = await cluster().start(room);
    await settled(node.endpoint.room("room:1").call("ask"));

    for (let kills = 1; kills <= 5; kills++) {
      await passInLeaps(runMs);
      node.kill();
      node = await cluster().start(room);
      for (let step = 0; step < 15 && attempts.length <= kills; step++) await passInLeaps(6_500);
    }
    return attempts.length;
  }

  slowTest("survives any number of crashes that are far apart", async () => {
    expect(await attemptsAfterKills(340_000)).toBe(6);
  });

  slowTest("is also dropped if it needs minutes to kill its node", async () => {
    expect(await attemptsAfterKills(130_000)).toBe(5);
  });

  it("that has moved through ten deploys still starts again after an error, and after its node has died", async () => {
    const { room, attempts } = roomWithTask(({ attempt }) =>
      attempt === 11 ? Promise.reject(new Error("the model is down")) : forEver(),
    );
    let runner = await cluster().start(room);
    await settled(runner.endpoint.room("room:1").call("ask"));

    for (let deploy = 0; deploy < 10; deploy++) {
      await settled(runner.endpoint.stop());
      runner = await cluster().start(room);
      await pass(600);
    }
    await pass(1_500);
    expect(attempts).toHaveLength(12);

    runner.kill();
    await cluster().start(room);
    await pass(6_500);
    expect(attempts).toHaveLength(13);
  });

  it("moves at once if its node stops", async () => {
    const { attempts, runner } = await startTask(forEver);

    await settled(runner.endpoint.stop());
    await pass(600);
    expect(attempts.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  });

  it("of a frozen node can neither commit nor broadcast after a newer attempt has begun", async () => {
    const { attempts, runner, ada } = await startTask(forEver);
    const thaw = runner.freeze();
    await pass(8_000);

    const [stale, newest] = attempts;
    if (stale === undefined || newest === undefined) throw new Error("the task has not started again");
    const late = say(stale, "stale");
    thaw();

    await expect(settled(late)).rejects.toThrow("runs on another node");
    await settled(say(newest, "newest"));
    await pass(10);
    expect(ada.payloads("word")).toEqual([{ word: "newest" }]);
  });

  it.each(["cancel", "end", "ask"])("is aborted by the action %s", async (action) => {
    const { attempts, ada } = await startTask(forEver);

    await ada.ask(action);
    await pass(10_000);
    expect(attempts.map(({ signal }) => signal.aborted)).toEqual(action === "ask" ? [true, false] : [true]);
  });

  it("runs beside one with another key, which is cancelled alone", async () => {
    const { attempts, ada } = await startTask(forEver);

    await ada.ask("ask_another");
    await ada.ask("cancel");
    await pass(50);
    expect(attempts).toMatchObject([
      { key: "first", signal: { aborted: true } },
      { key: "second", signal: { aborted: false } },
    ]);
  });

  it("goes on when one with another key ends", async () => {
    const { attempts, ada } = await startTask((task) =>
      task.key === "first" ? forEver() : say(task, "done"),
    );

    await ada.ask("ask_another");
    await pass(8_000);
    expect(attempts).toMatchObject([{ key: "first", signal: { aborted: false } }, { key: "second" }]);
  });

  it("that throws is tried ten times, with growing pauses", async () => {
    const { room, attempts } = roomWithTask(() => Promise.reject(new Error("the model is down")));
    const runner = await cluster().start(room);
    await settled(runner.endpoint.room("room:1").call("ask"));

    await pass(3_500);
    expect(attempts).toHaveLength(3);
    await passInLeaps(360_000);
    expect(attempts).toHaveLength(10);
    expect(runner.log.join()).toMatch(/the model is down.*timer or task dropped/);
  });

  it("whose update fails ends its attempt, so that later updates leave no gap", async () => {
    const { attempts, ada } = await startTask(async (task) => {
      if (task.attempt > 1) return;

      await task.update(() => JSON.parse("{")).catch(() => {});
      await say(task, "after a gap");
    });
    await pass(2_000);

    expect(attempts).toHaveLength(2);
    expect(ada.state).toEqual({ words: [] });
  });

  it("whose update fails commits no later update that it has not awaited", async () => {
    const { attempts, ada } = await startTask(async (task) => {
      if (task.attempt > 1) return;

      await Promise.allSettled([
        say(task, "first"),
        task.update(() => JSON.parse("{")),
        say(task, "after a gap"),
      ]);
    });
    await pass(2_000);

    expect(attempts).toHaveLength(2);
    expect(ada.state).toEqual({ words: ["first"] });
  });

  it("whose update has timed out commits no later one when the store returns", async () => {
    const { runner, ada } = await startTask(async (task) => {
      if (task.attempt > 1) return;

      await delay(100);
      const timesOut = say(task, "too late");
      await delay(4_000);
      await Promise.allSettled([timesOut, say(task, "after a gap")]);
    });

    for (const node of cluster().live) node.storeAccess = "fails";
    await pass(9_000);
    runner.storeAccess = "ok";
    await pass(2_000);

    expect(await settled(runner.endpoint.room("room:1").state())).toEqual({ words: [] });
    expect(ada.payloads("word")).toEqual([]);
  });
});
