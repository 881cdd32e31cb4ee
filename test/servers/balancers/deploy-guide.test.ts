import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { behindProxy, expectLosslessDeploy } from "../../support/balancer/deploys.js";
import { proxies, startProxy } from "../../support/balancer/proxies.js";
import { ask, freePort } from "../../support/http.js";
import { lasting } from "../../support/lasting.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireProxy } from "../../support/servers.js";

describe("with the configs of the guide for proxies, a deploy under load loses no request and no push", () => {
  for (const name of ["nginx", ...releaseVariants("caddy", "haproxy", "traefik")] as const)
    it.skipIf(requireProxy(name).missing)(name, async () => expectLosslessDeploy(await behindProxy(name)));
});

it.skipIf(requireProxy("nginx").missing)("nginx delivers a POST once, even if no node is ready", async () => {
  const received: string[] = [];
  const node = createServer(async (request, response) => {
    const body = await text(request);
    if (request.method === "POST") received.push(`${request.url} ${body}`);
    response.writeHead(request.url === "/" ? 200 : 503).end();
  });
  const port = await freePort();
  await once(node.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void node.close());

  const proxy = await startProxy("nginx", proxies.nginx.config.replaceAll(/:400\d/g, `:${port}`), "/");
  onTestFinished(proxy.stop);

  expect((await ask(proxy.port, "/busy?a=%2F", { method: "POST", body: "order" })).status).toBe(503);
  expect(received).toEqual(["/busy?a=%2F order"]);
});

it.skipIf(requireProxy("haproxy").missing)(
  "HAProxy keeps using the last node while its health checks are slower than their interval",
  async () => {
    let checkDelayMs = 0;
    let slowChecks = 0;
    const node = createServer(async (request, response) => {
      if (request.url === "/ready" && checkDelayMs > 0) {
        await lasting(checkDelayMs);
        slowChecks++;
      }
      response.end();
    });
    const [port, stoppedPort] = [await freePort(), await freePort()];
    await once(node.listen(port, "127.0.0.1"), "listening");
    onTestFinished(() => node.close().closeAllConnections());

    const config = proxies.haproxy.config.replace(":4001", `:${port}`).replace(":4002", `:${stoppedPort}`);
    const proxy = await startProxy("haproxy", config);
    onTestFinished(proxy.stop);

    checkDelayMs = 1_200;
    const statuses = new Set<number>();
    while (slowChecks < 4) statuses.add((await ask(proxy.port, "/")).status);
    expect([...statuses]).toEqual([200]);
  },
);
