import { connect } from "simurgh/client";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

interface App {
  "room:*": { state: unknown; push: { add(): void } };
}

/** What Simurgh answers to the first heartbeat, as far as rooms depend on it. */
const hello: { frame_bytes?: number } = { frame_bytes: 1_000_000 };

/** A client in a room whose server is the test. That server answers heartbeats and joins, and no push. */
async function joinRoom(greeting: object = hello) {
  const sent: string[] = [];
  const joins: unknown[] = [];
  const greetings: unknown[] = [];
  const sockets: ScriptedSocket[] = [];

  class ScriptedSocket {
    onopen = () => {};
    onmessage = (_event: { data: string }) => {};
    onclose = (_event: { code: number }) => {};
    joinRef = "";

    constructor() {
      sockets.push(this);
      queueMicrotask(() => this.onopen());
    }

    send(frame: string): void {
      const [joinRef, ref, topic, event, payload] = JSON.parse(frame);
      sent.push(event);
      if (event === "phx_join") this.joinRef = joinRef;
      if (event === "phx_join") joins.push(payload);
      if (ref === "hello") greetings.push(payload);
      if (event !== "phx_join" && event !== "heartbeat") return;

      const reply = { status: "ok", response: event === "heartbeat" ? greeting : {} };
      queueMicrotask(() =>
        this.onmessage({ data: JSON.stringify([joinRef, ref, topic, "phx_reply", reply]) }),
      );
    }

    close(): void {}
  }

  const client = connect<App>("ws://scripted/socket", { transport: ScriptedSocket });
  onTestFinished(() => client.disconnect());

  const handle = client.channel("room:1");
  const seen: unknown[] = [];
  handle.onState((state) => seen.push(state));
  handle.on("room_gap", () => seen.push("gap"));
  await handle.join();

  const send = (event: string, payload: object) => {
    const socket = sockets.at(-1);
    socket?.onmessage({ data: JSON.stringify([socket.joinRef, null, "room:1", event, payload]) });
  };
  const cut = () => sockets.at(-1)?.onclose({ code: 1006 });

  return {
    handle,
    seen,
    sent,
    joins,
    greetings,
    cut,
    sendState: (state: unknown, fields: object = {}) =>
      send("room_state", { state, version: 5, epoch: "first", recovered: true, ...fields }),
    sendDiff: (changes: unknown[], version = 6) => send("room_diff", { changes, version }),
    async reconnect() {
      cut();
      await vi.advanceTimersByTimeAsync(1_000);
      expect(handle.status).toBe("joined");
    },
  };
}

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] }));
afterEach(() => void vi.useRealTimers());

describe("room_gap", () => {
  it.each([
    ["the same version", { version: 5 }],
    ["a higher version", { version: 9 }],
  ])("does not follow a rejoin at %s", async (_what, fields) => {
    const { seen, sendState, reconnect } = await joinRoom();
    sendState("before");

    await reconnect();
    sendState("before", fields);
    expect(seen).not.toContain("gap");
  });

  it.each([
    ["a lower version", { version: 4 }],
    ["another epoch", { version: 9, epoch: "second" }],
  ])("follows the state of a rejoin at %s", async (_what, fields) => {
    const { seen, sendState, reconnect } = await joinRoom();
    sendState("before");

    await reconnect();
    sendState("after", fields);
    expect(seen).toEqual(["before", "after", "gap"]);
  });

  it.each([
    [6, true],
    [7, false],
  ])(
    "counts the versions of diffs: after version 7, a rejoin at %i has a gap: %s",
    async (version, hasGap) => {
      const { seen, sendState, sendDiff, reconnect } = await joinRoom();
      sendState("before");
      sendDiff([["set", [], "after"]], 7);

      await reconnect();
      sendState("after", { version });
      expect(seen.includes("gap")).toBe(hasGap);
    },
  );

  it("follows a state with recovered: false, and not the next one", async () => {
    const { seen, sendState } = await joinRoom();

    sendState("before");
    sendState("after", { version: 6, recovered: false });
    sendState("next", { version: 7 });
    expect(seen).toEqual(["before", "after", "gap", "next"]);
  });
});

describe("the state of a handle", () => {
  it("is undefined until the first one arrives, and stays while the connection is lost", async () => {
    const { handle, sendState, cut } = await joinRoom();
    expect(handle.state).toBeUndefined();

    sendState({ count: 1 });
    cut();
    expect(handle.status).not.toBe("joined");
    expect(handle.state).toEqual({ count: 1 });
  });

  it("does not reach a listener that was removed", async () => {
    const { handle, sendState, sendDiff } = await joinRoom();
    const heard: unknown[] = [];
    const remove = handle.onState((state) => heard.push(state));

    sendState(0);
    remove();
    sendDiff([["set", [], 1]]);
    expect(heard).toEqual([0]);
  });

  it.each<[unknown, unknown[], unknown]>([
    [{ a: 1 }, ["set", [], null], null],
    [{ a: 1 }, ["set", ["b"], 2], { a: 1, b: 2 }],
    [
      [{ a: 1 }, { a: 2 }],
      ["set", [0, "a"], 3],
      [{ a: 3 }, { a: 2 }],
    ],
    [{ a: { b: 1, c: 2 } }, ["delete", ["a", "b"]], { a: { c: 2 } }],
    [{ text: "Hel" }, ["append", ["text"], "lo"], { text: "Hello" }],
    [
      [1, 2, 2, 3],
      ["splice", [], 2, 1, []],
      [1, 2, 3],
    ],
    [{ list: [1, 2, 3, 4] }, ["splice", ["list"], 1, 2, [7, 8, 9]], { list: [1, 7, 8, 9, 4] }],
  ])("goes from %j by %j to %j", async (before, change, after) => {
    const { seen, sendState, sendDiff } = await joinRoom();

    sendState(before);
    sendDiff([change]);
    expect(seen).toEqual([before, after]);
  });

  it("is a new, frozen object after a diff, with the same objects for unchanged parts", async () => {
    const { handle, sendState, sendDiff } = await joinRoom();
    sendState({ players: [{ cards: [] }, { cards: [] }] });
    const before = Object(handle.state);

    sendDiff([["splice", ["players", 1, "cards"], 0, 0, [{ rank: 7 }]]]);
    const after = Object(handle.state);

    expect(after).not.toBe(before);
    expect(after.players[0]).toBe(before.players[0]);
    expect([after, after.players, after.players[1].cards[0]].map(Object.isFrozen)).toEqual([
      true,
      true,
      true,
    ]);
  });
});

describe("equal parts of a state stay the same objects", () => {
  const [ada, bob, eve] = ["Ada", "Bob", "Eve"].map((name) => ({ name, cards: [1] }));
  const state = { draft: { text: "Hello" }, players: [ada, bob, eve] };

  async function joinWithState() {
    const room = await joinRoom();
    room.sendState(state);
    return { ...room, before: Object(room.handle.state) };
  }

  it("after a reconnect without a change", async () => {
    const { handle, before, sendState, reconnect } = await joinWithState();

    await reconnect();
    sendState(state);
    expect(handle.state).toBe(before);
  });

  it("after a reconnect with changed and moved items", async () => {
    const { handle, before, sendState, reconnect } = await joinWithState();
    const next = { ...state, players: [eve, ada, { ...bob, name: "Rob" }] };

    await reconnect();
    sendState(next, { version: 9 });
    const after = Object(handle.state);

    expect(after).toEqual(next);
    expect(after.draft).toBe(before.draft);
    expect(after.players[0]).toBe(before.players[2]);
    expect(after.players[1]).toBe(before.players[0]);
    expect(after.players[2].cards).toBe(before.players[1].cards);
    expect([after, after.players, after.players[2]].every(Object.isFrozen)).toBe(true);
  });

  it("after a reconnect with another order of keys, which is kept", async () => {
    const { handle, before, sendState, reconnect } = await joinWithState();

    await reconnect();
    sendState({ players: state.players, draft: state.draft }, { version: 9 });

    expect(Object.keys(Object(handle.state))).toEqual(["players", "draft"]);
    expect(Object(handle.state).players).toBe(before.players);
  });

  it.each([
    ["a set of their list", [["set", ["players"], [eve, ada, bob]]]],
    [
      "a move",
      [
        ["splice", ["players"], 0, 0, [eve]],
        ["splice", ["players"], 3, 1, []],
      ],
    ],
  ])("after %s", async (_what, changes) => {
    const { handle, before, sendDiff } = await joinWithState();

    sendDiff(changes);
    const { players } = Object(handle.state);
    expect(players.map((player: unknown) => before.players.indexOf(player))).toEqual([2, 0, 1]);
  });
});

describe("a client", () => {
  it("asks for diffs with the first heartbeat of each connection, and not after a join", async () => {
    const { sent, greetings, sendState, reconnect } = await joinRoom();
    sendState(0);
    sendState(1, { version: 6 });

    await reconnect();
    sendState(1, { version: 6 });
    const requests = sent.filter((event) => event !== "heartbeat");
    expect(requests).toEqual(["phx_join", "phx_join"]);
    expect(greetings).toMatchObject([{ diffs: true }, { diffs: true }]);
  });

  it("takes no room_state of Phoenix for a state", async () => {
    const { handle, sendState } = await joinRoom({});

    sendState(0);
    expect(handle.state).toBeUndefined();
  });
});

describe("a push in a room", () => {
  it("waits 60 s for its reply", async () => {
    const { handle, sendState } = await joinRoom();
    sendState({});

    const failures: unknown[] = [];
    handle.push("add").catch((cause: unknown) => failures.push(cause));

    await vi.advanceTimersByTimeAsync(59_999);
    expect(failures).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(failures).toMatchObject([{ status: "timeout" }]);
  });
});

it("names its room only to Simurgh, because Phoenix would pass the param to the application", async () => {
  const greeting = { ...hello };
  const { sendState, reconnect, joins } = await joinRoom(greeting);
  sendState({});

  await reconnect();
  delete greeting.frame_bytes;
  await reconnect();

  expect(joins).toEqual([{}, { phx_room: { epoch: "first", pushes: [], anew: false } }, {}]);
});
