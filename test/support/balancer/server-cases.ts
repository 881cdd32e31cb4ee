import { expect, test } from "vitest";
import { ask, nextMessage } from "../http.js";
import { until } from "../wait.js";
import { startBackend } from "./backend.js";
import type { BalancerFixture } from "./fixture.js";

/** Tests with servers that are added, changed and removed. */
export function serverCases({ toFree, setUp, open, openMany }: BalancerFixture): void {
  test("uses the new address of a server, and keeps the connections to the old one", async () => {
    const { port, balancer, n1 } = await setUp(1);
    const socket = await open(port);
    const moved = await startBackend("moved");
    toFree.push(() => moved.die());
    await balancer.set({ ...moved.server, name: n1.name });
    await until(
      async () => (await ask(port)).headers["x-simurgh-node"] === "moved",
      "the new address is used",
    );
    socket.send("old");
    expect(String(await nextMessage(socket))).toBe(`${n1.name} old`);
  });

  test("balances by weight, and sends no new connections at weight 0", async () => {
    const { port, balancer, n1, n2, state } = await setUp(2);
    await balancer.set({ ...n1.server, weight: 50 });
    await openMany(port, 30);
    expect([n1.sockets, n2.sockets]).toEqual([10, 20]);
    await balancer.set({ ...n1.server, weight: 0 });
    expect(await state(n1.name)).toBe("draining");
    await openMany(port, 5);
    expect([n1.sockets, n2.sockets]).toEqual([10, 25]);
  });

  test("sends health checks to added servers", async () => {
    const { port, balancer, n1, state, reaches } = await setUp(1);
    const added = await startBackend("n2@127.0.0.1");
    toFree.push(() => added.die());
    await balancer.set(added.server);
    added.readyStatus = 503;
    await reaches(added.name, "draining");
    await openMany(port, 4);
    expect([n1.sockets, added.sockets]).toEqual([4, 0]);
    added.readyStatus = 200;
    await reaches(added.name, "up");
    await openMany(port, 4);
    expect([n1.sockets, added.sockets]).toEqual([4, 4]);
    await added.die();
    await reaches(added.name, "down");
    expect(await state(n1.name)).toBe("up");
    expect((await balancer.status()).map(({ name }) => name)).toEqual([n1.name, added.name]);
  });

  test("closes only the connections of a removed server", async () => {
    const { port, balancer, n1, backends } = await setUp();
    const sockets = await openMany(port, 6);
    const closed = () => sockets.filter((socket) => socket.readyState === socket.CLOSED).length;
    const others = backends.filter((backend) => backend !== n1).map(({ name }) => name);
    await balancer.remove(n1.name);
    expect((await balancer.status()).map(({ name }) => name)).toEqual(others);
    await until(() => closed() === 2 && n1.sockets === 0, "its clients are closed");
    const before = n1.requests;
    for (let at = 0; at < 9; at++) expect((await ask(port)).status).toBe(200);
    expect(n1.requests).toBe(before);
    for (const socket of sockets.filter((socket) => socket.readyState === socket.OPEN)) {
      socket.send("still there");
      expect(String(await nextMessage(socket))).toContain("still there");
    }
    expect(closed()).toBe(2);
  });

  test("drains a server at weight 0, so that it can be removed without closing connections", async () => {
    const { port, balancer, n1 } = await setUp(2);
    const sockets = await openMany(port, 4);
    await balancer.set({ ...n1.server, weight: 0 });
    await openMany(port, 4);
    expect(n1.sockets).toBe(2);
    for (const socket of sockets) socket.send("where");
    const answers = await Promise.all(sockets.map((socket) => nextMessage(socket)));
    for (const [at, answer] of answers.entries())
      if (String(answer).startsWith(n1.name)) sockets[at]?.close();
    const left = async () => (await balancer.status()).find(({ name }) => name === n1.name)?.connections;
    await until(async () => (await left()) === 0, "the server has no connections");
    await balancer.remove(n1.name);
    expect((await ask(port)).status).toBe(200);
    expect(sockets.filter((socket) => socket.readyState === socket.OPEN)).toHaveLength(2);
  });

  test("can add the name of a removed server again at another address", async () => {
    const { port, balancer, n1, reaches } = await setUp(1);
    await open(port);
    const next = await startBackend("next");
    toFree.push(() => next.die());
    await balancer.remove(n1.name);
    await balancer.set({ ...next.server, name: n1.name });
    expect((await ask(port)).headers["x-simurgh-node"]).toBe("next");
    await reaches(n1.name, "up");
    expect(await balancer.status()).toHaveLength(1);
  });

  test("counts the connections of each server", async () => {
    const { port, balancer } = await setUp();
    await openMany(port, 6);
    await until(
      async () => (await balancer.status()).every((status) => status.connections === 2),
      "each server has two connections",
    );
  });
}
