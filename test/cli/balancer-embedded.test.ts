import { connect, Socket } from "node:net";
import { afterEach, describe, expect, test, vi } from "vitest";
import {
  type EmbeddedBalancerOptions,
  embeddedBalancer,
} from "../../src/cli/balancer/embedded/embedded-balancer.js";
import type { Address } from "../../src/cluster/network.js";
import { lineLogger, silentLogger } from "../../src/system/logger.js";
import { startBackend } from "../support/balancer/backend.js";
import { balancerCases } from "../support/balancer/balancer-cases.js";
import { startBalancer } from "../support/balancer/fixture.js";
import { withStatus } from "../support/balancer/status.js";
import { ask, freePort, openSocket } from "../support/http.js";
import { until } from "../support/wait.js";

type Limits = Partial<EmbeddedBalancerOptions>;

const make = (limits: Limits) => (listen: Address) =>
  withStatus(
    embeddedBalancer({
      logger: silentLogger,
      checkIntervalMs: 50,
      slowStartMs: 0,
      ...limits,
      listen: [listen],
    }),
  );

describe("the embedded load balancer", () => {
  balancerCases(make({}));
});

describe("an embedded load balancer", () => {
  const toFree: (() => unknown)[] = [];
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
  });
  const setUp = async (limits: Limits) => {
    const backend = await startBackend("n1");
    const started = await startBalancer(make(limits), [backend]);
    toFree.push(
      () => backend.die(),
      () => started.balancer.stop(),
    );
    return started;
  };

  test("responds with 503 to connections above connectionsMax, and logs the refusals once", async () => {
    const lines: string[] = [];
    const logger = lineLogger({ level: "warn", write: (line) => lines.push(line) });
    const { port } = await setUp({ connectionsMax: 2, logger });
    const first = await openSocket(port);
    const second = await openSocket(port);
    toFree.push(() => second.terminate());
    expect(await ask(port)).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    await ask(port);
    expect(lines, "one line for both refusals").toEqual([expect.stringContaining("connections refused")]);
    first.terminate();
    await until(async () => (await ask(port)).status === 200, "a connection is free");
  });

  test("closes the connection of a refused client that continues to send", async () => {
    const { port } = await setUp({ connectionsMax: 0 });
    const client = connect({ port, host: "127.0.0.1", allowHalfOpen: true }).on("error", () => {});
    const sending = setInterval(() => client.write("x"), 50);
    toFree.push(() => clearInterval(sending));
    client.resume();
    await until(() => client.destroyed, "the connection is closed", 5_000);
  });

  test("keeps client connections while it cannot open connections for health checks", async () => {
    const { port, balancer } = await setUp({});
    const client = await openSocket(port);
    toFree.push(() => client.terminate());
    const open = vi.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket) {
      const shortage = Object.assign(new Error("too many open files"), { code: "EMFILE" });
      setImmediate(() => this.destroy(shortage));
      return Object.assign(this, { connecting: true });
    });
    toFree.push(() => open.mockRestore());
    await until(() => open.mock.calls.length > 12, "more health checks have failed than the maximum");
    expect(await balancer.status()).toMatchObject([{ state: "up", connections: 1 }]);
    expect(client.readyState).toBe(client.OPEN);
  });

  test("rejects with balancer_bind_failed if an address is in use, and closes its other listeners", async () => {
    const { port } = await setUp({});
    const free = { host: "127.0.0.1", port: await freePort() };
    const second = embeddedBalancer({ listen: [free, { host: "127.0.0.1", port }], logger: silentLogger });
    await expect(second.start([])).rejects.toMatchObject({ code: "balancer_bind_failed" });
    const third = embeddedBalancer({ listen: [free], logger: silentLogger });
    toFree.push(() => third.stop());
    await third.start([]);
  });
});
