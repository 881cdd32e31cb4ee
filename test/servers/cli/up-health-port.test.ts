import { isDeepStrictEqual } from "node:util";
import { afterEach, describe, expect, test } from "vitest";
import { type Fleet, startFleet } from "../../support/fleet/fleet.js";
import { ask, sendRaw } from "../../support/http.js";
import { sampleOf } from "../../support/monitoring/metrics.js";
import { runSimurgh } from "../../support/program.js";
import { joinRoom } from "../../support/rooms/room-client.js";
import { until } from "../../support/wait.js";

const key = "key-of-at-least-20-bytes";

describe("the health port of a fleet", () => {
  let fleet: Fleet | undefined;
  afterEach(() => fleet?.end());

  test("returns the metrics of all nodes at the printed address, and sends API requests to one of them", async () => {
    const args = ["--balancer", "embedded", "--nodes", "2"];
    // A company's proxy, which Node 24 uses for `fetch`. It cannot reach the nodes.
    const proxy = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: "http://127.0.0.1:9" };
    fleet = await startFleet(args, "room-app.mjs", undefined, { SIMURGH_API_KEYS: key, ...proxy });
    await fleet.up.line("ready http://");
    const [, url = ""] = (await fleet.up.line("metrics http://127.0.0.1:")).split(" ");
    const { port, pathname } = new URL(url);
    const check = "GET /ready HTTP/1.1\r\nConnection: close\r\n\r\n";
    // The thread that answers learns of a change within 100 ms.
    await until(async () => (await sendRaw(Number(port), check)).startsWith("HTTP/1.1 200 "), "it is ready");
    const instances = ["n1@127.0.0.1", "n2@127.0.0.1"];
    const metrics = (await ask(Number(port), pathname)).body;
    for (const instance of instances) {
      expect(sampleOf(metrics, `simurgh_ready{instance="${instance}"}`)).toBe(1);
      expect(sampleOf(metrics, `simurgh_fleet_nodes{instance="${instance}"}`)).toBeGreaterThan(0);
    }
    expect(metrics.match(/^# TYPE simurgh_ready /gm)).toHaveLength(1);

    const clients = [await joinRoom(fleet.port), await joinRoom(fleet.port)];
    const call = (path: string, authorization: string, body?: string) =>
      ask(Number(port), path, {
        method: body ? "POST" : "GET",
        headers: { authorization },
        ...(body && { body }),
      });
    expect((await call("/api/nodes", "Bearer wrong")).status).toBe(401);
    // A node lists the others after it has received their first status.
    await until(async () => {
      const { nodes } = JSON.parse((await call("/api/nodes", `Bearer ${key}`)).body);
      return isDeepStrictEqual(
        nodes.map(({ name }: { name: string }) => name),
        instances,
      );
    }, "the list has both nodes");
    const message = { topic: "room:lobby", event: "shout", payload: { body: "from outside" } };
    expect(
      (await call("/api/broadcast", `Bearer ${key}`, JSON.stringify({ messages: [message] }))).status,
    ).toBe(202);
    await until(
      () => clients.every(({ received }) => received.includes("from outside")),
      "the clients of both nodes receive it",
    );
  });

  test("reports a node that hangs or has died as down, but not one that is drained", async () => {
    fleet = await startFleet(["--balancer", "embedded", "--nodes", "2"]);
    const [, url = ""] = (await fleet.up.line("metrics http://127.0.0.1:")).split(" ");
    const reported = async () => {
      const { body } = await ask(Number(new URL(url).port), "/metrics");
      return ["n1", "n2"].map((name) => sampleOf(body, `simurgh_node_up{instance="${name}@127.0.0.1"}`));
    };
    const signalSecond = async (signal: NodeJS.Signals) =>
      process.kill(await until(async () => (await fleet?.nodes())?.[1]?.pid, "n2 runs"), signal);
    expect(await reported()).toEqual([1, 1]);

    await signalSecond("SIGSTOP");
    expect(await reported()).toEqual([1, 0]);
    await until(async () => (await reported())[1] === 1, "the load balancer has restarted n2");

    await signalSecond("SIGKILL");
    expect(await reported()).toEqual([1, 0]);
    await until(async () => (await reported())[1] === 1, "n2 is back");

    const drain = runSimurgh(["drain", "n2@127.0.0.1", "--port", String(fleet.port)]);
    await until(async () => (await fleet?.nodes())?.[1]?.stage === "draining", "n2 drains");
    expect(await reported()).toEqual([1, undefined]);
    expect((await drain).code).toBe(0);
    expect(await reported()).toEqual([1, undefined]);
  });
});
