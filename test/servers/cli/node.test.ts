import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { variables } from "../../../src/cli/fleet/messages.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, main, type Program, simurgh } from "../../support/program.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { until } from "../../support/wait.js";

const secret = randomBytes(32).toString("base64");

describe("simurgh node", () => {
  const programs: Program[] = [];
  afterEach(async () => {
    for (const program of programs.splice(0)) {
      program.child.kill("SIGKILL");
      await program.ended;
    }
  });
  const start = (args: readonly string[], env: NodeJS.ProcessEnv = {}, app = "room-app.mjs") => {
    const program = simurgh(["node", fixture(app), ...args], env);
    programs.push(program);
    return program;
  };
  const ended = (program: Program, signal: NodeJS.Signals = "SIGTERM") => {
    program.child.kill(signal);
    return program.ended;
  };

  test("prints its URL, and uses the port in PORT", async () => {
    const port = await freePort();
    const node = start([], { PORT: String(port) });
    expect(await node.line("n1@")).toBe(`n1@127.0.0.1 listens at http://127.0.0.1:${port}`);
    const health = await ask(port, "/health");
    expect(health).toMatchObject({ status: 200, headers: { "x-simurgh-node": "n1@127.0.0.1" } });
    expect(JSON.parse(health.body)).toMatchObject({ node: "n1@127.0.0.1", connections: 0, ready: true });
    expect(await ended(node)).toEqual({ code: 0, signal: null });
  });

  test("uses the ports and keys that the application passes to `listen`, unless --port is given", async () => {
    const [port, healthPort, given] = [await freePort(), await freePort(), await freePort()];
    const key = "a-key-for-the-tests-of-the-node";
    const env = { TEST_LISTEN: JSON.stringify({ port, healthPort, apiKeys: [key] }) };
    const authorization = `Bearer ${key}`;
    const node = start([], env, "listen-app.mjs");
    expect(await node.line("n1@")).toBe(`n1@127.0.0.1 listens at http://127.0.0.1:${port}`);
    expect((await ask(healthPort, "/api/nodes", { headers: { authorization } })).status).toBe(200);
    expect(await ended(node)).toEqual({ code: 0, signal: null });
    const other = start(["--port", `${given}`], env, "listen-app.mjs");
    expect(await other.line("n1@")).toBe(`n1@127.0.0.1 listens at http://127.0.0.1:${given}`);
  });

  test("is not ready if another node has the same name", async () => {
    const meshPort = `${await freePort()}`;
    const ports = [await freePort(), await freePort()];
    const env = { SIMURGH_SECRET: secret };
    const first = start(["--mesh-port", meshPort, "--port", `${ports[0]}`], env);
    await first.line("n1@");
    const second = start(["--peers", `127.0.0.1:${meshPort}`, "--port", `${ports[1]}`], env);
    await second.line("n1@");
    const ready = () => Promise.all(ports.map(async (port) => (await ask(port, "/ready")).status));
    await until(async () => (await ready()).join() === "200,503", "only the first one is ready");
  });

  test("connects to peers with the same secret", async () => {
    const [meshPort, firstPort, secondPort] = [await freePort(), await freePort(), await freePort()];
    const first = start(["--mesh-port", `${meshPort}`, "--port", `${firstPort}`], { SIMURGH_SECRET: secret });
    await first.line("n1@");
    const peers = ["--peers", `n1@127.0.0.1:${meshPort}`];
    const second = start(["--name", "n2@127.0.0.1", "--port", `${secondPort}`, ...peers], {
      SIMURGH_SECRET: secret,
    });
    await second.line("n2@");
    const one = await joinRoom(firstPort);
    const two = await joinRoom(secondPort);
    expect([one.node, two.node]).toEqual(["n1@127.0.0.1", "n2@127.0.0.1"]);
    await until(() => {
      one.shout("across");
      return two.received.includes("across");
    }, "the second node receives a message of the first one");
  });

  test.each(["SIGTERM", "SIGINT"] as const)(
    "closes its clients on %s and exits with code 0",
    async (signal) => {
      const port = await freePort();
      const node = start(["--port", `${port}`]);
      await node.line("n1@");
      const client = await joinRoom(port);
      const closed = once(client.socket, "close");
      expect(await ended(node, signal)).toEqual({ code: 0, signal: null });
      expect((await closed)[0]).toBe(1012);
    },
  );

  test("stops after --drain-timeout if the drain does not end", async () => {
    const node = start(["--port", "0", "--drain-timeout", "1"], {}, "stubborn-app.mjs");
    await node.line("n1@");
    expect(await ended(node)).toEqual({ code: 0, signal: null });
    expect(node.stderr).toContain("drain not complete");
  });

  test("stops at once after a second signal", async () => {
    const node = start(["--port", "0"], {}, "stubborn-app.mjs");
    await node.line("n1@");
    node.child.kill("SIGTERM");
    await node.line("cannot be drained");
    // Signals within 300 ms count as one.
    const again = setInterval(() => node.child.kill("SIGTERM"), 100);
    expect(await node.ended).toEqual({ code: 0, signal: null });
    clearInterval(again);
    expect(node.stderr).toContain("stopping without a drain");
  });

  test("exits with code 1 if its port is taken", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    await once(other, "listening");
    const address = other.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const node = start(["--port", String(port)]);
    expect(await node.ended).toMatchObject({ code: 1 });
    expect(node.stderr).toContain("simurgh: endpoint_bind_failed:");
    other.close();
  });

  test("logs only lines of at least --log-level", async () => {
    const node = start(["--port", "0", "--log-level", "warn"]);
    await node.line("n1@");
    await ended(node);
    expect(node.stderr).toBe("");
  });

  test("stops if simurgh up has exited before the node has loaded its modules", async () => {
    const args = [main, "node", fixture("room-app.mjs"), "--port", String(await freePort())];
    const env = { ...process.env, [variables.supervised]: "1" };
    const child = spawn(process.execPath, args, { env, stdio: ["ignore", "ignore", "ignore", "ipc"] });
    const exited = once(child, "exit");
    try {
      child.disconnect();
      expect(await exited).toEqual([1, null]);
    } finally {
      child.kill("SIGKILL");
    }
  });
});
