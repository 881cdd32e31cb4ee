import { expect, test } from "vitest";
import { ask, nextMessage } from "../http.js";
import { isThorough } from "../rounds.js";
import { until } from "../wait.js";
import { startBackend } from "./backend.js";
import { type BalancerFixture, startBalancer } from "./fixture.js";

/** Returns a message with the name of the server that a WebSocket is connected to. */
async function serverOf(socket: Awaited<ReturnType<BalancerFixture["open"]>>): Promise<string> {
  socket.send("who");
  return String(await nextMessage(socket));
}

/** Tests with servers that fail. */
export function healthCases({ make, toFree, setUp, open, openMany }: BalancerFixture): void {
  test.each([503, 500])(
    "sends no new connections to a server that is not ready (%i), and keeps the existing ones",
    async (status) => {
      const { port, n1, reaches } = await setUp();
      const sockets = await openMany(port, 6);
      n1.readyStatus = status;
      await reaches(n1.name, "draining");
      await openMany(port, 6);
      for (let at = 0; at < 9; at++) {
        expect((await ask(port)).headers["x-simurgh-node"]).not.toBe(n1.name);
      }
      expect(n1.sockets).toBe(2);
      for (const socket of sockets) {
        socket.send("still there");
        expect(String(await nextMessage(socket))).toContain("still there");
      }
      n1.readyStatus = 200;
      await reaches(n1.name, "up");
      await openMany(port, 6);
      expect(n1.sockets).toBe(6);
    },
  );

  test("uses servers without links to other nodes only if no server is ready", async () => {
    const { port, backends, n1, n2, reaches } = await setUp();
    const [, , n3] = backends;
    for (const backend of backends) {
      backend.isServing = backend !== n3;
      backend.readyStatus = 503;
      await reaches(backend.name, "draining");
    }
    const names = async () => {
      const seen = new Set<unknown>();
      for (let at = 0; at < 12; at++) seen.add((await ask(port)).headers["x-simurgh-node"]);
      return [...seen].sort();
    };
    expect(await names()).toEqual([n1.name, n2.name]);
    expect(await serverOf(await open(port))).toMatch(/^n[12]/);
    n2.readyStatus = 200;
    await reaches(n2.name, "up");
    expect(await names()).toEqual([n2.name]);
    expect(await serverOf(await open(port))).toMatch(/^n2/);
    for (const backend of backends) backend.isServing = false;
    n2.readyStatus = 503;
    await until(async () => (await ask(port)).status === 503, "no server is available");
  });

  test("answers all requests when a server crashes, closes the lost connections, and uses the restarted server", async () => {
    const { port, balancer, n1, reaches } = await setUp();
    const sockets = await openMany(port, 6);
    const closed = () => sockets.filter((socket) => socket.readyState === socket.CLOSED).length;
    const statuses = new Set<number>();
    for (let at = 0; at < 20; at++) statuses.add((await ask(port)).status);
    const death = n1.die();
    for (let at = 0; at < 100; at++) statuses.add((await ask(port)).status);
    await death;
    expect([...statuses]).toEqual([200]);
    await until(() => closed() === 2, "the clients of the lost server are closed");
    await reaches(n1.name, "down");
    expect(closed()).toBe(2);
    const again = await startBackend(n1.name, n1.port);
    toFree.push(() => again.die());
    await balancer.set(again.server);
    await reaches(n1.name, "up");
    await until(
      async () => (await ask(port)).headers["x-simurgh-node"] === n1.name,
      "the restarted server is used",
    );
  });

  test("never sends a POST twice", async () => {
    const { port, backends } = await setUp();
    for (const backend of backends) backend.onWork = (request) => void request.socket.destroy();
    const outcome = await ask(port, "/work", { method: "POST", body: "x" }).catch(() => undefined);
    expect(outcome?.status ?? 502).toBe(502);
    expect(backends.reduce((sum, backend) => sum + backend.requests, 0)).toBe(1);
  });

  test("sends no new connections to a server that does not answer health checks", async () => {
    const { port, n1, reaches } = await setUp(2);
    n1.readyStatus = undefined;
    await reaches(n1.name, "down");

    await openMany(port, 4);
    expect(n1.sockets).toBe(0);
  });

  test("sends health checks to the health port", async () => {
    const [n1, health] = [await startBackend("n1@127.0.0.1"), await startBackend("health")];
    const other = await startBackend("other");
    toFree.push(...[n1, health, other].map((backend) => () => backend.die()));
    n1.readyStatus = undefined;
    const servers = [{ ...n1.server, healthPort: health.port }];
    const { balancer, reaches, state } = await startBalancer(make, [n1], servers);
    toFree.push(() => balancer.stop());
    await balancer.set(other.server);
    await reaches(other.name, "up");
    const before = health.checks;
    await until(() => health.checks >= before + 5, "the health port receives checks");
    expect(await state(n1.name)).toBe("up");
    // A silent port takes 3 s to count as down, and a closed one does so at once.
    if (isThorough) health.readyStatus = undefined;
    else await health.die();
    await reaches(n1.name, "down");
    const next = await startBackend("next");
    toFree.push(() => next.die());
    await balancer.set({ ...n1.server, healthPort: next.port });
    await reaches(n1.name, "up");
  });

  test("answers 503 with Retry-After if no server is available", async () => {
    const { port, balancer, n1, reaches } = await setUp(1);
    await n1.die();
    await reaches(n1.name, "down");
    const answer = await ask(port);
    expect(answer).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    const again = await startBackend(n1.name, n1.port);
    toFree.push(() => again.die());
    await balancer.set(again.server);
    await until(async () => (await ask(port)).status === 200, "requests succeed again");
  });
}
