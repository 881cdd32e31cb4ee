import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { stateAt } from "../support/rooms/room-calls.js";
import { pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** The state lists the versions that it was migrated from. The reply of `run` names the release that has run it. */
const release = (version: number) =>
  channel()
    .state(() => ({ from: [] as number[] }), {
      version,
      migrate: (old: { from: number[] }, storedVersion) => ({ from: [...old.from, storedVersion] }),
    })
    .join(() => {})
    .action("run", () => ({ version }));

const run = async (node: RoomNode) => (await settled(node.endpoint.room("room:1").call("run"))).response;

describe("a new version of the state", () => {
  it("is migrated once, from the stored version", async () => {
    const old = await cluster().start(release(1));
    await run(old);
    await settled(old.endpoint.stop());

    const next = await cluster().start(release(3));
    expect(await stateAt(next)).toEqual({ from: [1] });

    await run(next);
    await run(next);
    expect(await stateAt(next)).toEqual({ from: [1] });
  });

  it("fails the join if migrate throws, and leaves the state to a corrected release", async () => {
    const old = await cluster().start(release(1));
    await run(old);
    await settled(old.endpoint.stop());

    const migrate = () => {
      throw new Error("a bug");
    };
    const broken = await cluster().start(
      channel()
        .state(() => ({}), { version: 2, migrate })
        .join(() => {}),
    );
    const ada = await broken.connect("room:1");

    expect(await ada.ask("phx_join")).toEqual({ status: "error", response: { reason: "join crashed" } });
    expect(broken.log.join()).toContain("a bug");

    await settled(broken.endpoint.stop());
    expect(await stateAt(await cluster().start(release(2)))).toEqual({ from: [1] });
  });

  it("is what a task of the old release finds when it starts again", async () => {
    const states: unknown[] = [];
    const withTask = (version: number) =>
      release(version)
        .task("work", (task) => new Promise(() => void states.push(task.state)))
        .action("begin", (room) => room.start("work"));

    const old = await cluster().start(withTask(1));
    await settled(old.endpoint.room("room:1").call("begin"));
    await settled(old.endpoint.stop());
    await cluster().start(withTask(2));
    await pass(1_000);

    expect(states).toEqual([{ from: [] }, { from: [1] }]);
  });

  it("is not written until the old node drains", async () => {
    const old = await cluster().start(release(1));
    const next = await cluster().start(release(2));
    expect(await run(next)).toEqual({ version: 1 });

    void old.endpoint.drain();
    await pass(10);
    expect(await run(next)).toEqual({ version: 2 });
  });

  it("is not shown by the server of an old node", async () => {
    const next = await cluster().start(release(2));
    await run(next);

    const old = await cluster().start(release(1));
    await expect(stateAt(old)).rejects.toThrow("room needs a newer release");
  });

  it("makes an old node close the connection of a client that joins, with 1012", async () => {
    await run(await cluster().start(release(2)));
    const ada = await (await cluster().start(release(1))).connect("room:1");

    void ada.push("phx_join");
    await pass(100);

    expect(ada.closeCode).toBe(1012);
    expect(ada.state).toBeUndefined();
  });
});

describe("without its code", () => {
  const withoutCode = channel()
    .state(() => ({ isSent: false }))
    .join(() => {})
    .action("run", () => {});

  const withCode = {
    timer: withoutCode
      .timer("mail", (room) => void Object.assign(room.state, { isSent: true }))
      .action("begin", (room) => room.after(1_000, "mail")),
    task: withoutCode
      .task("mail", async (task) => {
        if (task.attempt === 1) await new Promise(() => {});
        await task.update((room) => void Object.assign(room.state, { isSent: true }));
      })
      .action("begin", (room) => room.start("mail")),
  };

  it.each(["timer", "task"] as const)("a %s stays in the store, and the log warns", async (kind) => {
    const first = await cluster().start(withCode[kind]);
    await settled(first.endpoint.room("room:1").call("begin"));
    await settled(first.endpoint.stop());

    const second = await cluster().start(withoutCode);
    await pass(15_000);
    await run(second);
    expect(second.log).toContainEqual(expect.stringMatching(/without code.*"room:1".*"mail"/));
    await settled(second.endpoint.stop());

    const third = await cluster().start(withCode[kind]);
    await pass(1_000);
    expect(await stateAt(third)).toEqual({ isSent: true });
  });
});

describe("a room that a later release of Simurgh has written", () => {
  it.each([
    ["record", 3],
    ["entry", 2],
  ] as const)("takes no action if its %s has format %i, and the log names the fix", async (part, format) => {
    const later = await cluster().start(release(1));
    const store = await cluster().open();
    later.writeFault = (write, passOn) => {
      if (write.room !== "room:1") return passOn();
      return store.write({ ...write, [part]: JSON.stringify({ ...JSON.parse(write[part]), format }) });
    };
    await run(later);
    later.kill();

    const node = await cluster().start(release(1));
    const called = settled(node.endpoint.room("room:1").call("run", {}, { id: "1" }));

    await expect(called).rejects.toThrow("room_unavailable");
    expect(node.log.join()).toContain(`format ${format}: upgrade Simurgh`);
  });
});
