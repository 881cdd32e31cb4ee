import fc from "fast-check";
import {
  channel,
  type ImportInput,
  memoryStore,
  type RoomPage,
  type RoomStore,
  type StoredRooms,
} from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { postAdminRequest } from "../../src/rooms/admin/admin-requests.js";
import { parseLine } from "../../src/rooms/admin/export-format.js";
import { Ids } from "../../src/rooms/room-context.js";
import { systemRandom } from "../../src/system/random.js";
import { blankInputs } from "../support/rooms/blank-inputs.js";
import { stateAt } from "../support/rooms/room-calls.js";
import {
  forEver,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";
import { writeAfter } from "../support/stores/room-stores.js";
import { deferred } from "../support/wait.js";

const cluster = useRoomCluster();

interface Options {
  readonly version?: number;
  readonly save?: (text: string, signal: AbortSignal) => Promise<unknown>;
}

const notes = ({ version = 1, save = forEver }: Options = {}) =>
  channel<{ said: { text: string } }>()
    .state(() => ({ text: "", events: [] as string[] }), {
      version,
      idleMs: 60_000,
      migrate: (old) => Object(old),
    })
    .history("said")
    .join(() => {})
    .enter((room, { user }) => void room.state.events.push(`${user} enters`))
    .leave({ afterMs: 10_000 }, (room, { user }) => void room.state.events.push(`${user} leaves`))
    .action("say", (room, payload) => {
      room.state.text += Object(payload).text;
      room.broadcast("said", Object(payload));
      return { text: room.state.text };
    })
    .action("wind", (room) => room.after(30_000, "ring"))
    .action("save", (room) => room.start("save"))
    .action("finish", (room) => {
      room.start("save");
      room.end();
    })
    .timer("ring", (room) => void room.state.events.push("ring"))
    .task("save", ({ state, signal }) => save(state.text, signal));

const call = (node: RoomNode, action: string, text = "", topic = "room:1") =>
  settled(node.endpoint.room(topic).call(action, { text }));
const on = <Result>(node: RoomNode, command: (rooms: StoredRooms) => Promise<Result>) =>
  settled(command(node.endpoint.storedRooms));

async function exported(rooms: StoredRooms, lines: string[] = []) {
  for await (const line of rooms.export()) lines.push(line);
  return lines;
}

const line = (topic: string, text = "") => JSON.stringify({ topic, state: { text, events: [] } });
const lineOfState = (json: string) => `{"topic":"room:1","state":${json}}`;
const lineWith = (fields: string) => lineOfState(`{},${fields}`);

/** All records and logs. */
async function contentOfStore() {
  const store = await cluster().open();
  const { names = [] } = (await store.list?.({ prefix: "", cursor: undefined, limit: 1_000 })) ?? {};
  return JSON.stringify(await Promise.all(names.flatMap((name) => [store.read(name), store.log(name, 0)])));
}

async function loseSnapshot(node: RoomNode) {
  for (const text of ["x".repeat(20_000), "y"]) await call(node, "say", text);
  await pass(2_000);
  node.kill();

  const store = await cluster().open();
  const [tag] = await store.tags(["phx_snapshot:0:room:1"]);
  await store.remove("phx_snapshot:0:room:1", tag ?? expect.fail("the room has no snapshot"));
}

describe("list and show", () => {
  it("name each matching room once, in pages, and nothing of the nodes", async () => {
    const node = await cluster().start(notes());
    const topics = Array.from({ length: 25 }, (_, n) => `room:a${n}`);
    for (const topic of topics) await call(node, "say", "é", topic);
    await node.join("room:b");

    const first = await on(node, (rooms) => rooms.list("room:a*", { limit: 20 }));
    const second = await on(node, (rooms) => rooms.list("room:a*", { cursor: first.cursor ?? "" }));
    expect([first.rooms.length, second.cursor]).toEqual([20, null]);
    expect([...first.rooms, ...second.rooms].map(({ topic }) => topic).sort()).toEqual(topics.sort());

    expect((await on(node, (rooms) => rooms.list())).rooms).toHaveLength(26);
    expect((await on(node, (rooms) => rooms.list("room:a1"))).rooms).toMatchObject([
      { bytes: 25, stateVersion: 1 },
    ]);
  });

  it("tell the state, the members and the jobs", async () => {
    const node = await cluster().start(notes());
    await node.join("room:1", "Ada");
    for (const action of ["wind", "save"]) await call(node, action);

    expect(await on(node, (rooms) => rooms.show("room:1"))).toMatchObject({
      state: { events: ["Ada enters"] },
      members: [{ user: "Ada", leavesAtMs: null }],
      jobs: [
        { name: "ring", status: "waiting", atMs: expect.closeTo(Date.now() + 30_000, -3) },
        { name: "save", status: "running", attempts: 1 },
      ],
    });
  });

  it.each<[string, (rooms: StoredRooms) => Promise<unknown>]>([
    ["may only be the last character", (rooms) => rooms.list("*:1")],
    ["limit must be a whole number from 1 to 1000", (rooms) => rooms.list("*", { limit: 0 })],
    ["the cursor is not from a list", (rooms) => rooms.list("*", { cursor: "next" })],
    ["phx_format belongs to the nodes", (rooms) => rooms.erase("phx_format")],
    ["state.at is a Date", (rooms) => rooms.set("room:1", { at: new Date() })],
    ["not a pattern", (rooms) => rooms.erase("room:*")],
    ["idleForMs must be a whole number of at least 1000", (rooms) => rooms.list("*", { idleForMs: 30 })],
    ["idleForMs must be", (rooms) => rooms.eraseIdle("*", Object({ idleMs: 60_000 }))],
    ["room_not_found", (rooms) => rooms.set("room:1", {})],
  ])("refuse bad input, as the others do: %s", async (message, command) => {
    await expect(on(await cluster().start(notes()), command)).rejects.toThrow(message);
  });

  it.each(["list", "eraseLog"])("say that a store lacks %s, and change nothing", async (method) => {
    const memory = memoryStore();
    cluster().store = {
      name: "own",
      rooms: async (host) => Object.assign(await memory.rooms(host), { [method]: undefined }),
    };
    const node = await cluster().start(notes());
    await call(node, "say", "kept");

    await expect(on(node, (rooms) => rooms.erase("room:1"))).rejects.toThrow(`has no method ${method}`);
    expect(await on(node, (rooms) => rooms.show("room:1"))).toMatchObject({ state: { text: "kept" } });
  });
});

describe("set", () => {
  it("reaches the clients of all nodes at once, without a gap, and keeps members and timers", async () => {
    const [a, b, c] = await cluster().startThree(notes());
    const clients = [await a.join("room:1", "Ada"), await b.join("room:1", "Bo")];
    await call(a, "wind");

    await on(c, (rooms) => rooms.set("room:1", { text: "mended", events: [] }));
    await pass(50);
    for (const client of clients) {
      expect(client.state).toEqual({ text: "mended", events: [] });
      expect(client.payloads("room_state").at(-1)?.recovered).not.toBe(false);
    }

    await passInLeaps(31_000);
    expect(clients[1]?.state).toEqual({ text: "mended", events: ["ring"] });
  });

  it("changes nothing if the room has changed since it was shown", async () => {
    const node = await cluster().start(notes());
    await call(node, "say", "a");
    const shown = await on(node, (rooms) => rooms.show("room:1"));
    await call(node, "say", "b");

    const stale = on(node, (rooms) => rooms.set("room:1", {}, { ifRevision: shown?.revision }));
    await expect(stale).rejects.toThrow("room_changed");
    expect(await stateAt(node)).toMatchObject({ text: "ab" });
  });

  it("frees a room that a rollback has stranded", async () => {
    const canary = await cluster().start(notes({ version: 2 }));
    await call(canary, "say", "a");
    await settled(canary.endpoint.stop());
    const old = await cluster().start(notes());
    await expect(call(old, "say", "b")).rejects.toThrow("room needs a newer release");

    await on(old, (rooms) => rooms.set("room:1", { text: "a", events: [] }, { stateVersion: 1 }));
    await pass(50);
    expect((await call(old, "say", "c")).response).toEqual({ text: "ac" });
  });

  it("mends a room whose snapshot is lost, which an export names", async () => {
    await loseSnapshot(await cluster().start(notes()));
    const node = await cluster().start(notes());
    await call(node, "say", "whole", "room:2");

    const lines: string[] = [];
    await expect(on(node, (rooms) => exported(rooms, lines))).rejects.toThrow(
      /lacks 1 .*snapshot of room:1/s,
    );
    expect(lines).toEqual([expect.stringContaining("whole")]);

    await on(node, (rooms) => rooms.set("room:1", { text: "mended", events: [] }));
    expect(await stateAt(node)).toMatchObject({ text: "mended" });
  });
});

describe("a room whose record is cut", () => {
  async function startBesideDamage() {
    const cut = { room: "room:1", expectedTag: undefined, tag: "a-1", version: 1, dueAtMs: undefined };
    await (await cluster().open()).write({ ...cut, record: '{"state":"secret', entry: '"secret' });
    return cluster().start(notes());
  }

  it("is named by the log and by the commands, which go on with other rooms", async () => {
    const node = await startBesideDamage();
    const named = "the record of room:1 is damaged";

    await expect(node.join("room:1")).rejects.toThrow();
    expect(node.log.join()).toContain(named);
    await expect(on(node, (rooms) => rooms.retry("*"))).rejects.toThrow(named);

    const result = await on(node, (rooms) => rooms.import(`${line("room:1")}\n${line("room:2")}`));
    expect(result).toMatchObject({
      imported: 1,
      failures: [{ line: 1, reason: expect.stringContaining(named) }],
    });
  });

  it("is counted by the error of an export, which names 20 such rooms at most", async () => {
    const store = await cluster().open();
    for (let n = 0; n < 25; n++) await store.write(writeAfter(undefined, { room: `room:${n}`, record: "{" }));
    const node = await cluster().start(notes());

    const lines: string[] = [];
    await expect(on(node, (rooms) => exported(rooms, lines))).rejects.toThrow(
      /lacks 25 .*(\n.*is damaged.*){20}$/,
    );
    expect(lines).toEqual([]);
  });

  it.each<[string, (rooms: StoredRooms) => Promise<unknown>]>([
    ["restored", (rooms) => rooms.import(line("room:1", "restored"), { replace: true })],
    ["", (rooms) => rooms.erase("room:1")],
  ])("can be replaced or erased: %j", async (text, command) => {
    const node = await startBesideDamage();

    await on(node, command);
    expect((await node.join("room:1")).state).toMatchObject({ text });
    expect(await contentOfStore()).not.toContain("secret");
  });
});

describe("final tasks that a frozen node has not moved yet", () => {
  async function freezeAtTheEnd() {
    const saved: string[] = [];
    const app = notes({ save: async (text) => saved.push(text) });
    const frozen = await cluster().start(app);
    await call(frozen, "say", "secret");

    let thaw = () => {};
    frozen.writeFault = async ({ room }, passOn) => {
      if (room.startsWith("phx_last:")) {
        frozen.writeFault = undefined;
        await new Promise<void>((resolve) => {
          thaw = resolve;
        });
      }
      return passOn();
    };
    await call(frozen, "finish");
    return { saved, frozen, other: await cluster().start(app), thaw: () => thaw() };
  }

  it("are exported, and outlive an import that replaces their room", async () => {
    const { saved, frozen, other } = await freezeAtTheEnd();
    expect(await on(other, exported)).toEqual([expect.stringMatching(/"ended".*"save".*secret/)]);

    await on(other, (rooms) => rooms.import(line("room:1"), { replace: true }));
    frozen.kill();
    await pass(3_000);
    expect(saved).toEqual(["secret"]);
  });

  it("stay erased when the node wakes", async () => {
    const { saved, other, thaw } = await freezeAtTheEnd();

    await on(other, (rooms) => rooms.erase("room:1"));
    thaw();
    await pass(3_000);
    expect(saved).toEqual([]);
    expect(await contentOfStore()).not.toContain("secret");
  });
});

describe("erase", () => {
  it("leaves nothing of a room and its predecessor, and closes its channels without a state", async () => {
    const signals: AbortSignal[] = [];
    const [a, b, c] = await cluster().startThree(
      notes({ save: (_, signal) => Promise.all([signals.push(signal), forEver()]) }),
    );
    await call(a, "say", "secret of the first room");
    await call(a, "finish");
    const client = await b.join("room:1", "secret name");
    for (const text of ["secret ".repeat(3_000), "secret"]) await client.ask("say", { text });
    await call(a, "save");
    await call(a, "say", "of another room", "room:11");
    const { epoch } = client.payloads("room_state")[0] ?? {};
    const eventsBefore = client.events.length;

    expect(await on(c, (rooms) => rooms.erase("room:1"))).toEqual({ hadRoom: true });
    await pass(50);

    expect(await contentOfStore()).not.toContain("secret");
    expect(await stateAt(a, "room:11")).toMatchObject({ text: "of another room" });
    expect(JSON.stringify(await settled(b.endpoint.history("room:1")))).not.toContain("secret");
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
    expect(client.events.slice(eventsBefore).map(({ event }) => event)).toEqual(["phx_close"]);
    await expect(a.join("room:1", "Ada", { phx_room: { epoch } })).rejects.toThrow("room ended");
    expect((await a.join("room:1")).state).toEqual({ text: "", events: ["Ada enters"] });
  });

  it("removes the history and the last state of a room that has ended minutes ago", async () => {
    const node = await cluster().start(notes({ save: async () => {} }), { history: { ttlMs: 600_000 } });
    await call(node, "say", "secret");
    await call(node, "finish");
    await passInLeaps(200_000);
    const traces = async () => [
      await contentOfStore(),
      JSON.stringify(await settled(node.endpoint.history("room:1"))),
    ];
    for (const trace of await traces()) expect(trace).toContain("secret");

    expect(await on(node, (rooms) => rooms.erase("room:1"))).toEqual({ hadRoom: false });
    for (const trace of await traces()) expect(trace).not.toContain("secret");
  });

  it("does not give a retried call its erased reply", async () => {
    const node = await cluster().start(notes());
    const read = () => settled(node.endpoint.room("room:1").call("say", { text: "" }, { id: "read" }));
    await call(node, "say", "secret");
    expect((await read()).response).toEqual({ text: "secret" });

    await on(node, (rooms) => rooms.erase("room:1"));
    expect((await read()).response).toEqual({ text: "" });
  });
});

describe("idle rooms", () => {
  const idle = { idleForMs: 20_000 };
  const topicsOf = ({ rooms }: RoomPage) => rooms.map(({ topic }) => topic).sort();

  it("are those with an old commit, and without members, timers or tasks", async () => {
    const node = await cluster().start(notes());
    const withJob = (topic: string, job: object) =>
      JSON.stringify({ topic, state: {}, jobs: [{ name: "ring", atMs: Date.now(), ...job }] });
    const lines = [
      line("room:old", "secret"),
      line("other:old"),
      line("room:changed"),
      line("room:joined"),
      withJob("room:timer", { atMs: Date.now() + 1e9 }),
      withJob("room:given-up", { status: "given up" }),
      withJob("room:given-up-long-ago", { status: "given up", atMs: 0 }),
    ];
    await on(node, (rooms) => rooms.import(lines.join("\n")));
    await node.join("room:joined");
    await call(node, "save", "", "room:task");
    await passInLeaps(21_000);
    await call(node, "say", "", "room:changed");
    await on(node, (rooms) => rooms.import(line("room:just-imported")));

    const selected = ["room:given-up-long-ago", "room:old"];
    const before = topicsOf(await on(node, (rooms) => rooms.list()));
    expect(topicsOf(await on(node, (rooms) => rooms.list("room:*", idle)))).toEqual(selected);
    expect(topicsOf(await on(node, (rooms) => rooms.eraseIdle("room:*", idle)))).toEqual(selected);

    const after = topicsOf(await on(node, (rooms) => rooms.list()));
    expect(after).toEqual(before.filter((topic) => !selected.includes(topic)));
    expect(await contentOfStore()).not.toContain("secret");
  });

  it("get their idle end from a client that only joins", async () => {
    const quiet = channel()
      .state(() => ({}), { idleMs: 10_000 })
      .join(() => {});
    const node = await cluster().start(quiet);
    await on(node, (rooms) => rooms.import(line("room:1")));
    const ada = await node.join("room:1");

    await passInLeaps(21_000);
    expect(topicsOf(await on(node, (rooms) => rooms.list("*", idle)))).toEqual([]);

    await ada.ask("phx_leave");
    await passInLeaps(15_000);
    expect(topicsOf(await on(node, (rooms) => rooms.list()))).toEqual([]);
  });

  it("are as old as the clock of the store says", async () => {
    const store = Object.assign(await cluster().open(), { now: async () => Date.now() - 3_600_000 });
    const node = await cluster().start(notes(), { store: { name: "memory", rooms: async () => store } });
    await on(node, (rooms) => rooms.import(line("room:1")));

    expect(topicsOf(await on(node, (rooms) => rooms.list("*", idle)))).toEqual([]);
  });

  it("leave the history, and the final task of an earlier room", async () => {
    const signals: AbortSignal[] = [];
    const app = notes({ save: (_, signal) => Promise.all([signals.push(signal), forEver()]) });
    const node = await cluster().start(app);
    for (const action of ["finish", "say"]) await call(node, action, "said");
    // One more commit follows, which empties the outbox.
    await pass(2_000);
    await passInLeaps(21_000);

    expect(topicsOf(await on(node, (rooms) => rooms.eraseIdle("*", idle)))).toEqual(["room:1"]);
    expect((await on(node, (rooms) => rooms.list())).rooms).toMatchObject([{ hasEnded: true }]);
    expect(signals.map(({ aborted }) => aborted)).toEqual([false]);
    expect((await settled(node.endpoint.history("room:1"))).messages).toHaveLength(1);
  });

  it.each<[string, (node: RoomNode) => Promise<unknown>]>([
    ["an action", (node) => node.endpoint.room("room:1").call("say", { text: "" })],
    ["a member", (node) => node.join("room:1")],
  ])("stay if %s arrives right before the write that would erase them", async (_, use) => {
    const [operator, other] = [await cluster().start(notes()), await cluster().start(notes())];
    await on(operator, (rooms) => rooms.import(`${line("room:1", "kept")}\n${line("room:2")}`));
    await passInLeaps(21_000);

    const [reached, resumed] = [deferred(), deferred()];
    operator.writeFault = async ({ room }, passOn) => {
      if (room !== "room:1") return passOn();

      operator.writeFault = undefined;
      reached.resolve();
      await resumed.promise;
      return passOn();
    };
    const erasing = operator.endpoint.storedRooms.eraseIdle("*", idle);
    await settled(reached.promise);
    await settled(use(other));
    resumed.resolve();

    expect(topicsOf(await settled(erasing))).toEqual(["room:2"]);
    expect(await stateAt(other)).toMatchObject({ text: "kept" });
  });
});

describe("export and import", () => {
  async function moveToEmptyStore(old: RoomNode, options?: Options) {
    const lines = await on(old, exported);
    old.kill();
    cluster().store = memoryStore();
    return { lines, node: await cluster().start(notes(options)) };
  }

  it("move timers, running tasks, final tasks, and members with their whole waiting time", async () => {
    const old = await cluster().start(notes());
    for (const action of ["say", "finish"]) await call(old, action, "first");
    for (const action of ["say", "save", "wind"]) await call(old, action, "second");
    for (const name of ["Ada", "Bo"]) await old.join("room:1", name);

    const saved: string[] = [];
    const { lines, node } = await moveToEmptyStore(old, { save: async (text) => saved.push(text) });
    await pass(12_000);
    expect(await on(node, (rooms) => rooms.import(lines))).toMatchObject({ imported: 2, failed: 0 });

    await pass(8_000);
    const ada = await node.join("room:1", "Ada");
    expect(saved.sort()).toEqual(["first", "second"]);
    expect(ada.state).toEqual({ text: "second", events: ["Ada enters", "Bo enters"] });

    await pass(11_000);
    expect(ada.state).toMatchObject({ events: ["Ada enters", "Bo enters", "Bo leaves", "ring"] });
  });

  it("have one line for a room that the store lists on two pages", async () => {
    const store = await cluster().open();
    store.list = async ({ cursor }) =>
      cursor === undefined
        ? { names: ["room:1"], cursor: "second" }
        : { names: ["room:1", "room:2"], cursor: undefined };
    cluster().store = { name: "memory", rooms: async () => store };
    const node = await cluster().start(notes());
    for (const topic of ["room:1", "room:2"]) await call(node, "say", "hello", topic);

    const lines = await on(node, exported);

    expect(lines.map((text) => JSON.parse(text).topic)).toEqual(["room:1", "room:2"]);
  });

  it("give the rooms of an old backup their idle time anew", async () => {
    const old = await cluster().start(notes());
    await call(old, "say", "kept");
    const { lines, node } = await moveToEmptyStore(old);
    vi.setSystemTime(Date.now() + 86_400_000);
    await pass(3_000);

    await on(node, (rooms) => rooms.import(lines));
    await passInLeaps(55_000);
    expect(await stateAt(node)).toMatchObject({ text: "kept" });
    await passInLeaps(25_000);
    expect(await stateAt(node)).toBeUndefined();
  });

  it("count the idle time from the write, also if the input has stalled", async () => {
    const node = await cluster().start(notes());
    const resumed = deferred();
    async function* stalling() {
      yield `${lineWith('"idleAfterMs":10000')}\n`;
      await resumed.promise;
    }

    const importing = node.endpoint.storedRooms.import(stalling());
    await passInLeaps(20_000);
    resumed.resolve();
    await settled(importing);

    await passInLeaps(8_000);
    expect(await stateAt(node)).toEqual({});
    await passInLeaps(4_000);
    expect(await stateAt(node)).toBeUndefined();
  });

  it("continue after an interruption, and overwrite only on request", async () => {
    const node = await cluster().start(notes());
    const text = Array.from({ length: 50 }, (_, n) => line(`room:${n}`, "a")).join("\n");
    node.writeFault = (write, passOn) =>
      write.room === "room:30" ? Promise.reject(new Error("cut")) : passOn();
    await expect(on(node, (rooms) => rooms.import(text))).rejects.toThrow("cut");
    node.writeFault = undefined;
    await call(node, "say", "b");

    expect(await on(node, (rooms) => rooms.import(text))).toMatchObject({ imported: 11, skipped: 39 });
    expect(await stateAt(node)).toMatchObject({ text: "ab" });

    const replaced = await on(node, (rooms) => rooms.import(text, { pattern: "room:1", replace: true }));
    expect(replaced).toMatchObject({ imported: 1, skipped: 0 });
    expect((await call(node, "say", "c")).response).toEqual({ text: "ac" });
  });

  const saved = (end: string) =>
    ["", line("room:1", "Grüße 😀\u2028"), " ", '{"topic":"room:3","st', line("room:2")].join(end);
  const byteByByte = (bytes: Buffer) => [...bytes].map((byte) => Uint8Array.of(byte));

  it.each<[string, ImportInput]>([
    ["line feeds", saved("\n")],
    ["carriage returns", saved("\r")],
    ["a byte order mark and CRLF", byteByByte(Buffer.from(`\ufeff${saved("\r\n")}\r\n`))],
    ["UTF-16", byteByByte(Buffer.from(`\ufeff${saved("\r\n")}`, "utf16le"))],
    ["big-endian UTF-16", Buffer.from(`\ufeff${saved("\n")}`, "utf16le").swap16()],
  ])("read a file with %s, and name its cut line", async (_, input) => {
    const node = await cluster().start(notes());

    const result = await on(node, (rooms) => rooms.import(input));
    expect(result).toMatchObject({
      imported: 2,
      failures: [{ line: 4, reason: expect.stringContaining("cut off") }],
    });
    expect(await stateAt(node)).toMatchObject({ text: "Grüße 😀\u2028" });
  });

  it.each([
    ["not saved as UTF-8", Buffer.from(line("room:1", "Grüße"), "latin1")],
    ["a line must be an object", "[]"],
    ["state is missing", '{"topic":"room:1"}'],
    ["atMs must be a whole number", '{"topic":"room:1","state":{},"jobs":[{"name":"ring"}]}'],
    ["assigns must be an object", '{"topic":"room:1","state":{},"members":[{"id":"a"}]}'],
    ["belongs to the nodes", line("phx_format")],
    ['"timers" is none of', '{"topic":"room:1","state":{},"timers":[]}'],
    ["upgrade Simurgh", '{"format":2,"later":1}'],
    ['in a job, the field "Key" is none of', lineWith('"jobs":[{"name":"ring","Key":"a","atMs":1}]')],
    [
      'in a member, the field "name" is none of',
      lineWith('"members":[{"id":"a","name":"Ada","assigns":{},"leavesAtMs":null}]'),
    ],
    ['the field "jobs" appears twice', lineWith('"jobs":[{"name":"ring","atMs":1}], "j\\u006fbs" :[]')],
    [
      'two jobs have the name "ring" and the key ""',
      lineWith('"jobs":[{"name":"ring","atMs":1},{"name":"ring","atMs":2}]'),
    ],
    ["1234567890123456789 would become 1234567890123456800", lineOfState('{"id":1234567890123456789}')],
    ["-9007199254740993 would become -9007199254740992", lineOfState('["\\\\",-9007199254740993]')],
    ["9223372036854775808 would become 9223372036854776000", lineOfState("9223372036854775808")],
    ["0.12345678901234567890 would become 0.12345678901234568", lineOfState("0.12345678901234567890")],
    ["1E-400 would become 0", lineOfState("1E-400")],
    [
      "1e400 would become Infinity",
      lineWith('"members":[{"id":"a","assigns":{"n":1e400},"leavesAtMs":null}]'),
    ],
    ["cut off (Unexpected token 'N'): each", lineOfState('["secret",NaN]')],
  ])("write nothing of a damaged line: %s", async (reason, input) => {
    const node = await cluster().start(notes());

    const { failures } = await on(node, (rooms) => rooms.import(input));
    expect(failures).toEqual([{ line: 1, reason: expect.stringContaining(reason) }]);
    expect((await on(node, (rooms) => rooms.list())).rooms).toEqual([]);
  });

  it.each([...Object.entries(blankInputs), ["no pieces", []]])(
    "refuse an input of %s",
    async (_name, input) => {
      const node = await cluster().start(notes());

      await expect(on(node, (rooms) => rooms.import(input))).rejects.toMatchObject({
        code: "room_input_invalid",
        message: expect.stringContaining("the input is empty"),
      });
    },
  );

  it("write a line for no rooms only if they have no other, and import it", async () => {
    const node = await cluster().start(notes());

    const lines = await on(node, exported);
    expect(lines).toEqual(['{"format":2,"rooms":0}\n']);
    expect(await on(node, (rooms) => rooms.import(lines))).toMatchObject({ imported: 0, failed: 0 });

    // The last page is empty.
    const rooms = Array.from({ length: 100 }, (_, index) => line(`room:${index}`));
    await on(node, (stored) => stored.import([...rooms, line("room:erased")].join("\n")));
    await on(node, (stored) => stored.erase("room:erased"));
    expect(await on(node, exported)).toEqual(rooms.map(() => expect.stringContaining('"topic"')));
  });

  it("take other spellings of a number, and any text in a string", async () => {
    const node = await cluster().start(notes());
    const state = String.raw`[1.50, 1E3, -0.0, 0e9, 0.10000000000000001, "\"1e400\":", {"a":{"a":1},"b":{"a":2}}]`;

    expect(await on(node, (rooms) => rooms.import(lineOfState(state)))).toMatchObject({ imported: 1 });
    expect(JSON.stringify((await on(node, (rooms) => rooms.show("room:1")))?.state)).toBe(
      JSON.stringify(JSON.parse(state)),
    );
  });

  slowTest("take any state that an export can have", () => {
    const states = fc.oneof(fc.jsonValue({ stringUnit: "binary" }), fc.array(fc.double()));
    fc.assert(fc.property(states, (state) => void parseLine(lineOfState(JSON.stringify(state)), 0)));
  });
});

describe("a list of rooms", () => {
  async function startWithList(list: NonNullable<RoomStore["list"]>) {
    const rooms = Object.assign(await cluster().open(), { list });
    return cluster().start(notes(), { store: { name: "memory", rooms: async () => rooms } });
  }

  it("reports a room once if the store does not know its name", async () => {
    const node = await startWithList(async () => ({ names: [], unnamed: 1, cursor: undefined }));

    expect((await on(node, (rooms) => rooms.list("room:*"))).unreadable).toHaveLength(1);
  });

  it("says so if the store refuses the cursor", async () => {
    const node = await startWithList(() => Promise.reject(new RangeError("unknown")));

    await expect(on(node, (rooms) => rooms.list("room:*", { cursor: "0.YQ" }))).rejects.toThrow(
      "the cursor is not from a list of this store",
    );
  });
});

describe("an admin request that a command posts for the nodes", () => {
  it("belongs to the node that took it for 15 s, and then passes to another", async () => {
    const first = await cluster().start(notes());
    const store = await cluster().open();
    const request = await postAdminRequest(
      { store, ids: new Ids(systemRandom) },
      "eraseHistory",
      "room:1",
      Date.now(),
    );

    const taken = deferred();
    first.writeFault = (write, passOn) =>
      passOn().finally(() => {
        if (write.room !== request) return;
        first.kill();
        taken.resolve();
      });
    await settled(taken.promise);
    const takenAtMs = Date.now();

    await cluster().start(notes());
    await pass(takenAtMs + 14_900 - Date.now());
    expect((await store.read(request)).record).toBeDefined();

    await pass(5_000);
    expect((await store.read(request)).record).toBeUndefined();
  });
});
