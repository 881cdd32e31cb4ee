import { expect, test } from "vitest";
import { ask, nextMessage } from "../http.js";
import { until } from "../wait.js";
import { startBackend } from "./backend.js";
import { type BalancerFixture, startBalancer } from "./fixture.js";

/** Tests for start and stop. */
export function lifeCases({ make, toFree, setUp, open, openMany }: BalancerFixture): void {
  test("starts without a server, and answers 503 until one is added", async () => {
    const { port, balancer, reaches } = await startBalancer(make, []);
    toFree.push(() => balancer.stop());
    expect(await ask(port)).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    expect(await balancer.status()).toEqual([]);
    const backend = await startBackend("n1@127.0.0.1");
    toFree.push(() => backend.die());
    await balancer.set(backend.server);
    expect(await ask(port)).toMatchObject({ status: 200, headers: { "x-simurgh-node": backend.name } });
    const socket = await open(port);
    socket.send("hello");
    expect(String(await nextMessage(socket))).toBe(`${backend.name} hello`);
    await reaches(backend.name, "up");
  });

  test("rejects start with a SimurghError if its address is in use", async () => {
    const { port } = await setUp(1);
    const second = await make({ host: "127.0.0.1", port });
    toFree.push(() => second.stop());
    await expect(second.start([])).rejects.toMatchObject({ name: "SimurghError" });
  });

  test("closes its listener and all connections when it stops", async () => {
    const { port, balancer, backends } = await setUp();
    const sockets = await openMany(port, 6);
    await balancer.stop();
    await balancer.stop();
    await until(
      () => sockets.every((socket) => socket.readyState === socket.CLOSED),
      "all clients are closed",
    );
    await until(() => backends.every((backend) => backend.sockets === 0), "no backend has a WebSocket");
    await expect(ask(port)).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });
}
