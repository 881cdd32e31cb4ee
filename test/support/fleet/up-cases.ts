import { existsSync } from "node:fs";
import { afterEach, expect, test } from "vitest";
import { fleetFolder } from "../../../src/cli/control/folder.js";
import { ask } from "../http.js";
import { runSimurgh } from "../program.js";
import { joinRoom, type RoomClient } from "../rooms/room-client.js";
import { until } from "../wait.js";
import { untilGone, useFleet } from "./fleet.js";
import { sendRequests } from "./fleet-clients.js";

const names = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];

/** Tests of `simurgh up` for each load balancer. Call it within `describe`. */
export function upCases(balancer: "embedded" | "haproxy"): void {
  const start = useFleet(["--balancer", balancer]);
  const opened: RoomClient[] = [];
  afterEach(() => {
    for (const { socket } of opened.splice(0)) socket.terminate();
  });
  const join = async (port: number) => {
    const client = await joinRoom(port);
    opened.push(client);
    return client;
  };
  /** One client on each node, in the order of the nodes. */
  const joinAll = async (port: number): Promise<RoomClient[]> => {
    const clients = new Map<string, RoomClient>();
    // A load balancer sends fewer clients to a node that has restarted.
    await until(async () => {
      const client = await join(port);
      if (clients.has(client.node)) client.socket.terminate();
      else clients.set(client.node, client);
      return clients.size === names.length;
    }, "each node has a client");
    return [...clients.values()].sort((one, other) => one.node.localeCompare(other.node));
  };
  const deliver = async (sender: RoomClient, receiver: RoomClient, body: string) => {
    await until(() => {
      sender.shout(body);
      return receiver.received.includes(body);
    }, `${receiver.node} receives from ${sender.node}`);
  };

  test("prints its URL, balances the load, and connects the nodes", async () => {
    const fleet = await start();
    expect(await fleet.up.line("ready ")).toBe(`ready http://localhost:${fleet.port}`);
    const seen = new Set<unknown>();
    // A busy node reports late that its last connection has closed, so the others may get several in a row.
    for (let at = 0; at < 100 && seen.size < names.length; at++)
      seen.add((await ask(fleet.port)).headers["x-simurgh-node"]);
    expect([...seen].sort()).toEqual(names);
    const clients = await joinAll(fleet.port);
    clients[0]?.shout("hello");
    await until(
      () => clients.every((client) => client.received.length === 1),
      "each client has received the message",
    );
    const rows = await fleet.nodes();
    const printed = await runSimurgh(["nodes", "--json", "--port", String(fleet.port)]);
    expect(JSON.parse(printed.stdout)).toEqual(rows);
    expect(rows.map((row) => row.name)).toEqual(names);
    expect(rows.every((row) => row.ready && row.connections === 1)).toBe(true);
    const processes = fleet.processes();
    for (const row of rows) {
      expect(processes).toContain(row.pid);
      const health = await ask(row.port ?? 0, "/health");
      expect(JSON.parse(health.body)).toMatchObject({ node: row.name, connections: 1 });
    }
  });

  test("keeps the clients and links of a node whose event loop is blocked for 5 s", async () => {
    const fleet = await start();
    const losses = () => (fleet.up.stdout + fleet.up.stderr).match(/node lost|DOWN|state=down/g)?.length;
    const before = losses();
    const clients = await joinAll(fleet.port);
    const [busy, other] = clients;
    if (busy === undefined || other === undefined) throw new Error("there are three clients");
    await deliver(busy, other, "linked");
    busy.block(5_000);
    other.shout("queued");
    await until(() => busy.received.includes("queued"), "the busy node delivers", 20_000);
    await deliver(busy, other, "still linked");
    expect(clients.filter((client) => client.isClosed)).toEqual([]);
    expect(losses()).toBe(before);
  });

  test("restarts a killed node, and no request of a new client fails", async () => {
    const fleet = await start();
    const clients = await joinAll(fleet.port);
    const before = await fleet.nodes();
    const killed = before[1];
    const requests = sendRequests(fleet.port);
    process.kill(killed?.pid ?? 0, "SIGKILL");
    const back = await until(async () => {
      const now = (await fleet.nodes())[1];
      return now?.ready === true && now.pid !== killed?.pid && now;
    }, "the node is ready again");
    expect(back).toMatchObject({ name: killed?.name });
    expect((await requests.end()).bad).toEqual([]);
    await until(() => clients[1]?.isClosed, "the client of the node is closed");
    expect(clients.filter((client) => client.isClosed)).toHaveLength(1);
    const [first, , third] = clients;
    const again = await until(async () => {
      const client = await join(fleet.port);
      if (client.node === killed?.name) return client;
      client.socket.terminate();
      return undefined;
    }, "the node accepts a client again");
    if (first === undefined || third === undefined) throw new Error("there are three clients");
    await deliver(first, again, "from the first");
    await deliver(again, third, "to the third");
    expect(fleet.up.stdout).toContain(`${killed?.name} died: SIGKILL; restarting in 2 s`);
  });

  test("restarts a node after SIGTERM, and no request of a new client fails", async () => {
    const fleet = await start();
    const clients = await joinAll(fleet.port);
    const codes = clients.map(({ socket }) => new Promise((resolve) => socket.on("close", resolve)));
    const before = (await fleet.nodes())[0];
    const requests = sendRequests(fleet.port);
    process.kill(before?.pid ?? 0, "SIGTERM");
    await until(async () => {
      const now = (await fleet.nodes())[0];
      return now?.ready === true && now.pid !== before?.pid;
    }, "the node is ready again");
    expect((await requests.end()).bad).toEqual([]);
    expect(await codes[0]).toBe(1012);
    expect(clients.map((client) => client.isClosed)).toEqual([true, false, false]);
  });

  test("replaces a frozen node, and keeps the clients of the others", async () => {
    const fleet = await start();
    const clients = await joinAll(fleet.port);
    const frozen = (await fleet.nodes())[1]?.pid ?? 0;
    process.kill(frozen, "SIGSTOP");
    await until(() => clients[1]?.isClosed, "the client of the node is closed");
    expect(clients.map((client) => client.isClosed)).toEqual([false, true, false]);
    await untilGone([frozen]);
    await until(async () => (await fleet.nodes()).every(({ ready }) => ready), "three nodes are ready");
  });

  test("stops all processes when it is killed, so that the next fleet can use its port", async () => {
    const fleet = await start();
    const processes = fleet.processes();
    process.kill(fleet.up.pid, "SIGKILL");
    await fleet.up.ended;
    await untilGone(processes);
    const next = await start(fleet.port);
    expect((await next.nodes()).map(({ name, ready }) => [name, ready])).toEqual(
      names.map((name) => [name, true]),
    );
  });

  test("stops all processes after SIGINT", async () => {
    const fleet = await start();
    const clients = await joinAll(fleet.port);
    const processes = fleet.processes();
    expect(processes.length).toBeGreaterThan(3);
    fleet.up.child.kill("SIGINT");
    expect(await fleet.up.ended).toEqual({ code: 0, signal: null });
    await untilGone(processes);
    await until(() => clients.every((client) => client.isClosed), "all clients are closed");
    expect(existsSync(fleetFolder(fleet.port))).toBe(false);
  });
}
