import { describe, expect, onTestFinished, test } from "vitest";
import { startNats } from "../../support/brokers/brokers.js";
import { newFolder } from "../../support/history/file-history.js";
import { startHistoryProcess } from "../../support/history/history-processes.js";
import { faultsOf, ResumingClient, untilCaughtUp } from "../../support/history/resuming-client.js";
import { freePort } from "../../support/http.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const natsServer = requireServer("nats-server");

const topics = Array.from({ length: 6 }, (_, at) => `room:${at + 1}`);

async function startNodes(engine: "the mesh" | "NATS") {
  const broker = engine === "NATS" ? await startNats(natsServer) : undefined;
  onTestFinished(() => broker?.end());

  const ports = [await freePort(), await freePort(), await freePort()];
  const shared = broker
    ? { NATS: `127.0.0.1:${broker.port}` }
    : { PEERS: ports.map((port) => `127.0.0.1:${port}`).join() };
  const FOLDER = newFolder();
  const start = (at: number) =>
    startHistoryProcess(`n${at + 1}`, { ...shared, FOLDER, MESH_PORT: String(ports[at]) });
  return Promise.all([start(0), start(1), start(2)]);
}

describe.for(["the mesh", "NATS"] as const)("three nodes on %s", (engine) => {
  test.skipIf(engine === "NATS" && natsServer.missing)(
    "lose nothing when a paused node returns while another one is slow",
    async () => {
      const [n1, n2, n3] = await startNodes(engine);
      const rooms = topics.map((topic) =>
        [n1, n3].map(
          ({ port }, at) => new ResumingClient(`c${at}in${topic.slice(-1)}`, port, "websocket", "", topic),
        ),
      );
      const clients = rooms.flat();
      onTestFinished(() => {
        for (const client of clients) client.end();
      });
      await until(() => clients.every(({ isJoined }) => isJoined), "all clients have joined", 20_000);

      const timer = setInterval(() => {
        for (const client of clients) if (client.waiting < 20) client.push();
      }, 30);
      onTestFinished(() => clearInterval(timer));
      const untilAnswered = async (what: string) => {
        const counts = clients.map(({ answered }) => answered.size);
        const isServed = ({ answered }: ResumingClient, at: number) => answered.size > (counts[at] ?? 0) + 25;
        await until(() => clients.every(isServed), `pushes are answered ${what}`, 20_000);
      };
      await untilAnswered("by three nodes");

      n2.signal("SIGSTOP");
      await untilAnswered("without n2");

      // The length of this fault is part of the case: too short to lose the links.
      n1.signal("SIGSTOP");
      n2.signal("SIGCONT");
      const resumesAtMs = performance.now() + 1_200;
      await until(() => performance.now() >= resumesAtMs, "n1 has been suspended for 1.2 s");
      n1.signal("SIGCONT");
      await untilAnswered("after n2 has returned");

      clearInterval(timer);
      await Promise.all(rooms.map(untilCaughtUp));
      expect(clients.filter(({ received }) => received.includes("told"))).toHaveLength(0);
      expect(rooms.flatMap((room) => room.flatMap((client) => faultsOf(client, room)))).toEqual([]);
      expect(clients.flatMap(({ refusals }) => refusals)).toEqual([]);
    },
  );
});
