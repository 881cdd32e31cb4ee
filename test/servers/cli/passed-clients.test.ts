import { pathToFileURL } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";
import { startFleet } from "../../support/fleet/fleet.js";
import { ask } from "../../support/http.js";
import { fixture } from "../../support/program.js";
import { RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

async function start(env: NodeJS.ProcessEnv): Promise<number> {
  const fleet = await startFleet(
    ["--nodes", "1", "--balancer", "embedded"],
    "take-over-app.mjs",
    undefined,
    env,
  );
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready");
  return fleet.port;
}

describe("a client that the embedded balancer passes on", () => {
  test.each([
    ["has no stream", "", false],
    [
      "has a stream if the node can't use handles",
      `--import ${pathToFileURL(fixture("without-handles.mjs"))}`,
      true,
    ],
  ])("%s", async (_name, nodeOptions, hasStream) => {
    const client = await RawWebSocket.open(await start({ NODE_OPTIONS: nodeOptions }));
    client.message("1", "1", "room:1", "phx_join", { port: client.socket.localPort });
    await until(() => client.messages.length > 0, "the join is answered");
    client.destroy();

    expect(client.messages).toEqual([
      ["1", "1", "room:1", "phx_reply", { status: "ok", response: { hasStream } }],
    ]);
  });

  test("goes to the application's own takeOver", async () => {
    expect((await ask(await start({ OWN_TAKE_OVER: "1" }), "/")).status).toBe(403);
  });
});
