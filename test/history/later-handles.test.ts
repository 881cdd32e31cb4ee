/** A later handle's `join()` resolves before the server has answered its request for the latest messages. */

import { expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const chat = channel<{ said: { n: number } }>()
  .history("said")
  .join()
  .on("tell", (ch) => ch.broadcastFrom("said", { n: 0 }));
const app = socket().channel("chat:*", chat);

it.each([
  ["-1", "late", [4], false],
  ["-1", "lost", [4], false],
  ["-3", "late", [2, 3, 4], true],
  ["-3", "lost", [2, 3, 4], true],
  ["-50", "lost", [1, 2, 3, 4], true],
])("with %s and a %s request, it gets %j and recovered: %s", async (since, request, numbers, recovered) => {
  const { endpoint, port } = await start({ sockets: { "/socket": app } });
  const { client, up, cut } = tappedClient<typeof app>(port);
  await endpoint.broadcast("chat:1", "said", { n: 1 });
  const first = client.channel("chat:1");
  await Promise.all([new Promise((resolve) => first.on("said", resolve)), first.join({ since: "-50" })]);

  const later = client.channel("chat:1");
  const seen = { numbers: [] as number[], recovered: [] as boolean[] };
  later.on("said", ({ n }) => seen.numbers.push(n));
  later.onHistory((event) => seen.recovered.push(event.recovered));
  up.hold("phx_history");
  await later.join({ since });

  if (request === "lost") cut();
  for (const n of [2, 3, 4]) await endpoint.broadcast("chat:1", "said", { n });
  up.release();

  await until(() => seen.numbers.includes(4), "the last message arrives");
  expect(seen).toEqual({ numbers, recovered: [recovered] });
});

it("that joins during a reconnect has missed nothing of what came before", async () => {
  const { endpoint, port } = await start({ sockets: { "/socket": app } });
  const { client, up, down, cut } = tappedClient<typeof app>(port);
  await client.channel("chat:1").join({ since: "" });
  await until(() => down.count("phx_history") === 1, "the client has a position");

  cut();
  up.hold("phx_join");
  await until(() => up.count("phx_join") === 2, "the client rejoins");
  for (const n of [1, 2, 3]) await endpoint.broadcast("chat:1", "said", { n });

  const later = client.channel("chat:1");
  const event = new Promise((resolve) => later.onHistory(resolve));
  const joined = later.join({ since: "-1" });
  up.release();
  await joined;

  expect(await event).toEqual({ recovered: true, count: 1 });
});

it("is told of what its count has cut off, even if its own message shortens the answer", async () => {
  const { endpoint, port } = await start({ sockets: { "/socket": app } });
  const { client, up } = tappedClient<typeof app>(port);
  const first = client.channel("chat:1");
  await first.join({ since: "" });

  up.hold("tell");
  const told = first.push("tell");
  const later = client.channel("chat:1");
  const event = new Promise((resolve) => later.onHistory(resolve));
  await later.join({ since: "-2" });
  const heard: number[] = [];
  first.on("said", ({ n }) => heard.push(n));
  for (const n of [1, 2, 3]) await endpoint.broadcast("chat:1", "said", { n });
  await until(() => heard.length === 3, "the connection has all messages");
  up.releaseOne();
  await told;
  up.release();

  expect(await event).toEqual({ recovered: false, count: 1 });
});
