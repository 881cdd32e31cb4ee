import { afterEach, describe, expect, test } from "vitest";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, type Program, simurgh } from "../../support/program.js";

/** Causes unhandled errors in `faulty-app.mjs`, and expects a reply after each. */
async function provoke(port: number, events: readonly string[]): Promise<void> {
  const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
  await sendJson(wire, ["1", "1", "room:1", "phx_join", {}]);
  await nextJson(wire);
  for (const [at, event] of events.entries()) {
    await sendJson(wire, ["1", `${at}`, "room:1", event, {}]);
    expect(await nextJson(wire), `after ${at} errors`).toMatchObject([
      "1",
      `${at}`,
      "room:1",
      "phx_reply",
      {},
    ]);
  }
  wire.close();
}

const events = Array.from({ length: 40 }, (_, at) => (at % 2 === 0 ? "reject" : "throw"));
const times = (text: string, part: string) => text.split(part).length - 1;

describe("unhandled errors", () => {
  const ends: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
  });

  test("are logged with their stack at a limited rate, and the node continues to run", async () => {
    const port = await freePort();
    const node: Program = simurgh(["node", fixture("faulty-app.mjs"), "--port", `${port}`]);
    ends.push(() => {
      node.child.kill("SIGKILL");
      return node.ended;
    });
    await node.line("n1@");
    await provoke(port, events);
    expect(await ask(port, "/page")).toMatchObject({ status: 500 });
    expect(node.stderr).toMatch(
      /ERROR unhandled rejection error="Error: stray rejection\\n +at .*faulty-app/,
    );
    expect(node.stderr).toMatch(/ERROR uncaught exception error="Error: stray exception\\n +at .*faulty-app/);
    expect(node.stderr).toContain("stray request");
    expect(times(node.stderr, "unhandled rejection"), "the first one of each of two errors").toBe(2);
  });

  test("end a node whose program fails soon after listen", async () => {
    const args = ["node", fixture("throws-after-listen-app.mjs"), "--port", "0"];
    const node = simurgh(args, { TEST_DELAY_MS: "100" });
    ends.push(async () => node.child.kill("SIGKILL"));

    await node.ended;
    expect(node.child.exitCode).toBe(1);
    expect(node.stderr).toMatch(/app_load_failed.*the settings are missing/);
  });

  test("do not stop a node of a fleet", async () => {
    const fleet = await startFleet(["--nodes", "1", "--balancer", "embedded"], "faulty-app.mjs");
    ends.push(() => fleet.end());
    await fleet.up.line("ready ");
    const before = await fleet.nodes();
    await provoke(fleet.port, events);
    expect((await fleet.nodes())[0]?.pid).toBe(before[0]?.pid);
  });
});
