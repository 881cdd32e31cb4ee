import { channel, error, type Reply } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { Pacer } from "../../src/shared/pacer.js";
import { stateAt } from "../support/rooms/room-calls.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type Loaded = { n: number } | Reply<"error">;

const counter = (load: () => Loaded | Promise<Loaded>, options = {}) =>
  channel()
    .state(load, options)
    .join(() => {})
    .action("add", z.object({ n: z.number() }), (room, { n }) => {
      room.state.n += n;
    })
    .action("end", (room) => room.end());

const refusal = (reason: string) => ({ status: "error", response: { reason } });
const storedRecord = async () => (await (await cluster().open()).read("room:1")).record;

async function joinAtOnce(nodes: readonly RoomNode[]) {
  const clients = await Promise.all(nodes.flatMap((node) => [1, 2, 3, 4].map(() => node.connect("room:1"))));
  const replies = await settled(Promise.all(clients.map((client) => client.push("phx_join"))));

  await pass(10);
  return { clients, replies };
}

describe("a first state that is loaded", () => {
  it.each([
    [50, 1],
    [3_000, 3],
  ])("in %i ms takes at most %i loads, of which one counts", async (loadMs, loadsMax) => {
    let loads = 0;
    const load = async () => {
      const n = ++loads;
      await delay(loadMs);
      return { n };
    };

    const { clients } = await joinAtOnce(await cluster().startThree(counter(load)));
    await pass(5_000);

    expect(loads).toBeLessThanOrEqual(loadsMax);
    for (const client of clients) expect(client.payloads("room_state")).toMatchObject([{ state: { n: 1 } }]);
  });

  it("serves calls of the server in their order, and is loaded again for the next room", async () => {
    const load = vi.fn(async () => ({ n: 10 }));
    const node = await cluster().start(counter(load));
    const room = node.endpoint.room("room:1");

    await settled(Promise.all([room.call("add", { n: 1 }), room.call("end"), room.call("add", { n: 5 })]));
    expect([await stateAt(node), load.mock.calls.length]).toEqual([{ n: 15 }, 2]);
  });

  it("takes effect if it resolves at once, while the node is too busy to go on", async () => {
    const node = await cluster().start(counter(async () => ({ n: 1 })));
    const { run } = Pacer.prototype;
    const paused = vi.spyOn(Pacer.prototype, "run").mockImplementation(async function (this: Pacer, work) {
      const result = await run.call(this, work);
      await delay(1);
      return result;
    });
    onTestFinished(() => paused.mockRestore());

    expect((await node.join("room:1")).state).toEqual({ n: 1 });
  });

  it("can refuse, which stores nothing", async () => {
    const load = vi.fn<() => Promise<Loaded>>(() => delay(50).then(() => error({ reason: "no such game" })));
    const nodes = await cluster().startThree(counter(load));

    const { replies } = await joinAtOnce(nodes);
    expect(replies).toEqual(replies.map(() => refusal("no such game")));
    expect([await storedRecord(), load.mock.calls.length]).toEqual([undefined, 1]);

    load.mockResolvedValue({ n: 1 });
    expect((await nodes[0].join("room:1")).state).toEqual({ n: 1 });
  });

  it("fails with a reason after which clients try again", async () => {
    const load = vi.fn(async () => ({ n: 1 })).mockRejectedValueOnce(new Error("database is away"));
    const node = await cluster().start(counter(load));

    await expect(node.join("room:1")).rejects.toThrow("join crashed");
    expect(node.log.join()).toContain("database is away");
    expect((await node.join("room:1")).state).toEqual({ n: 1 });
  });

  it("is abandoned if it hangs", async () => {
    const load = vi.fn(async () => ({ n: 1 })).mockReturnValueOnce(new Promise(() => {}));
    const node = await cluster().start(counter(load));

    await expect(node.join("room:1")).rejects.toThrow("store unavailable");
    await pass(23_000);
    expect((await node.join("room:1")).state).toEqual({ n: 1 });
  });
});

describe("a call with the option only", () => {
  it("creates a room once, and its retry gets the first reply", async () => {
    const nodes = await cluster().startThree(counter(() => ({ n: 0 })));
    const create = (node: RoomNode) =>
      node.endpoint.room("room:1").call("add", { n: 7 }, { only: "new", id: node.name });

    const replies = await settled(Promise.all(nodes.map(create)));
    expect(replies.filter(({ status }) => status !== "ok")).toMatchObject([
      refusal("room exists"),
      refusal("room exists"),
    ]);
    expect(await settled(Promise.all(nodes.map(create)))).toEqual(replies);
    expect(await stateAt(nodes[0])).toEqual({ n: 7 });
  });

  it("begins no room if it needs an existing one", async () => {
    const node = await cluster().start(counter(() => ({ n: 0 })));

    const reply = await settled(node.endpoint.room("room:1").call("add", { n: 1 }, { only: "existing" }));
    expect([reply, await stateAt(node)]).toMatchObject([refusal("room not found"), undefined]);
  });
});

describe("a state with onlyExisting", () => {
  const definition = counter(() => ({ n: 0 }), { onlyExisting: true });

  it("refuses joins and calls until the server has created the room", async () => {
    const [a, b] = await cluster().startThree(definition);
    const room = b.endpoint.room("room:1");

    await expect(a.join("room:1")).rejects.toThrow("room not found");
    expect(await storedRecord()).toBeUndefined();
    expect(await settled(room.call("add", { n: 1 }))).toMatchObject(refusal("room not found"));

    await settled(room.call("add", { n: 7 }, { only: "new" }));
    expect((await a.join("room:1")).state).toEqual({ n: 7 });
  });

  it("does not begin anew for its clients if the store loses it", async () => {
    const node = await cluster().start(definition);
    await settled(node.endpoint.room("room:1").call("add", { n: 7 }, { only: "new" }));
    const ada = await node.join("room:1");

    await cluster().loseRoom("room:1");
    await pass(3_000);

    expect(ada.events.at(-1)?.event).toBe("phx_error");
    expect(await ada.ask("phx_join")).toEqual(refusal("room not found"));
  });
});
