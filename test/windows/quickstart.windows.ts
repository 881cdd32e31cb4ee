/** Follows the quickstart and the tutorial in PowerShell. Each test goes on where the one before has ended. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { freePort } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { followStep, textOfStep } from "../support/manual/tutorial.js";
import { startPostgres } from "../support/postgres/postgres.js";
import { requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";
import { joinAt } from "./clients.js";
import { installDemo } from "./clone.js";
import { useMachine } from "./wine.js";

const machine = useMachine();
const project = join(machine.projects, "lunch");
const postgres = requireServer("pg_ctlcluster");
let port = 0;

const run = (command: string) => machine.run("PowerShell", project, command);
const serve = (command: string, sign: RegExp) => machine.serve("PowerShell", project, command, sign);
const read = (name: string) => readFileSync(join(project, name), "utf8");

async function runDev() {
  const dev = await serve("npm run dev", /localhost:(\d+)\//);
  return { ...dev, port: Number(dev.found[1]) };
}

async function listNodes(): Promise<{ pid: number; connections: number }[]> {
  await run("npx simurgh nodes --json > nodes.json");
  return JSON.parse(read("nodes.json"));
}

async function joinBoard(atPort: number) {
  const session = () => fetch(`http://localhost:${atPort}/session?name=Ada`);
  const token = await (await until(session, "the server answers", 60_000)).text();
  return (await joinAt(atPort, "board", token)).room;
}

beforeAll(async () => {
  await installDemo(machine);
  port = await freePort();
  machine.env.PORT = String(port);
});

test("the project is created, and passes its test", async () => {
  await machine.run("PowerShell", machine.clone, "npm run create ../lunch");
  await run("npm install");

  expect(await run("npm test")).toContain("1 passed");
});

test("npm run dev serves the poll", async () => {
  const dev = await runDev();
  const { room } = await joinAt(dev.port, "poll:lunch");

  await room.push("vote", { choice: "pizza" });

  expect(await (await fetch(`http://localhost:${dev.port}`)).text()).toContain("<title>");
  await dev.pressCtrlC();
});

test("three nodes keep the votes through a kill and a deploy", async () => {
  await run("npm run build");
  const up = await serve("npx simurgh up dist/server.js --nodes 3", /ready http:\/\/localhost/);
  const { room } = await joinAt(port, "poll:lunch");
  let sushi = 0;

  async function voteDuring(command: string): Promise<void> {
    let isRunning = true;
    const done = run(command).finally(() => {
      isRunning = false;
    });

    for (; isRunning; sushi++) await Promise.all([room.push("vote", { choice: "sushi" }), lasting(100)]);
    await done;
  }

  const withClient = (await listNodes()).find(({ connections }) => connections > 0);
  await voteDuring(`taskkill /f /pid ${withClient?.pid}`);
  await up.shows(/died.*ready at/s);

  const before = await listNodes();
  await voteDuring("npx simurgh deploy");
  const after = await listNodes();

  expect(after.filter(({ pid }) => before.every((old) => old.pid !== pid))).toHaveLength(3);
  await until(() => Object(room.state).sushi >= sushi, "the client has all votes");
  expect(room.state).toEqual({ pizza: 1, sushi, tacos: 0 });
  await up.pressCtrlC();
});

test("simurgh rooms keeps text that isn't ASCII through a pipeline", async () => {
  const state = { text: "Grüße, 世界 🍕" };
  writeFileSync(join(project, "in.jsonl"), JSON.stringify({ topic: "note:é", state }));

  await run("npx simurgh rooms import in.jsonl --store files");
  await run("npx simurgh rooms export --store files | Set-Content out.jsonl");

  const rooms = read("out.jsonl")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(rooms.map(({ topic }) => topic).sort()).toEqual(["note:é", "poll:lunch"]);
  expect(rooms.find(({ topic }) => topic === "note:é").state).toEqual(state);
});

test("simurgh dev with tsx restarts for a source file, and for nothing else", async () => {
  await run("npm install tsx");
  const data = join(project, "src", "data");
  mkdirSync(data);
  const dev = await serve("npx simurgh dev src/server.ts", /listening/);
  const { room } = await joinAt(port, "poll:lunch");

  writeFileSync(join(project, "src", "web", "notes.txt"), "no source");
  writeFileSync(join(project, "src", "poll.ts"), read("src/poll.ts").replace("+= 1", "+= 10"));
  await dev.shows(/restarting.*listening/s);
  await room.push("vote", { choice: "tacos" });

  await until(() => Object(room.state).tacos === 10, "the new code has run");
  expect(dev.screen().match(/restarting: \S+/g)).toEqual(["restarting: src\\poll.ts"]);

  rmSync(data, { recursive: true });
  await room.push("vote", { choice: "tacos" });
  await dev.pressCtrlC();
});

test("the tutorial's board keeps a note through a restart", async () => {
  for (const step of [1, 2, 3, 4, 5]) followStep(project, step);

  const first = await runDev();
  await (await joinBoard(first.port)).push("add", { text: "Hello", x: 1, y: 2 });
  await first.pressCtrlC();

  const second = await runDev();
  const board = await joinBoard(second.port);
  expect(Object.values(Object(board.state).notes)).toEqual([{ text: "Hello", x: 1, y: 2, author: "Ada" }]);
  await second.pressCtrlC();
});

test.skipIf(postgres.missing)("the tutorial's last step runs two nodes on PostgreSQL", async () => {
  const [databasePort, one, other] = [await freePort(), await freePort(), await freePort()];
  const durable = ["fsync=on", "synchronous_commit=on"];
  const server = await startPostgres(["listen_addresses=127.0.0.1", `port=${databasePort}`, ...durable]);
  onTestFinished(() => server.end());

  const block = codeBlocks("docs/tutorial.md", textOfStep(6)).find(
    ({ language }) => language === "powershell",
  );
  const script = (block?.text ?? "")
    .replace(/postgresql:[^"]+/, `postgresql://postgres@127.0.0.1:${databasePort}/postgres`)
    .replace("4001", String(one))
    .replace("4002", String(other));
  writeFileSync(join(project, "deploy.ps1"), script);

  const nodes = await serve("./deploy.ps1", /listening.*listening/s);
  const [ada, bob] = [await joinBoard(one), await joinBoard(other)];
  await ada.push("add", { text: "We are live!", x: 1, y: 2 });

  await until(() => JSON.stringify(bob.state).includes("We are live!"), "the other node has the note");
  await nodes.pressCtrlC();
});
