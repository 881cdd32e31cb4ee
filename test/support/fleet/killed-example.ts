/** An example on three nodes behind the embedded load balancer, for tests that kill its nodes. */

import { connect } from "simurgh/client";
import { expect } from "vitest";
import { WebSocket } from "ws";
import { pidOf } from "../chat/chat-nodes.js";
import { lasting } from "../lasting.js";
import { until } from "../wait.js";
import { startExample } from "./example-fleet.js";
import type { Fleet } from "./fleet.js";

export const nodes = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];

/** The time between two pushes of a user. */
const pauseMs = 100;

/** What the end of a suite must stop. */
const ends: (() => unknown)[] = [];

export async function endAll(): Promise<void> {
  for (const end of ends.splice(0).reverse()) await end();
}

export async function start(example: string): Promise<Fleet> {
  const fleet = await startExample(example, nodes.length, {});
  ends.push(() => fleet.end());

  expect(await fleet.up.line("ready ")).toBe(`ready http://localhost:${fleet.port}`);
  return fleet;
}

export function open({ port }: Fleet) {
  const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
  ends.push(() => client.disconnect());
  return client;
}

/** Kills a node, and waits until it is ready again. `work` runs again and again meanwhile. */
export async function kill(fleet: Fleet, node: string, work: () => Promise<unknown>): Promise<void> {
  const killed = await pidOf(fleet, node);
  const isBack = async () => (await fleet.nodes()).every(({ pid, ready }) => ready && pid !== killed);

  const underWay = work();
  process.kill(killed, "SIGKILL");
  await underWay;

  // A push that fails must fail the test, so it is not part of the condition.
  let isWaiting = true;
  const back = until(isBack, `${node} is ready again`, 20_000).finally(() => {
    isWaiting = false;
  });
  while (isWaiting) await Promise.all([work(), Promise.race([back, lasting(pauseMs)])]);
  await back;
}
