import { once } from "node:events";
import { describe, expect, test } from "vitest";
import { freePort } from "../../support/http.js";
import { descendants, fixture, isRunning, main, startProgram } from "../../support/program.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const app = fixture("slow-handler-app.mjs");
const haproxy = requireServer("haproxy");

interface Case {
  readonly name: string;
  readonly args: readonly string[];
  /** Begins the line that says that the program is ready. */
  readonly ready: string;
  readonly signal: NodeJS.Signals;
  readonly env?: NodeJS.ProcessEnv;
  readonly isSkipped?: boolean;
}

const cases: readonly Case[] = [
  { name: "a program that calls listen", args: [app], ready: "application listens", signal: "SIGINT" },
  {
    name: "simurgh up with HAProxy",
    args: [main, "up", app, "--nodes", "1", "--balancer", "haproxy"],
    ready: "ready ",
    signal: "SIGTERM",
    isSkipped: haproxy.missing,
  },
  {
    name: "simurgh up, with a handlersMs above its own limits",
    args: [main, "up", app, "--nodes", "1", "--balancer", "embedded"],
    ready: "ready ",
    signal: "SIGTERM",
    env: { TEST_HANDLER_MS: "13000" },
  },
];

describe.concurrent("after a signal to every process, a running handler finishes and its client gets 1012", () => {
  for (const { name, args, ready, signal, env, isSkipped } of cases) {
    test.skipIf(isSkipped)(`${name}, ${signal}`, async ({ onTestFinished }) => {
      const port = await freePort();
      const program = startProgram(process.execPath, args, { PORT: String(port), ...env });
      onTestFinished(() => void program.child.kill("SIGKILL"));
      await program.line(ready);

      const client = await joinRoom(port);
      const closed = once(client.socket, "close");
      client.shout("");
      await until(() => program.stdout.includes("handler began"), "the handler runs");

      // The children get the signal before the main process, and again while they stop.
      const children = descendants(program.pid);
      const signalChildren = () => {
        for (const pid of children.filter(isRunning)) process.kill(pid, signal);
      };
      signalChildren();
      program.child.kill(signal);
      const [code] = await closed;
      signalChildren();

      expect(code).toBe(1012);
      expect(await program.ended).toEqual({ code: 0, signal: null });
      expect(program.stdout).toContain("handler finished");
    });
  }
});
