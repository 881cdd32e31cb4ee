import {
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "simurgh/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../../src/system/logger.js";
import { psql } from "../../support/postgres/postgres.js";
import { runSimurgh } from "../../support/program.js";
import { lastRelease, loadRelease, type Release, readStored } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { releaseTest } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

async function startStore({ name, variable, start, open }: LastingStore) {
  const server = await start();
  onTestFinished(() => server.end());
  const mail = { isDown: true, sent: [] as string[] };

  async function startNode(release: Release = thisRelease) {
    if (name === "postgres") await psql(server.address, release.installSql());

    const notes = release
      .channel<{ said: { text: string } }>()
      .state(() => ({ text: "", count: 0 }))
      .history("said")
      .join(() => {})
      .action("count", (room) => void room.state.count++)
      .action("read", (room) => ({ beginning: room.state.text.slice(0, 50) }))
      .action("mail", (room) => room.start("mail"))
      .action("say", (room, payload) => {
        room.state.text += Object(payload).text;
        room.broadcast("said", Object(payload));
      });
    const send = async ({ topic }: { topic: string }) => {
      if (mail.isDown) throw new Error("no \u001b[2Jmail");
      mail.sent.push(topic);
    };
    const withTask = notes.task("mail", { retryMs: 1 }, send);

    const endpoint = release.createEndpoint({
      sockets: { "/socket": release.socket({}).channel("notes:*", withTask) },
      store: open(release, server.address),
      // The servers of the tests do not write to the disk.
      rooms: { acceptDataLoss: true },
      logger: silentLogger,
    });
    await endpoint.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => endpoint.stop());
    return endpoint;
  }

  const tryRun = (words: string, input?: string) =>
    runSimurgh(["rooms", ...words.split(" "), "--store", name], { [variable]: server.address }, input);

  async function run(words: string, input?: string): Promise<string> {
    const { code, stdout, stderr } = await tryRun(words, input);
    expect(code, stderr).toBe(0);
    return stdout;
  }

  /** With the bytes that the dump has encoded. No node may run, because a dump is no snapshot. */
  const content = async () =>
    (await server.dump())
      .replace(/"base64": "(.*)"/g, (_, bytes) => Buffer.from(bytes, "base64").toString())
      .replace(/\\x([0-9a-f]+)/g, (_, bytes) => Buffer.from(bytes, "hex").toString());

  return { startNode, tryRun, run, content, mail, address: server.address, restore: server.restore };
}

const available = lastingStores.filter(({ program }) => !program || !requireServer(program).missing);

describe.each(available)("simurgh rooms on $name", (kind) => {
  it("sets the state of a busy room, and erases all of it, while a node runs", async () => {
    const { startNode, run, content } = await startStore(kind);
    const endpoint = await startNode();
    const room = endpoint.room("notes:1");
    const client = (await connect(endpoint)).channel("notes:1");
    await client.join();

    /** The node commits without a pause until the command has changed the room. */
    async function whileBusy(command: Promise<unknown>) {
      const read = async () => JSON.stringify((await room.call("read")).response);
      const before = await read();
      let isBusy = true;

      const readers = Array.from({ length: 5 }, async () => {
        while (isBusy) {
          const response = await read();
          expect(response).toContain("beginning");
          if (response !== before) return;
        }
      });

      await command.finally(() => {
        isBusy = false;
      });
      await Promise.all(readers);
    }

    await whileBusy(run("set notes:1 -", '\ufeff{\r\n"text": "mended", "count": 0\r\n}'));
    await until(async () => (await client.state()).text === "mended", "the client has the new state");

    for (const text of ["confidential ".repeat(2_000), "confidential"]) await room.call("say", { text });
    await endpoint.room("notes:2").call("say", { text: "of another room" });

    await whileBusy(run("erase notes:1"));
    await until(async () => (await client.received("phx_close")).length > 0, "the room of the client ends");
    await until(
      async () => (await endpoint.history("notes:1")).messages.length === 0,
      "the history is empty",
    );
    await endpoint.stop();
    expect(/.{0,200}confidential/.exec(await content())?.[0]).toBeUndefined();
    expect(await content()).toContain("of another room");
  });

  it("says how to erase a history if no node has kept rooms", async () => {
    const { tryRun, address } = await startStore(kind);
    // A node that keeps history has these tables.
    if (kind.name === "postgres") await psql(address, thisRelease.installSql());

    expect(await tryRun("erase chat:1")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("POST /api/rooms/erase/TOPIC"),
    });
  });

  // `roomStoreCases` checks the pages of each store, and `stored-games.test.ts` imports into each.
  const onPostgres = kind.name === "postgres" ? it : releaseTest;

  onPostgres("erases the idle rooms of a pattern, over several pages", async () => {
    const { run } = await startStore(kind);
    const topics = Array.from({ length: 130 }, (_, n) => `notes:${n}`).sort();
    const rooms = [
      ...[...topics, "other:1"].map((topic) => ({ topic, state: {} })),
      { topic: "notes:timer", state: {}, jobs: [{ name: "ring", atMs: 1 }] },
    ];
    await run("import -", rooms.map((room) => JSON.stringify(room)).join("\n"));
    expect(await run("erase notes:* --idle-for 1h --yes")).toBe("erased: 0\n");

    const dryRun = async () => JSON.parse(await run("erase notes:* --idle-for 1s --dry-run --json")).topics;
    await until(async () => (await dryRun()).length === topics.length, "the rooms are idle");
    expect(JSON.parse(await run("list notes:* --idle-for 1s --limit 200 --json")).rooms).toHaveLength(130);

    const printed = (await run("erase notes:* --idle-for 1s --yes")).trim().split("\n");
    expect(printed.sort()).toEqual(["erased: 130", ...topics]);
    expect((await run("list")).match(/^\w+:\w+/gm)?.sort()).toEqual(["notes:timer", "other:1"]);
  });

  onPostgres("exports the rooms of 0.3.0, and imports them into a new store", async () => {
    const [source, target] = [await startStore(kind), await startStore(kind)];
    expect(await target.tryRun("export")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("store_unusable"),
    });

    await source.restore(readStored("0.3.0", `rooms/${kind.file}`));
    expect((await source.run("export notes:*")).trim().split("\n")).toHaveLength(2);

    // More rooms than one page has.
    const added = Array.from({ length: 120 }, (_, n) => `notes:${n}`);
    const topics = ["notes:a.b %_*", "notes:чат", ...added];
    await source.run("import -", added.map((topic) => JSON.stringify({ topic, state: {} })).join("\n"));
    expect(await source.content()).not.toContain("roomFormat");
    const lines = await source.run("export notes:*");

    const cut = await target.tryRun("import -", lines.slice(0, -10));
    expect(cut).toMatchObject({ code: 1, stderr: expect.stringContaining("line 122: the line is damaged") });
    expect(await target.run("import -", lines)).toBe("imported: 1, skipped: 121, failed: 0\n");
    expect(await target.content()).toContain("roomFormat");

    const first = JSON.parse(await target.run("list notes:* --json"));
    const second = JSON.parse(await target.run(`list notes:* --json --cursor ${first.cursor}`));
    expect([...first.rooms, ...second.rooms].map(({ topic }) => topic).sort()).toEqual(topics.sort());
    expect(await (await target.startNode()).room("notes:чат").state()).toEqual({ text: "", count: 1 });
  });
});

it("keeps a given-up task through a rollback to the last release, whose node runs the retry", async () => {
  const { startNode, run, mail } = await startStore(available[0] ?? expect.fail("no store"));
  const young = await startNode();
  await young.room("notes:1").call("mail");
  await young.room("notes:2").call("count");
  await until(() => young.stats().rooms?.given_up_total === 1, "the task is given up");
  await young.stop();

  const old = await startNode(await loadRelease(lastRelease));
  await old.room("notes:1").call("count");
  expect(await run("list --given-up")).toMatch(/^TOPIC.*\nnotes:1 .* 1\n$/);
  expect(await run("show notes:1")).toMatch(/mail +- +given up .* 2 +Error: no \\u001b\[2Jmail/);

  mail.isDown = false;
  expect(await run("retry notes:1")).toContain("started again: 1");
  await until(() => mail.sent.length === 1, "the task runs");

  await run("erase notes:1");
  expect(await old.room("notes:1").state()).toBeUndefined();
});

it("fails to import an empty file, but imports an export of no rooms", async () => {
  const { startNode, run, tryRun } = await startStore(available[0] ?? expect.fail("no store"));
  await startNode();
  const folder = mkdtempSync(join(tmpdir(), "simurgh-import-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "rooms.jsonl");
  writeFileSync(file, "");

  for (const failed of [await tryRun(`import ${file}`), await tryRun("import -", "\ufeff\r\n")])
    expect(failed).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining("the input is empty"),
    });

  for (const command of ["export", "export notes:*"]) {
    const { stdout, stderr } = await tryRun(command);
    expect(stderr).toBe("exported: 0\n");
    expect(await run("import -", stdout)).toBe("imported: 0, skipped: 0, failed: 0\n");
  }
});

it.each([0, 30])("exports the other rooms, and fails, if a file is cut to %i bytes", async (bytes) => {
  const { run, tryRun, address } = await startStore(available[0] ?? expect.fail("no store"));
  await run("import -", '{"topic":"notes:cut","state":{}}\n{"topic":"notes:whole","state":{}}');

  for (const entry of readdirSync(join(address, "rooms"), { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && readFileSync(path, "utf8").includes("notes:cut")) truncateSync(path, bytes);
  }

  expect(await tryRun("export")).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("notes:whole"),
    stderr: expect.stringContaining("the export lacks 1 of the rooms"),
  });
});

it.runIf(process.geteuid?.() === 0)(
  "refuses to leave files of root in the store of another user",
  async () => {
    const { run, tryRun, address } = await startStore(available[0] ?? expect.fail("no store"));
    await run("import -", '{"topic":"notes:1","state":{}}');
    chownSync(join(address, "store"), 1_000, 1_000);

    expect(await tryRun("set notes:1 -", "{}")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("as that user"),
    });
  },
);

it("prints control characters as escapes, in JSON with the same values", async () => {
  const { run, tryRun } = await startStore(available[0] ?? expect.fail("no store"));
  const text = "\u009b2J\u001b[2J\u007f\r\u2028\u202e";
  const topic = `notes:${text}`;
  const room = {
    topic,
    state: { [text]: `\\${text}` },
    members: [{ id: text, user: text, assigns: { text }, leavesAtMs: null }],
    jobs: [{ name: text, key: text, atMs: 1, lastError: text }],
  };
  const line = JSON.stringify(room);
  await run("import -", line);

  const commands: [words: string, input?: string][] = [
    ["import -", `${line}\n${JSON.stringify({ [text]: 1 })}`],
    ["import - --json", line],
    ["list"],
    [`show ${topic}`],
    [`show ${topic}?`],
    [`set ${topic} -`, text],
    [`set ${topic} -`, JSON.stringify(room.state)],
    [`list --limit ${text}`],
  ];
  for (const [words, input] of commands) {
    const { stdout, stderr } = await tryRun(words, input);
    expect(stdout + stderr, words).toContain("\\u009b");
    expect((stdout + stderr).replaceAll("\n", ""), words).not.toMatch(/[\p{Cc}\u2028\u202e]/u);
  }

  for (const [words, value] of [
    ["export", room],
    ["list --json", { rooms: [{ topic }] }],
    [`show ${topic} --json`, room],
    [`show ${topic} --state`, room.state],
  ] as const) {
    const output = await run(words);
    expect(output.replaceAll("\n", ""), words).not.toMatch(/[\p{Cc}\u2028\u202e]/u);
    expect(JSON.parse(output)).toMatchObject(value);
  }
});

it("names the line of a number that set would round, and keeps the state", async () => {
  const { run, tryRun } = await startStore(available[0] ?? expect.fail("no store"));
  await run("import -", '{"topic":"notes:1","state":{}}');

  expect(await tryRun("set notes:1 -", '{\r\n  "id": 1234567890123456789\r\n}')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("line 2: the number 1234567890123456789 would become"),
  });
  expect(await run("show notes:1 --state")).toBe("{}\n");
});

it("erases several rooms only with an age that has a clear unit, and with --yes", async () => {
  const { run, tryRun } = await startStore(available[0] ?? expect.fail("no store"));
  await run("import -", '{"topic":"notes:*","state":{}}\n{"topic":"notes:1","state":{}}');

  const unclear = ["30", "30000", "6m", "1mo", "3Od", "0s", "-1d", ""];
  const refusals = [
    ["--idle-for 1s", "add --dry-run"],
    ["--idle-for 1s --dry-run --yes", "cannot be used with"],
    ["--dry-run", "need --idle-for"],
    ["--yes", "need --idle-for"],
    ...unclear.map((age) => [`--yes --idle-for=${age}`, "such as 30d"]),
  ];
  for (const [flags, reason = ""] of refusals) {
    const refusal = { code: 2, stderr: expect.stringContaining(reason) };
    expect(await tryRun(`erase notes:* ${flags}`), flags).toMatchObject(refusal);
  }

  expect(await run("erase notes:*")).toBe("notes:* is erased\n");
  expect(await run("list")).toMatch(/^TOPIC.*\nnotes:1 .*\n$/);
});
