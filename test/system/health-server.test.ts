import { Worker } from "node:worker_threads";
import { afterEach, describe, expect, it } from "vitest";
import { type HealthServer, startHealthServer } from "../../src/system/health-server.js";
import { silentLogger } from "../../src/system/logger.js";
import { ask, freePort, sendRaw } from "../support/http.js";
import { until } from "../support/wait.js";

/** Sends requests to a port from another thread, and counts the responses. */
async function requestFromThread(port: number) {
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const code = `
    const { get } = require("node:http");
    const { port, answered } = require("node:worker_threads").workerData;
    const ask = () => get({ port, host: "127.0.0.1", path: "/ready", agent: false }, (response) => {
      response.resume();
      if (response.statusCode === 200) Atomics.add(answered, 0, 1);
      setTimeout(ask, 5);
    });
    ask();`;
  const worker = new Worker(code, { eval: true, execArgv: [], workerData: { port, answered } });
  await until(() => Atomics.load(answered, 0) > 0, "the first response");
  return { answered, stop: () => worker.terminate() };
}

describe("the health server", () => {
  let health: HealthServer | undefined;
  let isReady = true;
  let fault: Error | undefined;
  const start = async (port = 0) => {
    isReady = true;
    fault = undefined;
    health = await startHealthServer({
      address: { host: "127.0.0.1", port },
      isReady: () => isReady,
      isServing: () => isReady,
      answer: ({ target }) => {
        if (fault !== undefined) throw fault;
        return { status: 200, headers: { "content-type": "text/plain" }, body: `${target} ${isReady}\n` };
      },
      logger: silentLogger,
    });
    return health.port;
  };
  afterEach(() => health?.stop());

  it("reports that the node runs and whether it is ready", async () => {
    const port = await start();
    expect(await ask(port, "/ready")).toMatchObject({ status: 200, body: "ready\n" });
    isReady = false;
    await until(
      async () => (await ask(port, "/ready")).status === 503,
      "the server reports that the node is not ready",
    );
    for (const path of ["/ready?from=haproxy", "/ready/", "//ready"]) {
      expect((await ask(port, path)).status).toBe(503);
    }
    expect((await ask(port, "/health")).status).toBe(200);
  });

  it.each([
    ["HTTP/1.1 without Host", "GET /ready HTTP/1.1\r\n\r\n"],
    ["an empty Host", "GET /ready HTTP/1.1\r\nHost: \r\nConnection: Close\r\n\r\n"],
    ["HTTP/1.0", "HEAD /ready HTTP/1.0\r\n\r\n"],
    ["HEAD", "HEAD /ready HTTP/1.1\r\nUser-Agent: check\r\nConnection: close\r\n\r\n"],
    ["OPTIONS", "OPTIONS /ready HTTP/1.0\r\n\r\n"],
    ["a whole URL", "GET http://10.0.0.1:4100/ready HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n"],
    ["an offer of HTTP/2", "GET /ready HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n"],
    ["POST", "POST /ready HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}"],
  ])("answers health checks as load balancers send them: %s", async (_what, request) => {
    const port = await start();
    expect(await sendRaw(port, request)).toMatch(/^HTTP\/1.1 200 /);
    isReady = false;
    health?.beat();
    expect(await sendRaw(port, request)).toMatch(/^HTTP\/1.1 503 /);
  });

  it.each([
    ["no body", undefined],
    ["characters of several bytes", "é€😀"],
    ["a large body", "é".repeat(300_000)],
  ])("passes on an answer with %s, also a second time", async (_what, body) => {
    const answer = body === undefined ? { status: 200 } : { status: 200, body };
    health = await startHealthServer({
      address: { host: "127.0.0.1", port: 0 },
      isReady: () => true,
      isServing: () => true,
      answer: () => answer,
      logger: silentLogger,
    });

    for (const path of ["/api/state/a", "/metrics"]) {
      const response = await fetch(`http://127.0.0.1:${health.port}${path}`);
      expect(await response.text()).toBe(body ?? "");
    }
  });

  it("answers checks of any path, and 404 to other methods on unknown paths", async () => {
    const port = await start();
    const statuses = async (path: string) => {
      const answers = ["GET", "HEAD", "OPTIONS", "POST"].map((method) => ask(port, path, { method }));
      return (await Promise.all(answers)).map(({ status }) => status);
    };
    expect(await statuses("/status")).toEqual([200, 200, 200, 404]);
    expect(await statuses("/realtime/v1/api/broadcast")).toEqual([200, 200, 200, 404]);
    expect(await statuses("/health")).toEqual([200, 200, 200, 200]);
  });

  it("responds while the event loop is blocked", async () => {
    const { answered, stop } = await requestFromThread(await start());
    const before = Atomics.load(answered, 0);
    // Block the event loop until ten more responses have arrived.
    const untilMs = performance.now() + 15_000;
    while (Atomics.load(answered, 0) < before + 10 && performance.now() < untilMs);
    await stop();
    expect(Atomics.load(answered, 0)).toBeGreaterThanOrEqual(before + 10);
  });

  it("relays other requests to the event loop", async () => {
    const port = await start();
    const both = await Promise.all([ask(port, "/metrics"), ask(port, "/metrics?by=prometheus")]);
    expect(both.map(({ status, body }) => [status, body])).toEqual([
      [200, "/metrics true\n"],
      [200, "/metrics?by=prometheus true\n"],
    ]);
    isReady = false;
    const { headers, body } = await ask(port, "/metrics");
    expect([headers["content-type"], body]).toEqual(["text/plain", "/metrics false\n"]);
    expect(headers["content-length"]).toBe("15");
  });

  it("responds with 500 if the handler on the event loop throws", async () => {
    const port = await start();
    fault = new Error("no metrics");
    expect((await ask(port, "/metrics")).status).toBe(500);
    expect((await ask(port, "/ready")).status).toBe(200);
  });

  it("rejects with endpoint_bind_failed if its port is in use", async () => {
    const port = await start(await freePort());
    const second = startHealthServer({
      address: { host: "127.0.0.1", port },
      isReady: () => true,
      isServing: () => true,
      answer: () => ({ status: 200 }),
      logger: silentLogger,
    });
    await expect(second).rejects.toMatchObject({ code: "endpoint_bind_failed" });
  });

  it("refuses connections after it has stopped", async () => {
    const port = await start();
    await health?.stop();
    await expect(ask(port, "/health")).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });
});
