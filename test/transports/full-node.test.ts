import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { DASHBOARD_PATH } from "../../src/dashboard/dashboard.js";
import { createEndpoint } from "../../src/endpoint/create-endpoint.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { silentLogger } from "../../src/system/logger.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { startNode } from "../support/channels/node.js";
import { askPoll } from "../support/clients/wire-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { ask, freePort, openSocket } from "../support/http.js";
import { startPolling } from "../support/transports/poll-client.js";
import { until } from "../support/wait.js";

const socketPath = "/socket/websocket?vsn=2.0.0";
const pollPath = "/socket/longpoll?vsn=2.0.0";
const single = {
  sockets: { "/socket": { socket: socket(), longpoll: true } },
  limits: { socketsPerNodeMax: 1 },
};

describe("a node with socketsPerNodeMax", () => {
  const start = useEndpoints();

  it("refuses new sessions with 503 until a client leaves", async () => {
    const { port, endpoint } = await start(single);
    const client = await openSocket(port, socketPath);

    expect((await ask(port, socketPath)).status).toBe(503);
    const poll = await askPoll(port, pollPath, { headers: { connection: "keep-alive" } });
    expect(poll).toMatchObject({
      http: 503,
      status: 500,
      headers: { "retry-after": "1", connection: "close" },
    });

    client.close();
    await until(() => endpoint.stats().connections === 0, "the client has left");
    expect((await ask(port, "/ready")).headers).not.toHaveProperty("x-simurgh-full");
    await startPolling(port);
  });

  it.each<[string, (port: number) => Promise<unknown>]>([
    ["WebSocket", (port) => openSocket(port, socketPath)],
    ["long-poll", (port) => startPolling(port)],
  ])("keeps the limit if many %s handshakes are accepted at once", async (_transport, open) => {
    const waiting: (() => void)[] = [];
    const slow = socket({ connect: () => new Promise<object>((resolve) => waiting.push(() => resolve({}))) });
    const sockets = { "/socket": { socket: slow, longpoll: true } };
    const { port, endpoint } = await start({ sockets, limits: { socketsPerNodeMax: 3 } });

    const attempts = Promise.allSettled(Array.from({ length: 10 }, () => open(port)));
    await until(() => waiting.length === 10, "all handshakes wait");
    for (const accept of waiting) accept();

    expect((await attempts).filter(({ status }) => status === "fulfilled")).toHaveLength(3);
    expect(endpoint.stats()).toMatchObject({ connects_total: 3, refused_connects_total: 7 });
  });

  it("answers its own polls and forwards those of others while it is full", async () => {
    const cluster = await memoryEngine().createCluster();
    const node = (name: string) =>
      start({ ...single, name, pubsub: cluster.createAdapter(), secretKeyBase: "x".repeat(20) });
    const [one, two] = [await node("n1@test"), await node("n2@test")];
    const client = await startPolling(one.port);
    await startPolling(two.port);

    for (const { port } of [one, two]) {
      await client.post([null, "1", "phoenix", "heartbeat", {}], port);
      expect(await client.messages(port)).toHaveLength(1);
    }
  });

  it("passes its health checks and opens the dashboard while it is full", async () => {
    const endpoint = createEndpoint({ ...single, logger: silentLogger });
    onTestFinished(() => endpoint.stop());
    const [healthPort, dashboardToken] = [await freePort(), "x".repeat(21)];
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1", healthPort, dashboardToken });
    await startPolling(port);

    for (const checked of [port, healthPort]) {
      await until(async () => (await ask(checked, "/ready")).headers["x-simurgh-full"], "the node is full");
      for (const path of ["/ready", "/health"]) expect((await ask(checked, path)).status).toBe(200);
    }

    const protocols = ["phoenix", `base64url.bearer.phx.${btoa(dashboardToken)}`];
    const page = new WebSocket(`ws://127.0.0.1:${port}${DASHBOARD_PATH}/websocket?vsn=2.0.0`, protocols);
    await until(() => page.readyState === WebSocket.OPEN, "the dashboard is connected");
    page.close();
  });

  it.each([
    [500, 500],
    [50_000, 10_000],
  ])("with a limit of %i has a capacity of %i for autoscaling", async (socketsPerNodeMax, capacity) => {
    const { core } = await startNode(socket(), { guards: { limits: { socketsPerNodeMax } } });
    onTestFinished(() => core.stop());

    expect(core.signals).toMatchObject({ connections: { capacity, target: 0.7 }, eventLoop: {} });
  });
});
