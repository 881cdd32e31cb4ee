import { describe, expect, it } from "vitest";
import { run } from "../../../scripts/lib/run.mjs";
import { until } from "../../support/wait.js";

const node = (code: string, limitMs?: number) =>
  run(process.execPath, ["-e", code], limitMs === undefined ? {} : { limitMs });

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

describe("run", () => {
  it("returns the exit code, and the output on both streams", async () => {
    const result = await node(
      "process.stdout.write('x'.repeat(1e6)); process.stderr.write('y'.repeat(1e6)); process.exitCode = 3",
    );
    expect(result.code).toBe(3);
    expect(result.output).toHaveLength(2e6);
  });

  it("gives the command no input", async () => {
    expect(await node("process.stdin.on('end', () => console.log('end')).resume()")).toEqual({
      code: 0,
      output: "end\n",
    });
  });

  it("kills background processes when the command exits", async () => {
    const { code, output } = await node(
      "console.log(require('child_process').spawn('sleep', ['600'], { stdio: 'inherit' }).pid); process.exit()",
    );
    expect(code).toBe(0);
    const pid = Number(output);
    expect(pid).toBeGreaterThan(0);
    await until(() => !isAlive(pid), "the background process ends");
  });

  it("kills a command after `limitMs`, and returns exit code 124", async () => {
    const { code, output } = await node("console.log(process.pid); setInterval(() => {}, 1000)", 1_000);
    expect(code).toBe(124);
    expect(output).toMatch(/^\d+\n\ntimed out after 1 s: /);
    await until(() => !isAlive(Number.parseInt(output, 10)), "the command ends");
  });

  it("returns exit code 127 if the command does not exist", async () => {
    expect(await run("no-such-command", [])).toEqual({
      code: 127,
      output: expect.stringContaining("ENOENT"),
    });
  });

  it("returns exit code 1 if a signal ends the command", async () => {
    expect((await node("process.kill(process.pid, 'SIGTERM')")).code).toBe(1);
  });
});
