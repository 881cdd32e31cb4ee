/** A process that is stopped during a sign-out serves nothing of that user when it continues. */

import { describe, expect, it, onTestFinished } from "vitest";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, simurgh, suspend } from "../../support/program.js";
import { storesWithServers } from "../../support/stores/store-servers.js";
import { until } from "../../support/wait.js";

async function startNode(args: readonly string[], env: NodeJS.ProcessEnv) {
  const port = await freePort();
  const program = simurgh(["node", fixture("sign-out-app.mjs"), "--port", String(port), ...args], {
    SIMURGH_SECRET: "a secret that both nodes of this test share",
    ...env,
  });
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });

  await until(async () => (await ask(port, "/ready")).status === 200, "the node is ready");
  return { port, program };
}

type Node = Awaited<ReturnType<typeof startNode>>;

async function expectSignOutHolds({ port, program }: Node, other: Node) {
  async function join(name: string) {
    const target = `/socket/websocket?vsn=2.0.0&token=${(await ask(port, `/token?${name}`)).body}`;
    const client = await openWire(port, target);
    onTestFinished(() => client.close());

    await sendJson(client, ["1", "1", "chat", "phx_join", {}]);
    await nextJson(client);
    return { client, target };
  }
  const [ada, omar] = [await join("ada"), await join("omar")];

  suspend(Number(program.child.pid));
  await ask(other.port, "/sign-out?ada");
  for (const { client } of [ada, omar]) await sendJson(client, ["1", "2", "chat", "post", {}]);
  const refused = expect(openWire(port, ada.target)).rejects.toThrow("401");
  program.child.kill("SIGCONT");

  await refused;
  await expect(nextJson(ada.client)).rejects.toThrow("closed with 4003 instead of a frame");
  await until(() => program.stdout.includes("omar has posted"), "the other user's push has run");
  expect(program.stdout).not.toContain("ada has posted");
  expect(omar.client.closing).toBeUndefined();
}

describe("a sign-out holds on a node that was frozen", () => {
  it.each(["files", "memory"])("on the mesh, with the store %s", async (store) => {
    const env = { SIMURGH_STORE: store, ...(store === "files" && { SIMURGH_STORE_FOLDER: testFolder() }) };
    const meshPort = await freePort();

    const first = await startNode(["--name", "a@127.0.0.1", "--mesh-port", String(meshPort)], env);
    const second = await startNode(["--name", "b@127.0.0.1", "--peers", `127.0.0.1:${meshPort}`], env);
    await expectSignOutHolds(first, second);
  });

  it.each(storesWithServers)("on $name", async ({ name, start }) => {
    const server = await start();
    onTestFinished(() => server.end());

    const address = `127.0.0.1:${server.port}`;
    const engine = name === "PostgreSQL" ? "postgres" : name.toLowerCase();
    const env = {
      SIMURGH_ENGINE: engine,
      SIMURGH_STORE: engine,
      DATABASE_URL: `postgresql://postgres@${address}/postgres`,
      REDIS_URL: `redis://${address}`,
      NATS_URL: `nats://${address}`,
    };
    await expectSignOutHolds(await startNode([], env), await startNode([], env));
  });
});
