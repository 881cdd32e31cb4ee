import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { findHaproxy } from "../../../src/cli/balancer/haproxy/binary.js";
import { type ConfigSettings, haproxyConfig } from "../../../src/cli/balancer/haproxy/config.js";
import {
  HaproxyBalancer,
  type HaproxyBalancerOptions,
} from "../../../src/cli/balancer/haproxy/haproxy-balancer.js";
import { ask as askHaproxy } from "../../../src/cli/balancer/haproxy/runtime-socket.js";
import { lineLogger } from "../../../src/system/logger.js";
import { startBackend } from "../../support/balancer/backend.js";
import { withHaproxyStatus } from "../../support/balancer/haproxy-status.js";
import { ask, freePort, openSocket } from "../../support/http.js";
import { isRunning, suspend } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const haproxy = requireServer("haproxy");

const toFree: (() => unknown)[] = [];
afterEach(async () => {
  for (const free of toFree.splice(0).reverse()) await free();
});
const privateFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh test "));
  toFree.push(() => rmSync(folder, { recursive: true }));
  return folder;
};

const settings = (folder: string): ConfigSettings => ({
  listen: [
    { host: "127.0.0.1", port: 4000 },
    { host: "::1", port: 4000 },
    { host: "::", port: 4001 },
  ],
  socketPath: join(folder, "haproxy.sock"),
  connectionsMax: 500,
  slowStartMs: 5_000,
});

describe.skipIf(haproxy.missing)("the config of HAProxy", () => {
  test("is valid with special characters in paths", () => {
    const folder = privateFolder();
    const path = join(folder, "haproxy.cfg");
    writeFileSync(path, haproxyConfig(settings(folder), [undefined]));
    const warnings = execFileSync(haproxy.path, ["-c", "-V", "-f", path], {
      encoding: "utf8",
      stdio: "pipe",
    });
    expect(warnings).not.toContain("WARNING");
  });
});

describe.skipIf(haproxy.missing)("the HAProxy balancer", () => {
  /** A load balancer that has not started. It is stopped after the test. */
  async function create(more: Partial<HaproxyBalancerOptions> = {}) {
    const [port, folder] = [await freePort(), privateFolder()];
    const lines: string[] = [];
    const logger = lineLogger({ write: (line) => lines.push(line) });
    const listen = [{ host: "127.0.0.1", port }];
    const options = { listen, logger, binary: haproxy.path, folder, connectionsMax: 500 };
    const plain = new HaproxyBalancer({ ...options, ...more });
    toFree.push(() => plain.stop());
    // An earlier HAProxy may still be ending, so this one is asked.
    const pid = async () =>
      Number(/^Pid: (\d+)/m.exec(await askHaproxy(join(folder, "haproxy.sock"), "show info"))?.[1]);
    return { port, folder, lines, pid, balancer: withHaproxyStatus(plain, folder) };
  }
  async function backend(name: string) {
    const started = await startBackend(name);
    toFree.push(() => started.die());
    return started;
  }

  test("restarts HAProxy after a crash with the latest servers", async () => {
    const { port, lines, pid: pidOf, balancer } = await create();
    const [old, changed, added] = [await backend("old"), await backend("changed"), await backend("added")];
    await balancer.start([old.server]);
    await balancer.set({ ...changed.server, name: "old" });
    await balancer.set(added.server);
    const areBothUsed = async () => {
      const seen = new Set<unknown>();
      for (let at = 0; at < 8; at++) seen.add((await ask(port)).headers["x-simurgh-node"]);
      return [...seen].sort().join() === "added,changed";
    };
    await until(areBothUsed, "both servers are used");
    const pid = await pidOf();
    process.kill(pid, "SIGKILL");
    await until(() => lines.some((line) => line.includes("haproxy exited")), "the exit of HAProxy is logged");
    const answer = await until(() => ask(port).catch(() => undefined), "HAProxy answers again");
    expect(answer).toMatchObject({ status: 200 });
    await until(areBothUsed, "HAProxy has restarted with both servers");
    expect(isRunning(pid)).toBe(false);
  });

  test("restarts HAProxy for a change if its socket was deleted", async () => {
    const { port, folder, balancer } = await create();
    const [first, second] = [await backend("n1"), await backend("n2")];
    await balancer.start([first.server]);
    rmSync(join(folder, "haproxy.sock"));
    await balancer.set(second.server);
    await balancer.remove("n1");
    expect((await ask(port)).headers["x-simurgh-node"]).toBe("n2");
  });

  test("repeats a change until HAProxy responds, with the latest servers", async () => {
    const { port, lines, pid: pidOf, balancer } = await create({ slowStartMs: 0 });
    const [first, second, third] = [await backend("n1"), await backend("n2"), await backend("n3")];
    await balancer.start([first.server]);
    const pid = await pidOf();
    suspend(pid);
    const changed = balancer.set(second.server);
    await until(() => lines.some((line) => line.includes("has not changed its servers")), "a line is logged");
    await expect(balancer.status()).rejects.toMatchObject({ code: "balancer_unreachable" });
    const changes = [changed, balancer.remove("n2"), balancer.set(third.server)];
    process.kill(pid, "SIGCONT");
    await Promise.all(changes);
    const seen = new Set<unknown>();
    for (let at = 0; at < 8; at++) seen.add((await ask(port)).headers["x-simurgh-node"]);
    expect([...seen].sort()).toEqual(["n1", "n3"]);
  });

  test("logs once that the connection limit was reached", async () => {
    const { port, lines, balancer } = await create({ connectionsMax: 2 });
    await balancer.start([(await backend("n1")).server]);
    const clients = [await openSocket(port), await openSocket(port)];
    const limitLines = () => lines.filter((line) => line.includes("connection limit reached"));
    await until(() => limitLines().length > 0, "the reached limit is logged");
    expect(limitLines()[0]).toContain("connectionsMax=2");
    for (const client of clients) client.terminate();
    expect((await ask(port)).status).toBe(200);
    expect(limitLines()).toHaveLength(1);
  });

  test("rejects the start with the output of HAProxy if its address is taken", async () => {
    const { port } = await backend("in the way");
    const { balancer } = await create({ listen: [{ host: "127.0.0.1", port }] });
    await expect(balancer.start([])).rejects.toMatchObject({
      code: "balancer_start_failed",
      message: expect.stringMatching(/cannot bind socket/i),
    });
  });
});

describe("findHaproxy", () => {
  test("returns the path and version", () => {
    if (haproxy.missing) return expect(findHaproxy("")).toBe("haproxy is not installed");
    expect(findHaproxy("")).toMatchObject({ version: expect.stringMatching(/^\d+\.\d+/) });
  });

  test.each([
    ["old version", "echo 'HA-Proxy version 1.8.30 2021/04/12'", "1.8.30; 2.6 or newer is needed"],
    ["program with the same name", "echo hello", "cannot be read"],
    ["broken program", "exit 1", "cannot be read"],
  ])("returns the reason for a %s", (_what, script, reason) => {
    const folder = privateFolder();
    writeFileSync(join(folder, "haproxy"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    expect(findHaproxy(folder)).toContain(reason);
  });
});
