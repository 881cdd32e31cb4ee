/** The cases of `ai/guides.test.ts` on two real nodes behind a load balancer. The node that asks the model is killed in each request. */

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { sdks } from "../../ai/sdks.js";
import { expectSameAsRoute, guideCases } from "../../support/ai/guide-cases.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { isThorough, pairsOf } from "../../support/rounds.js";
import { until } from "../../support/wait.js";

/** Starts the nodes, and the server at which their models pause. */
async function start(version: number) {
  const paused: { pid: number; response: ServerResponse }[] = [];
  const server = createServer(({ url = "" }, response) =>
    paused.push({ pid: Number(url.slice(1)), response }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo; // A TCP server has such an address.

  const folder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
  const env = {
    PAUSE_URL: `http://127.0.0.1:${port}`,
    SDK_VERSION: String(version),
    SIMURGH_STORE_FOLDER: folder,
  };
  const fleet = await startFleet(["--nodes", "2", "--balancer", "embedded"], "ai-app.mts", undefined, env);
  onTestFinished(async () => {
    server.close().closeAllConnections();
    await fleet.end();
    rmSync(folder, { recursive: true });
  });

  await fleet.up.line("ready ");
  return { fleet, paused };
}

const cases = isThorough ? Object.keys(guideCases) : ["a body and metadata", "tools in the browser"];

for (const [sdk, name] of pairsOf(sdks, cases)) {
  it(`version ${sdk.version} shows the same for ${name}`, async () => {
    const { fleet, paused } = await start(sdk.version);
    const untilPaused = () => until(() => paused[0], "the model is asked", 40_000);

    await expectSameAsRoute(sdk, name, `ws://127.0.0.1:${fleet.port}/socket`, {
      reloads: false,
      untilPaused,
      async goOn() {
        const { pid } = paused.shift() ?? expect.fail("no model has paused");
        process.kill(pid, "SIGKILL");

        const next = await untilPaused();
        expect(next.pid).not.toBe(pid);
        paused.shift()?.response.end();
      },
    });
  }, 120_000);
}
