import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { requestFleet } from "../../../src/cli/control/client.js";
import { type Fleet, startFleet, untilGone } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, main, runSimurgh, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

describe("simurgh up", () => {
  const toFree: (() => unknown)[] = [];
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
  });
  const start = async (args: readonly string[], app?: string, port?: number): Promise<Fleet> => {
    const fleet = await startFleet(["--balancer", "embedded", ...args], app, port);
    toFree.push(() => fleet.end());
    return fleet;
  };

  test("runs several fleets on one machine, each with its own port", async () => {
    const fleets = [await start(["--nodes", "1"]), await start(["--nodes", "2"])];
    for (const fleet of fleets) await fleet.up.line("ready ");
    const taken = await start(["--nodes", "1"], "room-app.mjs", fleets[0]?.port);
    expect(await taken.up.ended).toMatchObject({ code: 1 });
    expect(taken.up.stderr).toContain("fleet_port_taken: another fleet");
    for (const [i, fleet] of fleets.entries()) {
      // On a busy machine, a node may take long to answer.
      await until(async () => (await fleet.nodes()).every((row) => row.ready), "all nodes are ready");
      expect(await fleet.nodes()).toHaveLength(i + 1);
    }
    for (const fleet of fleets) expect((await ask(fleet.port)).status).toBe(200);
    // Each output line of a node begins with its name.
    for (const name of ["n1@127.0.0.1", "n2@127.0.0.1"])
      expect(fleets[1]?.up.stderr).toMatch(new RegExp(`^${name} \\| .*room made$`, "m"));
  });

  test("has linked all nodes when it says that they are ready, whichever starts first", async () => {
    const fleet = await start(["--nodes", "2"], "late-node-app.mjs");
    const countLinks = async () => {
      const answers = (await fleet.nodes()).map(({ port }) => ask(port ?? 0, "/health"));
      return (await Promise.all(answers)).map(({ body }) => JSON.parse(body).nodes.length);
    };

    await fleet.up.line("ready ");
    expect(await countLinks()).toEqual([1, 1]);

    await requestFleet(fleet.port, { command: "scale", size: 4, limitMs: 10_000 });
    expect(await countLinks()).toEqual([3, 3, 3, 3]);
  });

  test("starts nodes without the env file of its own Node, which a new release can lack", async () => {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    toFree.push(() => rmSync(folder, { recursive: true, force: true }));
    const [file, port] = [join(folder, ".env"), String(await freePort())];
    writeFileSync(file, "");
    const args = [main, "up", fixture("room-app.mjs"), "--port", port, "--nodes", "1"];
    const up = startProgram(process.execPath, ["--env-file", file, ...args, "--balancer", "embedded"]);
    toFree.push(() => up.child.kill("SIGTERM") && up.ended);
    await up.line("ready ");
    rmSync(file);
    expect(await runSimurgh(["scale", "2", "--port", port])).toMatchObject({ code: 0 });
  });

  test.each(["embedded", "auto"])("rejects the port of another program (%s)", async (balancer) => {
    const other = createServer().listen(0, "127.0.0.1");
    await once(other, "listening");
    toFree.push(() => other.close());
    const address = other.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const fleet = await start(["--balancer", balancer], "room-app.mjs", port);
    expect(await fleet.up.ended).toMatchObject({ code: 1 });
    expect(fleet.up.stderr).toContain(
      `fleet_port_taken: port ${port} on 127.0.0.1 is used by another program`,
    );
    await expect(fleet.nodes()).rejects.toThrow("fleet_not_found");
  });

  test("chooses other ports if a program takes those of a node before the node listens", async () => {
    const marks = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    toFree.push(() => rmSync(marks, { recursive: true }));
    const args = ["--balancer", "embedded", "--nodes", "2"];
    const fleet = await startFleet(args, "taken-port-app.mjs", undefined, { MARKS: marks });
    toFree.push(() => fleet.end());
    await fleet.up.line("ready ");
    expect(readdirSync(marks)).toHaveLength(2);
    expect((await fleet.nodes()).map((row) => row.ready)).toEqual([true, true]);
  });

  test("uses the port in the environment, and a free one for 0", async () => {
    const fleet = await start(["--nodes", "1"], "room-app.mjs", 0);
    const line = await fleet.up.line("ready ");
    const port = Number(line.split(":").at(-1));
    expect((await ask(port)).status).toBe(200);
    const { stdout } = await runSimurgh(["nodes"], { PORT: String(port) });
    expect(stdout).toMatch(
      /^NAME +PID +PORT +STAGE +CONNECTIONS +READY\nn1@127\.0\.0\.1 +\d+ +\d+ +ready +0 +yes\n$/,
    );
  });

  test.each([
    ["that is missing", "no-such-app.mjs", "no application at"],
    ["that throws", "throws-app.mjs", "threw an error during import"],
    ["that returns no endpoint", "no-endpoint-app.mjs", "must return an endpoint"],
    ["that starts too slowly", "slow-app.mjs", "not ready within 1 s; see --ready-timeout"],
  ])("exits with the reason for an application %s", async (_what, app, message) => {
    const fleet = await start(
      ["--nodes", "1", ...(app === "slow-app.mjs" ? ["--ready-timeout", "1"] : [])],
      app,
    );
    expect(await fleet.up.ended).toMatchObject({ code: 1 });
    expect(fleet.up.stderr).toContain(message);
  });

  test("runs for a user ID without a name", async () => {
    const port = await freePort();
    // Only root can change its user ID.
    const nameless = process.getuid?.() === 0 ? "setpriv --reuid=54321 --regid=54321 --clear-groups" : "";
    const args = [main, "up", fixture("room-app.mjs"), "--nodes", "1", "--port", `${port}`];
    const up = startProgram("sh", ["-c", `exec ${nameless} "$@"`, "sh", process.execPath, ...args]);
    toFree.push(() => {
      up.child.kill("SIGTERM");
      return up.ended;
    });
    await up.line("ready ");
  });

  test("stops after a signal during the start", async () => {
    const fleet = await start([], "slow-app.mjs");
    await fleet.up.line("n3@127.0.0.1 starting");
    const processes = fleet.processes();
    fleet.up.child.kill("SIGTERM");
    expect(await fleet.up.ended).toMatchObject({ code: 0 });
    await untilGone(processes);
    expect(fleet.up.stdout).not.toContain("ready http");
  });

  test("kills its nodes after a second signal", async () => {
    const fleet = await start(["--nodes", "1"], "unstoppable-app.mjs");
    await fleet.up.line("ready ");
    const processes = fleet.processes();
    fleet.up.child.kill("SIGINT");
    await fleet.up.line("n1@127.0.0.1 | cannot be stopped");
    // Signals within 300 ms count as one.
    const again = setInterval(() => fleet.up.child.kill("SIGINT"), 100);
    expect(await fleet.up.ended).toMatchObject({ code: 0 });
    clearInterval(again);
    await untilGone(processes);
  });
});

describe("the command line", () => {
  test.each([
    [["up", "--port", "70000"], "from 0 to 65535"],
    [["nodez"], "unknown command 'nodez'"],
    [[], "Usage: simurgh"],
  ])("%j: exit code 2 with the reason", async (args, message) => {
    const { code, stdout, stderr } = await runSimurgh(args);
    expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
    expect(stderr).toContain(message);
  });

  test("variables can have line ends of Windows", async () => {
    const print = "data:text/javascript,process.on('exit',()=>console.log([process.env.KEY]))";
    const env = {
      SIMURGH_PREFIX: "chat\r",
      SIMURGH_SECRET: "1234567890123456\r",
      KEY: "of the application\r",
      NODE_OPTIONS: `--import=${print}`,
    };
    const { stdout, stderr } = await runSimurgh(["up", "./none.js", "--port", String(await freePort())], env);
    expect(stderr).toContain("no application at");
    expect(stdout).toContain("[ 'of the application\\r' ]");
  });

  test("up --help prints the usage", async () => {
    const { code, stdout } = await runSimurgh(["up", "--help"]);
    expect(code).toBe(0);
    expect(stdout).toContain("Usage: simurgh up");
  });

  test("nodes: exit code 1 without a fleet", async () => {
    const port = await freePort();
    const { code, stdout, stderr } = await runSimurgh(["nodes", "--json", "--port", String(port)]);
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toContain(`fleet_not_found: no fleet is running on port ${port}`);
  });
});
