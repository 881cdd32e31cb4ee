import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { LoadReport } from "../../load/src/index.js";
import { root, runIn } from "../support/package/installed-package.js";
import { fixture, type Program, runLoad, simurgh } from "../support/program.js";

let folder = "";
let node: Program;
let url = "";

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "load-"));
  node = simurgh(["node", fixture("room-app.mjs"), "--port", "0"]);
  const [, address = ""] = /(http:\/\/\S+)/.exec(await node.line("n1@127.0.0.1 listens")) ?? [];
  url = `${address.replace("http", "ws")}/socket`;
});

afterAll(async () => {
  node.child.kill("SIGTERM");
  await node.ended;
  await rm(folder, { recursive: true });
});

async function reportOf(file: string): Promise<LoadReport> {
  return JSON.parse(await readFile(file, "utf8"));
}

describe("phoenix-load", () => {
  it("accepts options, and writes both reports", async () => {
    const [json, html] = [join(folder, "report.json"), join(folder, "report.html")];
    const flags = `--connections 40 --ramp 200 --duration 2s --rate 20 --topic room:lobby --event shout --json ${json} --html ${html}`;
    const run = await runLoad(["--url", url, ...flags.split(" "), "--workers", "2", "--assert", "lost == 0"]);
    expect(run.code, run.stderr).toBe(0);
    expect(run.stdout).toMatch(/^The generator /);
    expect(run.stderr).toContain("40 clients have joined");
    const report = await reportOf(json);
    expect(report).toMatchObject({ format: "phoenix-load", version: 2, ended: "done" });
    expect(report.totals.counters).toMatchObject({
      published: 40,
      expected: 1_600,
      delivered: 1_600,
      lost: 0,
    });
    expect(report.totals.latencies.broadcast?.count).toBe(1_600);
    expect(report.asserts).toEqual([{ text: "lost == 0", value: 0, passed: true }]);
    expect(await readFile(html, "utf8")).toMatch(/^<!doctype html>/);
  });

  it("exits with code 1 if an assertion fails", async () => {
    const flags = "--connections 2 --duration 300ms --rate 10 --workers 1".split(" ");
    const run = await runLoad(["--url", url, ...flags, "--assert", "broadcast.p50 < 1us"]);
    expect(run.code, run.stderr).toBe(1);
    expect(run.stdout, run.stderr).toContain("FAIL  broadcast.p50 < 1us");
  });

  it("finds the socket of an address that was copied from a browser, and writes the report for other programs", async () => {
    const flags = "--connections 2 --duration 300ms --rate 10 --workers 1 --json -".split(" ");
    const run = await runLoad(["--url", `${url}/websocket/?vsn=1.0.0`, ...flags]);
    expect(run.code, run.stderr).toBe(0);
    expect(JSON.parse(run.stdout)).toMatchObject({ scenario: { vsn: 1 }, totals: { joined: 2 } });
    expect(run.stderr).toContain("2 of 2 clients joined");
  });

  it("measures as many clients as the process may have open files, and names the limit", async () => {
    const scenario = join(folder, "many.json");
    const many = { url, connections: 150, duration: "1s", limits: { ramp: "1s" } };
    await writeFile(scenario, JSON.stringify(many));
    const limited = `ulimit -n 100 && exec "$0" load/dist/main.js "$@"`;
    const { code, stdout } = await runIn(root, "sh", [
      "-c",
      limited,
      process.execPath,
      scenario,
      "--workers",
      "1",
    ]);
    expect({ code, stdout }).toMatchObject({ code: 1, stdout: expect.stringContaining("ulimit -n") });
    expect(stdout).toMatch(/Only [1-9]\d* of 150 clients joined: connect: EMFILE/);
  });

  it("prints the expected form of each invalid option", async () => {
    const run = await runLoad(["--url", "ftp://x", "--connections", "many"]);
    expect(run.code).toBe(1);
    expect(run.stderr).toContain("url: expected an address such as ws://localhost:4000/socket");
    expect(run.stderr).toContain('connections: expected a whole number from 1 to 10000000, found "many"');
  });
});
