import { channel, type RetryOptions, type Task } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { call, stateAt } from "../support/rooms/room-calls.js";
import { delay, forEver, pass, useRoomCluster } from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";

const cluster = useRoomCluster();

type Save = (task: Task<{ score: number; problems: string[] }, object>) => Promise<unknown>;

const match = (save: Save, options: RetryOptions = {}) =>
  channel()
    .state(() => ({ score: 0, problems: [] as string[] }), { idleMs: 20_000 })
    .join(() => {})
    .action("score", (room) => void room.state.score++)
    .action("save", (room) => room.start("save", "early"))
    .action("cancel", (room) => room.cancel("save"))
    .action("finish", (room) => {
      room.state.score++;
      room.start("save");
      room.end();
    })
    .task("save", options, save)
    .givenUp((room, { name, key }) => void room.state.problems.push(`${name} ${key}`));

function slowSave() {
  const saved: string[] = [];
  const save: Save = async ({ topic, state, signal }) => {
    await delay(1_000);
    saved.push(signal.aborted ? "aborted" : `${topic} ${state.score}`);
  };
  return { saved, save };
}

describe("a task that the ending callback starts", () => {
  it("runs with the last state, whatever the successors do, and leaves nothing behind", async () => {
    const { saved, save } = slowSave();
    const [a] = await cluster().startThree(match(save));

    for (const action of ["save", "score", "finish", "cancel", "finish"]) await call(a, action);
    await pass(160_000);
    expect(saved).toEqual(["aborted", "room:1 2", "room:1 1"]);

    const due = await (await cluster().open()).due(0, Date.now() + 86_400_000, 100);
    expect(due.filter(({ room }) => !room.startsWith("phx_ended:"))).toEqual([]);
  });

  it.each([1, 2, 3, 4, 5])("runs although its node dies at write %i from the end on", async (fatal) => {
    const { saved, save } = slowSave();
    const old = await cluster().start(match(forEver));
    await call(old, "score");

    let writes = 0;
    old.writeFault = (_write, passOn) => {
      if (++writes === fatal) old.kill();
      return passOn();
    };
    void old.endpoint.room("room:1").call("finish");
    await pass(100);
    expect(old.isDead).toBe(true);

    await cluster().start(match(save));
    await pass(10_000);
    expect(saved).toEqual(["room:1 2"]);
  });

  slowTest("is retried for retryMs, and its failure does not reach the successor", async () => {
    const save = vi.fn<Save>().mockRejectedValue(new Error("away"));
    const node = await cluster().start(match(save, { retryMs: 600_000 }));

    await call(node, "finish");
    const ada = await node.join("room:1");
    await pass(700_000);
    expect([save.mock.calls.length, ada.state]).toEqual([16, { score: 0, problems: [] }]);
  });

  it("cannot update, and is not retried for that", async () => {
    const errors: unknown[] = [];
    const node = await cluster().start(
      match(async (task) => {
        await task.update(() => {}).catch((cause) => errors.push(cause.message));
        await task.update((room) => void room.state.score++);
      }),
    );

    await call(node, "finish");
    await pass(10_000);
    expect([errors, await stateAt(node)]).toEqual([
      ["room_unavailable: task.update failed: room ended"],
      undefined,
    ]);
  });

  it("is out of the reach of the server's calls", async () => {
    const node = await cluster().start(match(forEver));
    expect(() => node.endpoint.room("phx_last:0-1:room:1")).toThrow();
  });
});

describe("an idle room", () => {
  it("saves its result, and stays while idle throws", async () => {
    const { saved, save } = slowSave();
    let isBroken = true;
    const [a] = await cluster().startThree(
      match(save).idle((room) => {
        if (isBroken) throw new Error("broken");
        room.start("save");
      }),
    );

    await call(a, "score");
    await pass(30_000);
    isBroken = false;
    await pass(30_000);
    expect([saved, await stateAt(a)]).toEqual([["room:1 1"], undefined]);
  });
});

describe("a job that fails for good", () => {
  it.each([
    [{}, 10],
    [{ retryMs: 0 }, 1],
    [{ retryMs: 5_000 }, 4],
  ])("tells the room once, with %o after %i attempts", async (options, attempts) => {
    const save = vi.fn<Save>().mockRejectedValue(new Error("away"));
    const ada = await (await cluster().start(match(save, options))).join("room:1");

    await ada.ask("save");
    await pass(320_000);
    expect([save.mock.calls.length, ada.state]).toEqual([attempts, { score: 0, problems: ["save early"] }]);
  });

  it("can be a timer", async () => {
    const node = await cluster().start(
      match(forEver)
        .action("set", (room) => room.after(10, "ring", "bell"))
        .timer("ring", { retryMs: 1_000 }, () => {
          throw new Error("broken");
        }),
    );

    await call(node, "set");
    await pass(2_000);
    expect(await stateAt(node)).toEqual({ score: 0, problems: ["ring bell"] });
  });
});
