import { describe, expect, test } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import { startNats } from "../../support/brokers/brokers.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { useHistoryNodes } from "../../support/history/history-nodes.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "../../support/history/resuming-client.js";
import { freePort } from "../../support/http.js";
import { Relay } from "../../support/relay.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const server = requireServer("nats-server");
/** Kills of nodes and of the NATS server. More of them find rarer faults. */
const rounds = Number(process.env.HISTORY_ROUNDS ?? 1);

describe.skipIf(server.missing)("a topic with history on NATS", () => {
  const { startBusy, ends } = useHistoryNodes();

  test("loses no message when the server is killed and restarted", async () => {
    const broker = await startNats(server);
    ends.push(() => broker.end());
    const { clients, untilAnswered, check } = await startBusy(() =>
      nats({ servers: `127.0.0.1:${broker.port}` }),
    );
    await broker.kill();
    await broker.restart();
    await untilAnswered();
    expect(await check()).toEqual([]);
    expect(clients[0]?.received).toEqual(clients[1]?.received);
  });

  test("loses no message when the connection between two servers of a cluster breaks", async () => {
    const [first, second] = [await freePort(), await freePort()];
    const relay = await Relay.start(`127.0.0.1:${second}`);
    const cluster = (port: number, routes = "") =>
      startNats(
        server,
        `cluster { name: c, listen: "127.0.0.1:${port}", no_advertise: true, routes: [${routes}] }`,
      );
    const brokers = [await cluster(second), await cluster(first, `"nats://${relay.address}"`)];
    ends.push(() => Promise.all(brokers.map((broker) => broker.end())));
    await until(() => brokers[1]?.output.includes("Route connection created"), "the servers are connected");
    const ports = brokers.map(({ port }) => port);
    const { untilAnswered, check } = await startBusy(() => nats({ servers: `127.0.0.1:${ports.shift()}` }));
    for (let round = 0; round < 3 * rounds; round++) {
      relay.cut();
      await untilAnswered();
    }
    expect(await check()).toEqual([]);
  });

  test("neither loses nor repeats an answered push when nodes are killed", async () => {
    const broker = await startNats(server);
    ends.push(() => broker.end());
    const args = ["--balancer", "embedded", "--nodes", "3", "--engine", "nats"];
    const env = { NATS_URL: `127.0.0.1:${broker.port}`, SIMURGH_STORE_FOLDER: testFolder() };
    const fleet = await startFleet(args, "history-app.mjs", undefined, env);
    ends.push(() => fleet.end());
    await fleet.up.line("ready ");
    const clients = [1, 2, 3].map((at) => new ResumingClient(`c${at}`, fleet.port));
    ends.push(() => clients.map((client) => client.end()));
    await until(() => clients.every(({ isJoined }) => isJoined), "all clients have joined");
    const timer = setInterval(() => clients.map((client) => client.waiting < 10 && client.push()), 25);
    ends.push(() => clearInterval(timer));
    for (let round = 0; round < rounds; round++) {
      const rows = await until(async () => {
        const all = await fleet.nodes();
        return all.length === 3 && all.every(({ ready }) => ready) && all;
      }, "three nodes are ready");
      const counts = clients.map(({ answered }) => answered.size);
      process.kill(rows[round % 3]?.pid ?? 0, "SIGKILL");
      const isServed = ({ answered }: ResumingClient, at: number) => answered.size > (counts[at] ?? 0) + 20;
      await until(() => clients.every(isServed), "pushes are answered without the node");
      if (round % 3 === 2) {
        await broker.kill();
        await broker.restart();
      }
    }
    clearInterval(timer);
    await untilCaughtUp(clients);
    expect(clients.flatMap((client) => faultsOf(client, clients))).toEqual([]);
    expect(clients.flatMap(({ refusals }) => refusals)).toEqual([]);
  });
});
