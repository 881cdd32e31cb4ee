import assert from "node:assert/strict";
import { afterEach } from "vitest";
import type { ServerState } from "../../../src/cli/balancer/balancer.js";
import type { Address } from "../../../src/cluster/network.js";
import { freePort, openSocket } from "../http.js";
import { until } from "../wait.js";
import { type Backend, startBackend } from "./backend.js";
import type { TestBalancer } from "./status.js";

/** Creates a load balancer that listens on `listen`. */
export type MakeBalancer = (listen: Address) => TestBalancer | Promise<TestBalancer>;

/** The names of the first servers. */
export const names = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];

/** Starts a load balancer in front of `backends`. */
export async function startBalancer(
  make: MakeBalancer,
  backends: readonly Backend[],
  servers = backends.map((b) => b.server),
) {
  const port = await freePort();
  const balancer = await make({ host: "127.0.0.1", port });
  await balancer.start(servers);
  const state = async (name: string) =>
    (await balancer.status()).find((status) => status.name === name)?.state;
  const reaches = (name: string, wanted: ServerState) =>
    until(async () => (await state(name)) === wanted, `the state of ${name} is ${wanted}`);
  return { port, balancer, state, reaches };
}

/** Starts load balancers, servers and clients for the tests of one `describe`, and stops them after each test. */
export function balancerFixture(make: MakeBalancer) {
  const toFree: (() => unknown)[] = [];
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
  });
  const setUp = async (count = 3) => {
    const backends: Backend[] = [];
    for (const name of names.slice(0, count)) backends.push(await startBackend(name));
    const started = await startBalancer(make, backends);
    toFree.push(...backends.map((backend) => () => backend.die()), () => started.balancer.stop());
    for (const { name } of backends) await started.reaches(name, "up");
    const [n1, n2 = n1] = backends;
    assert(n1 !== undefined && n2 !== undefined, "at least one backend");
    return { ...started, backends, n1, n2 };
  };
  const open = async (port: number) => {
    const socket = await openSocket(port);
    toFree.push(() => socket.terminate());
    return socket;
  };
  const openMany = async (port: number, count: number) => {
    const sockets = [];
    for (let at = 0; at < count; at++) sockets.push(await open(port));
    return sockets;
  };
  return { make, toFree, setUp, open, openMany };
}

/** The result of {@link balancerFixture}. */
export type BalancerFixture = ReturnType<typeof balancerFixture>;
