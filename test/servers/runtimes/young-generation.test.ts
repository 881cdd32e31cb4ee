import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, main, simurgh } from "../../support/program.js";

const APP = "heap-app.mjs";

/** The limit of the heap of a Node with these flags. */
function heapLimitWith(...flags: string[]): string {
  const args = [...flags, "-p", "v8.getHeapStatistics().heap_size_limit"];
  return execFileSync(process.execPath, args, { encoding: "utf8", env: {} }).trim();
}

async function startNode(env: NodeJS.ProcessEnv = {}) {
  const port = await freePort();
  const node = simurgh(["node", fixture(APP), "--port", String(port)], { NODE_OPTIONS: "", ...env });
  onTestFinished(async () => {
    node.child.kill("SIGKILL");
    await node.ended;
  });

  await node.line("n1@");
  return { node, port, heapLimit: (await ask(port, "/heap")).body };
}

// `npm run test:versions` runs this file with each version of Node.
const isLimited = Number.parseInt(process.versions.node, 10) >= 24;

describe(`the young generation ${isLimited ? "is limited" : "is Node's"}`, () => {
  const expected = isLimited ? heapLimitWith("--max-semi-space-size=16") : heapLimitWith();

  test("in `simurgh node`, which keeps its process id and its signals", async () => {
    const { node, port, heapLimit } = await startNode();
    expect(heapLimit).toBe(process.platform === "linux" ? expected : heapLimitWith());
    expect(JSON.parse((await ask(port, "/health")).body)).toMatchObject({ pid: node.pid });

    node.child.kill("SIGTERM");
    expect(await node.ended).toEqual({ code: 0, signal: null });
    expect(node.stderr).not.toContain("Warning");
  });

  test("in the nodes of `simurgh up`", async () => {
    const fleet = await startFleet(["--balancer", "embedded", "--nodes", "1"], APP);
    onTestFinished(() => fleet.end());

    await fleet.up.line("ready ");
    expect((await ask(fleet.port, "/heap")).body).toBe(expected);
  });
});

describe("`simurgh node` does not restart for the limit", () => {
  test("if the user has chosen a size", async () => {
    const flag = "--max-semi-space-size=32";
    const { heapLimit } = await startNode({ NODE_OPTIONS: flag });
    expect(heapLimit).toBe(heapLimitWith(flag));
  });

  test("if a preloaded module would run twice", async () => {
    const { node } = await startNode({
      NODE_OPTIONS: "--import data:text/javascript,console.log(`preloaded`)",
    });
    expect(node.stdout.match(/preloaded/g)).toHaveLength(1);
  });

  test("if its parent has a channel to it", async () => {
    const args = ["node", fixture(APP), "--port", "0"];
    const node = fork(main, args, { execArgv: [], env: {}, silent: true });
    onTestFinished(() => void node.kill("SIGKILL"));

    expect(await once(node, "message")).toContain("started");
  });
});
