import { expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { nodeReporter } from "../../src/dashboard/node-details.js";
import { listMetrics } from "../../src/endpoint/endpoint-metrics.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { startNode } from "../support/channels/node.js";

async function setUp() {
  const compute = (payload: unknown): void => node.clock.skip(Number(Object(payload).ms ?? 0));
  const room = channel()
    .join((_ch, params) => compute(params))
    .on("render", (_ch, payload) => compute(payload))
    .on("later", (ch, payload) => ch.send(payload))
    .on("wait", () => new Promise<void>((resolve) => node.clock.after(1_000, resolve)))
    .onOther((_ch, _event, payload) => compute(payload))
    .info((_ch, message) => compute(message));
  const node = await startNode(socket().channel("room:*", room));
  const client = await node.connect();
  await client.join("room:1");

  const push = (event: string, ms: number): void => client.send(["1", null, "room:1", event, { ms }]);
  const warnings = () =>
    node.logger.lines.filter(({ level }) => level === "warn").map(({ fields }) => fields);
  return { node, client, push, warnings };
}

it("logs the route and event of a handler that blocks the node, also among quick calls", async () => {
  const { push, warnings } = await setUp();
  for (let i = 0; i < 20; i++) for (const ms of [0, 50]) push("render", ms);

  expect(warnings()).toMatchObject([{ route: "room:*", event: "render", longestMs: 50 }]);
});

it("shows the handler in the metrics, and for a minute in the dashboard", async () => {
  const { node, push } = await setUp();
  push("render", 300);

  const metric = listMetrics(node.core).find(({ name }) => name === "simurgh_handler_blocking_seconds_total");
  expect(metric?.samples).toEqual([{ labels: { route: "room:*", event: "render" }, value: 0.3 }]);
  expect(nodeReporter(node.core)().blockingHandlers).toEqual([["room:*", "render", 300]]);

  node.clock.pass(60_000);
  expect(nodeReporter(node.core)().blockingHandlers).toEqual([]);
});

it("logs each of two handlers", async () => {
  const { push, warnings } = await setUp();
  push("render", 300);
  push("a name of the client", 300);

  expect(warnings().map(({ event }) => event)).toEqual(["render", "*"]);
});

it("names join, and other callbacks without blaming the handler before them", async () => {
  const { client, push, warnings } = await setUp();
  await client.join("room:2", "2", { ms: 300 });
  push("later", 300);
  await client.received();

  expect(warnings().map(({ event }) => event)).toEqual(["phx_join", "afterJoin, info or intercept"]);
});

it("says nothing of a rare pause, or of a handler that waits", async () => {
  const { node, client, push, warnings } = await setUp();
  for (let i = 0; i < 4; i++) {
    push("render", 100);
    node.clock.pass(40_000);
    client.sink.bytesReceived++;
  }
  push("wait", 0);
  node.clock.pass(1_000);
  await client.received();

  expect(warnings()).toEqual([]);
});
