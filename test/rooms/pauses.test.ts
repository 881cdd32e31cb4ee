import { channel, socket } from "simurgh";
import { afterEach, describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { decode, decodeInSteps, needsSteps } from "../../src/channels/delivery/serializer.js";
import type { Vsn } from "../../src/channels/protocol/vsn.js";
import { Peers } from "../../src/rooms/cluster/peers.js";
import { Pacer, SLICE_MS } from "../../src/shared/pacer.js";
import { systemClock } from "../../src/system/clock.js";

import { type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
afterEach(() => void vi.restoreAllMocks());

/** The returned function lets a whole slice of time pass. */
function withSlices(): () => void {
  const now = performance.now.bind(performance);
  let spentMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => now() + spentMs);

  return () => {
    spentMs += SLICE_MS;
  };
}

describe("large frames that each take a slice", () => {
  const padding = "x".repeat(40_000);

  async function startTwoClients(limits = {}) {
    const spendSlice = withSlices();
    const handled: unknown[] = [];
    const uploads = channel()
      .join(() => {})
      .on("upload", (_ch, payload) => {
        spendSlice();
        handled.push(Object(payload).name);
      });

    const sockets = { "/socket": { socket: socket().channel("room:*", uploads), limits } };
    const node = await cluster().start(uploads, { sockets });
    return { handled, ada: await node.join("room:1"), bob: await node.join("room:1", "Bob") };
  }

  it("wait for a pause, with the later frames of their client, but not those of others", async () => {
    const { handled, ada, bob } = await startTwoClients();

    void ada.push("upload", { name: "first", padding });
    void ada.push("upload", { name: "second", padding });
    void ada.push("upload", { name: "small" });
    void ada.push("upload", { name: "third", padding });
    void bob.push("upload", { name: "of Bob" });
    expect(handled).toEqual(["first", "of Bob"]);

    await vi.waitFor(() => expect(handled).toEqual(["first", "of Bob", "second", "small", "third"]));
  });

  it("wait for a pause also if they are binary", async () => {
    const { handled, ada } = await startTwoClients();
    const frame = Buffer.concat([Buffer.from([0, 1, 1, 6, 6]), Buffer.from(`19room:1upload${padding}`)]);

    ada.session.onBinary(frame);
    ada.session.onBinary(frame);
    expect(handled).toHaveLength(1);

    await vi.waitFor(() => expect(handled).toHaveLength(2));
  });

  it("wait for a pause also if they are only parsed for their refusal", async () => {
    const { handled, ada } = await startTwoClients({ bytesBurstMax: 1_000, bytesPerS: 1_000 });
    const parse = vi.spyOn(JSON, "parse");
    const replies: unknown[] = [];

    void ada.push("upload", { name: "first", padding });
    void ada.push("upload", { name: "second", padding }).then((reply) => replies.push(reply));
    expect(parse.mock.calls.filter(([text]) => text.includes(padding))).toHaveLength(1);

    await vi.waitFor(() => expect(replies).toMatchObject([{ response: { reason: "rate limited" } }]));
    expect(handled).toEqual(["first"]);
  });

  describe("with many objects", () => {
    const rows = Array.from({ length: 20_000 }, () => ({}));
    const asText = (json: string) => `["1","9","room:1","upload",${json}]`;

    it("are parsed in pieces, and keep their order, also after a disconnect", async () => {
      const { handled, ada } = await startTwoClients();
      const parse = vi.spyOn(JSON, "parse");

      void ada.push("upload", { name: rows });
      void ada.push("upload", { name: "small" });
      ada.session.onClose();

      await vi.waitFor(() => expect(ada.session.isFinished).toBe(true));
      expect(handled).toEqual([rows, "small"]);
      expect(Math.max(...parse.mock.calls.map(([text]) => text.length))).toBeLessThan(20_000);
    });

    it("close the connection if they are invalid, and nothing after them is handled", async () => {
      const { handled, ada, bob } = await startTwoClients();

      ada.session.onText(asText(`${JSON.stringify(rows)},`));
      void ada.push("upload", { name: "small" });
      void bob.push("upload", { name: "of Bob", rows });

      await vi.waitFor(() => expect(handled).toEqual(["of Bob"]));
      expect([ada.closeCode, ada.session.isFinished]).toEqual([1011, true]);
    });

    it.each<[string, Vsn, (json: string) => string]>([
      ["protocol 1", "1.0.0", (json) => `{"topic":"t","event":"e","ref":"1","payload":${json}}`],
      ["Supabase", "2.0.0", (json) => `\x03\x01\x01\x01\x01\x02\x0112te{}${json}`],
    ])("are decoded in steps also from the binary frames of %s", async (_kind, vsn, wrap) => {
      const frame = Buffer.from(wrap(JSON.stringify({ rows, name: "é" })));

      expect(needsSteps(vsn, frame)).toBe(true);
      expect(await new Pacer(systemClock).runSteps(decodeInSteps(vsn, frame))).toEqual(decode(vsn, frame));
    });
  });

  it("take turns with those of other clients", async () => {
    const { handled, ada, bob } = await startTwoClients();

    for (const name of ["a1", "a2", "a3", "a4"]) void ada.push("upload", { name, padding });
    for (const name of ["b1", "b2"]) void bob.push("upload", { name, padding });

    await vi.waitFor(() => expect(handled).toEqual(["a1", "a2", "b1", "a3", "b2", "a4"]));
  });

  it("are handled although their client has disconnected meanwhile", async () => {
    const { handled, ada } = await startTwoClients();

    for (const name of ["first", "second", "third"]) void ada.push("upload", { name, padding });
    ada.session.onClose();

    await vi.waitFor(() => expect(ada.session.isFinished).toBe(true));
    expect(handled).toEqual(["first", "second", "third"]);
  });
});

describe("an action with a large payload", () => {
  const padding = "x".repeat(40_000);

  async function startImports() {
    const spendSlice = withSlices();
    const events: string[] = [];
    const slowSchema = z.object({ name: z.string() }).refine(() => {
      spendSlice();
      setImmediate(() => events.push("turn"));
      return true;
    });
    const imports = channel()
      .state(async () => ({ names: ["loaded"] }))
      .join(() => {})
      .action("import", slowSchema, ({ state }, { name }) => {
        events.push(name);
        return { count: state.names.push(name) };
      });

    return { events, room: (await cluster().start(imports)).endpoint.room("room:1") };
  }

  it("runs a turn after its check, and before the next action", async () => {
    const { events, room } = await startImports();
    await settled(room.call("import", { name: "first" }));
    events.length = 0;

    await settled(
      Promise.all([room.call("import", { name: "large", padding }), room.call("import", { name: "small" })]),
    );

    expect(events.slice(0, 3)).toEqual(["turn", "large", "small"]);
    expect(await settled(room.state())).toEqual({ names: ["loaded", "first", "large", "small"] });
  });

  it("can begin a room whose first state is loaded", async () => {
    const { room } = await startImports();

    expect((await settled(room.call("import", { name: "large", padding }))).response).toEqual({ count: 2 });
  });
});

describe("a change with many objects", () => {
  const rows = Array.from({ length: 30_000 }, (_, id) => ({ id }));
  const table = channel()
    .state(() => ({ rows: rows.slice(0, 0) }))
    .join(() => {})
    .action("fill", ({ state }) => {
      state.rows = rows;
    })
    .view(({ rows }) => ({ last: rows.at(-1) }));

  it("is parsed in pieces on the other nodes, which still learn who has written it", async () => {
    const nodes = await cluster().startThree(table);
    const [owner, other] = await cluster().ownerAndOthers(() => nodes[0].join("room:1", "Bob"));
    const ada = await other.join("room:1");
    const parse = vi.spyOn(JSON, "parse");
    const sawCommit = vi.spyOn(Peers.prototype, "sawCommit");

    expect((await ada.ask("fill")).status).toBe("ok");
    expect(ada.state).toEqual({ last: { id: 29_999 } });
    expect(Math.max(...parse.mock.calls.map(([text]) => text.length))).toBeLessThan(20_000);
    expect(sawCommit).toHaveBeenCalledWith(owner.name);
  });
});

describe("a fan-out that pauses", () => {
  it.each([
    ["in one epoch", undefined],
    ["after a restart of the store", "restarted"],
  ])(
    "gives the caller its state before its reply, and the others theirs afterwards, %s",
    async (_when, storeEpoch) => {
      const spendSlice = withSlices();
      const viewers: string[] = [];
      const room = channel<Record<never, never>, { name: string }>()
        .state(() => ({ count: 0 }))
        .view(({ count }, { name }) => {
          spendSlice();
          viewers.push(name);
          return { count, name };
        })
        .join(() => {})
        .action("add", (room) => void room.state.count++);

      const node = await cluster().start(room);
      const others: RoomClient[] = [];
      for (const name of ["a", "b", "c", "d", "e"]) others.push(await node.join("room:1", name));
      const caller = await node.join("room:1", "caller");
      cluster().storeEpoch = storeEpoch;
      await settled(node.endpoint.room("room:1").state());
      viewers.length = 0;
      caller.order.length = 0;

      await settled(caller.push("add"));
      await vi.waitFor(() => expect(others.at(-1)?.state).toMatchObject({ count: 1 }));

      expect(caller.order).toEqual(["room_state", "phx_reply"]);
      // The caller has joined last, so only a pause lets it overtake the others.
      expect(viewers.at(-1)).toBe("e");
      expect(viewers).toHaveLength(6);
      for (const { state } of [caller, ...others]) expect(state).toMatchObject({ count: 1 });
    },
  );
});

describe("joins of a large room", () => {
  it("get their states in several turns, although one read of the store serves them all", async () => {
    let inThisTurn = 0;
    let inOneTurnMax = 0;
    const room = channel<Record<never, never>, { name: string }>()
      .state(() => ({ text: "x".repeat(900_000) }))
      .view((_state, { name }) => {
        inOneTurnMax = Math.max(inOneTurnMax, ++inThisTurn);
        setImmediate(() => inThisTurn--);
        return { name };
      })
      .join(() => {});

    const node = await cluster().start(room);
    const clients = await Promise.all(Array.from({ length: 12 }, () => node.connect("room:1")));
    await settled(Promise.all(clients.map((client) => client.push("phx_join"))));

    for (const { state } of clients) expect(state).toEqual({ name: "Ada" });
    expect(inOneTurnMax).toBe(3);
  });
});

describe("timers that each take a slice", () => {
  const ROUNDS_MAX = 300;

  async function startGame(loops: number, onRound: (round: number) => void) {
    const spendSlice = withSlices();
    const game = channel()
      .state(() => ({ rounds: 0, isOver: false }))
      .join(() => {})
      .timer("round", (room, key) => {
        spendSlice();
        vi.setSystemTime(Date.now() + SLICE_MS);
        onRound(++room.state.rounds);
        if (!room.state.isOver && room.state.rounds < ROUNDS_MAX) room.after(1, "round", key);
      })
      .action("start", (room) => {
        for (let loop = 0; loop < loops; loop++) room.after(100, "round", `loop ${loop}`);
      })
      .action("stop", ({ state }) => {
        state.isOver = true;
        return { rounds: state.rounds };
      });

    const room = (await cluster().start(game)).endpoint.room("room:1");
    await settled(room.call("start"));
    return room;
  }

  it.each([1, 5])("go before an action only if they were due before it, with %i loops", async (loops) => {
    let onFirstRound = () => {};
    const room = await startGame(loops, (round) => round === 1 && onFirstRound());
    const hasBegun = new Promise<void>((resolve) => {
      onFirstRound = resolve;
    });

    const { response } = await settled(hasBegun.then(() => room.call("stop")));
    expect(Object(response).rounds).toBeGreaterThanOrEqual(loops);
    expect(Object(response).rounds).toBeLessThanOrEqual(2 * loops + 1);
  });
});

describe("work in steps", () => {
  function* inTwoSteps<Result>(step: () => Result) {
    step();
    yield;
    return step();
  }

  it("runs although the work before it has thrown", async () => {
    const pacer = new Pacer(systemClock);

    await expect(pacer.runSteps(inTwoSteps(() => JSON.parse("[")))).rejects.toThrow(SyntaxError);
    expect(await pacer.runSteps(inTwoSteps(() => "done"))).toBe("done");
  });

  it("pauses after a slice, and ends before the next such work begins", async () => {
    const spendSlice = withSlices();
    const pacer = new Pacer(systemClock);
    const events: string[] = [];
    const slowWork = (name: string) =>
      inTwoSteps(() => {
        spendSlice();
        events.push(name);
      });

    setImmediate(() => events.push("turn"));
    await Promise.all([pacer.runSteps(slowWork("first")), pacer.runSteps(slowWork("second"))]);

    expect(events).toEqual(["first", "turn", "first", "second", "second"]);
  });
});
