/** A node whose event loop has no time to spare. The tests count its turns, so they do not depend on the speed of the machine. */

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { setPriority } from "node:os";
import { describe, expect, it, onTestFinished } from "vitest";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort, nextMessage } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { sampleOf } from "../../support/monitoring/metrics.js";
import { descendants, fixture, isRunning, simurgh, startProgram } from "../../support/program.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const CLIENTS = 400;

const HANDSHAKE = `GET /socket/websocket?vsn=2.0.0 HTTP/1.1\r
Host: localhost\r
Upgrade: websocket\r
Connection: Upgrade\r
Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
Sec-WebSocket-Version: 13\r
\r
`;

async function start(balancer: string) {
  const [port, healthPort] = [await freePort(), await freePort()];
  const args = ["--health-port", String(healthPort)];

  if (balancer === "none") {
    const node = simurgh(["node", fixture("saturated-app.mjs"), "--port", String(port), ...args]);
    onTestFinished(() => void node.child.kill("SIGKILL"));
    await node.line("n1@127.0.0.1 listens");
    return { port, healthPort, program: node };
  }

  const fleet = await startFleet(
    [...args, "--nodes", "1", "--balancer", balancer],
    "saturated-app.mjs",
    port,
  );
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready http");
  return { port, healthPort, program: fleet.up };
}

async function join(port: number) {
  const client = await joinRoom(port);
  onTestFinished(() => client.socket.terminate());
  return client;
}

async function sendHandshake(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.write(HANDSHAKE);
  return socket;
}

for (const balancer of ["none", ...releaseVariants("haproxy"), "embedded"]) {
  const isMissing = balancer === "haproxy" && requireServer("haproxy").missing;

  describe.skipIf(isMissing)(`a saturated node, with the load balancer ${balancer}`, () => {
    it("serves a new client before those that have given up, counts them, and logs once", async () => {
      const { port, healthPort, program } = await start(balancer);
      const connects = async (result: string) => {
        const { body } = await ask(healthPort, "/metrics");
        const labels = `transport="websocket",result="${result}"`;
        return (
          sampleOf(body.replaceAll('instance="n1@127.0.0.1",', ""), `simurgh_connects_total{${labels}}`) ?? 0
        );
      };

      (await join(port)).block(6_000);
      await lasting(200);
      const impatient = await Promise.all(Array.from({ length: CLIENTS }, () => sendHandshake(port)));
      await lasting(500);
      for (const socket of impatient) socket.destroy();

      const turns = Number((await ask(port)).body);
      await join(port);

      // In order, and with one client in each turn, it would take more.
      expect(turns).toBeLessThan(CLIENTS * 0.75);
      await until(async () => (await connects("abandoned")) >= 100, "clients are counted as abandoned");
      expect(await connects("ok")).toBe(2);
      expect(program.stderr.match(/clients wait to connect/g)).toHaveLength(1);
    });
  });
}

describe("a saturated node", () => {
  it("accepts many connections in one turn, and frees its port when it stops", async () => {
    const { port, program } = await start("none");
    (await join(port)).block(0);

    const answers = await Promise.all(Array.from({ length: CLIENTS }, () => ask(port)));
    expect(new Set(answers.map(({ body }) => body)).size).toBeLessThan(CLIENTS * 0.75);

    const children = descendants(program.pid);
    program.child.kill("SIGTERM");
    expect(await program.ended).toEqual({ code: 0, signal: null });
    await until(() => children.every((pid) => !isRunning(pid)), "no child process is left");
    await expect(ask(port)).rejects.toThrow("ECONNREFUSED");
  });
});

describe.skipIf(process.platform !== "linux")("a node that shares its core with another program", () => {
  it("blames the handler that blocks it, and not one that has waited for the core", async () => {
    const { port, program } = await start("none");
    const { socket } = await join(port);
    const push = (event: string) => socket.send(JSON.stringify(["1", "2", "room:lobby", event, {}]));

    const [, core = ""] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
    const rival = startProgram("taskset", [
      "-c",
      core,
      process.execPath,
      "-e",
      "console.log('busy'); for (;;);",
    ]);
    onTestFinished(() => void rival.child.kill("SIGKILL"));
    await rival.line("busy");
    execFileSync("taskset", ["-pc", core, String(program.pid)]);
    setPriority(program.pid, 10);

    for (let n = 0; n < 15; n++) {
      push("compute");
      await nextMessage(socket);
    }
    push("sleep");

    await until(() => program.stderr.includes("event=sleep"), "the node logs the handler that sleeps");
    expect(program.stderr).not.toContain("event=compute");
  });
});
