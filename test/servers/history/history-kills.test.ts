import { afterEach, describe, expect, test } from "vitest";
import { type Fleet, startFleet } from "../../support/fleet/fleet.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "../../support/history/resuming-client.js";
import { runSimurgh } from "../../support/program.js";
import { until } from "../../support/wait.js";

const transports = ["websocket", "websocket", "websocket", "longpoll"] as const;

describe("a topic with history", () => {
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  /** Starts three nodes, and clients that push continuously. */
  const start = async () => {
    const env = { SIMURGH_STORE_FOLDER: testFolder() };
    const fleet = await startFleet(
      ["--balancer", "embedded", "--nodes", "3"],
      "history-app.mjs",
      undefined,
      env,
    );
    ends.push(() => fleet.end());
    await fleet.up.line("ready ");
    const clients = transports.map((transport, at) => new ResumingClient(`c${at}`, fleet.port, transport));
    ends.push(() => clients.map((client) => client.end()));
    await until(() => clients.every(({ isJoined }) => isJoined), "all clients have joined");
    // Long poll needs a request for each push.
    const pushAll = () => clients.map((client) => client.waiting < 10 && client.push());
    const timer = setInterval(pushAll, 25);
    ends.push(() => clearInterval(timer));
    const check = async () => {
      clearInterval(timer);
      await untilCaughtUp(clients);
      expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
      expect(clients.flatMap(({ refusals }) => refusals)).toEqual([]);
    };
    return { fleet, clients, check };
  };

  const readyNodes = async (fleet: Fleet) => {
    const rows = await fleet.nodes();
    return rows.length === 3 && rows.every(({ ready }) => ready) && rows;
  };

  test("neither loses nor repeats an acknowledged push when nodes are killed one after the other", async () => {
    const { fleet, clients, check } = await start();
    for (const killed of [0, 1, 2, 0]) {
      const rows = await until(() => readyNodes(fleet), "three nodes are ready", 20_000);
      const counts = clients.map(({ answered }) => answered.size);
      process.kill(rows[killed]?.pid ?? 0, "SIGKILL");
      const isServed = ({ answered }: ResumingClient, at: number) => answered.size > (counts[at] ?? 0) + 20;
      await until(() => clients.every(isServed), `pushes are answered without node ${killed + 1}`, 20_000);
    }
    await check();
  });

  test("neither loses nor repeats an acknowledged push during a deploy, and all clients recover", async () => {
    const { fleet, clients, check } = await start();
    expect(await runSimurgh(["deploy", "--port", String(fleet.port)])).toMatchObject({ code: 0 });
    await check();
    expect(clients.flatMap(({ received }) => received.filter((one) => one === "told"))).toEqual([]);
  });
});
