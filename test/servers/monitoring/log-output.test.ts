import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { afterEach, describe, expect, test } from "vitest";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, main, simurgh } from "../../support/program.js";
import { until } from "../../support/wait.js";

const started: ChildProcess[] = [];
afterEach(() => {
  for (const child of started.splice(0)) child.kill("SIGKILL");
});

/** Starts `logging-server.mjs` with the given outputs, and waits until it answers. */
async function start(command: readonly string[], stdio: StdioOptions) {
  const port = await freePort();
  const [program = "", ...args] = command;
  const child = spawn(program, args, { stdio, env: { ...process.env, PORT: `${port}` } });
  started.push(child);
  await until(async () => (await ask(port, "/ready")).status === 200, "the server is ready");
  return { port, child };
}

const server = [process.execPath, fixture("logging-server.mjs")];

/** Makes the server log lines, and expects an answer after each. */
async function expectAnswers(port: number, lines: number, characters: number): Promise<void> {
  const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
  await sendJson(wire, ["1", "1", "room:1", "phx_join", {}]);
  await nextJson(wire);
  for (let ref = 1; ref <= lines; ref++) {
    await sendJson(wire, ["1", `${ref}`, "room:1", "log", { characters }]);
    expect(await nextJson(wire), `after ${ref} lines`).toMatchObject([
      "1",
      `${ref}`,
      "room:1",
      "phx_reply",
      {},
    ]);
  }
  wire.close();
}

describe("a server that logs", () => {
  test("continues when the reader has closed the pipe", async () => {
    const { port, child } = await start(server, ["ignore", "ignore", "pipe"]);
    child.stderr?.destroy();
    await expectAnswers(port, 20, 100);
  });

  test("continues when the disk is full", async () => {
    const { port } = await start(server, ["ignore", "ignore", openSync("/dev/full", "w")]);
    await expectAnswers(port, 20, 100);
  });

  test("does not wait for a slow reader, and logs how many lines it dropped", async () => {
    const { port, child } = await start(server, ["ignore", "ignore", "pipe"]);
    await expectAnswers(port, 30, 100_000);
    let text = "";
    child.stderr?.setEncoding("utf8").on("data", (data) => {
      text += data;
    });
    await until(() => /^\(\d+ lines dropped: .*\n/m.test(text), "the number of dropped lines");
    const dropped = Number(/^\((\d+) lines/m.exec(text)?.[1]);
    expect(text.split("\n").filter((line) => line.includes(" INFO  x")).length).toBe(30 - dropped);
  });

  test("does not wait for a terminal that was stopped with Ctrl-S", async () => {
    // `script` runs a command in a new terminal and types its own input there. The shell reports the first typed line.
    const command = `${server.join(" ")} & read line; echo typed >&3; wait`;
    const { port, child } = await start(
      ["script", "--quiet", "--return", "--command", command, "/dev/null"],
      ["pipe", "pipe", "ignore", "pipe"],
    );
    let typed = false;
    child.stdio[3]?.once("data", () => {
      typed = true;
    });
    let text = "";
    child.stdout?.setEncoding("utf8").on("data", (data) => {
      text += data;
    });
    await expectAnswers(port, 1, 1);
    await until(() => text.includes(" INFO  x"), "the first log line");
    child.stdin?.write("\x13\n");
    await until(() => typed, "the terminal has read Ctrl-S");
    await expectAnswers(port, 20, 1_000);
    const before = text.length;
    child.stdin?.write("\x11");
    await until(() => text.length > before + 20_000, "the remaining lines after Ctrl-Q");
  });
});

const schema = ["schema", fixture("many-channels-app.mjs")];

test("a command exits after a slow reader has received its output", async () => {
  const program = simurgh(schema);
  program.child.stdout?.pause();
  await until(() => program.child.stdout?.readableLength !== 0, "the first part of the output");
  program.child.stdout?.resume();
  expect(await program.ended).toEqual({ code: 0, signal: null });
  expect(Object.keys(JSON.parse(program.stdout).channels)).toHaveLength(2_000);
});

test("a command whose output cannot be written fails", async () => {
  const args = [main, ...schema];
  const child = spawn(process.execPath, args, { stdio: ["ignore", openSync("/dev/full", "w"), "ignore"] });
  started.push(child);
  expect(await once(child, "exit")).toEqual([1, null]);
});
