import { expect, it, onTestFinished } from "vitest";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { channel, createEndpoint, socket } from "../../src/index.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";
import { unusedHistory } from "../support/history/unused-history.js";

it("names the method that a history lacks to erase, but only for a topic with history", async () => {
  const chat = channel<{ new_msg: object }>()
    .history("new_msg")
    .join(() => {});
  const core = new EndpointCore({
    name: "n1@test",
    host: undefined,
    sockets: { "/socket": socket().channel("room:*", chat) },
    adapter: Object.assign(new FakeAdapter(), { history: () => unusedHistory }),
    signerFor: undefined,
    clock: new FakeClock(),
    random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
    logger: new MemoryLogger(),
  });
  onTestFinished(() => core.stop());
  await core.start();

  await expect(core.pubsub.history?.erase("other:1")).resolves.toBeUndefined();
  await expect(core.pubsub.history?.erase("room:1")).rejects.toThrow(/^store_unusable: .* erase method/);
});

it("erases a topic in an application without rooms, also through the HTTP API", async () => {
  const key = "key-of-at-least-20-bytes";
  const chat = channel<{ new_msg: object }>()
    .history("new_msg")
    .join(() => {});
  const sockets = { "/socket": socket().channel("chat:*", chat) };
  const api = { keys: [{ key, actions: ["rooms/erase" as const] }] };
  const endpoint = createEndpoint({ sockets, api, logger: false });
  onTestFinished(() => endpoint.stop());
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });

  const topics = ["chat:1", "chat:2", "chat:3"];
  const counts = () =>
    Promise.all(topics.map(async (topic) => (await endpoint.history(topic)).messages.length));
  for (const topic of topics) endpoint.broadcast(topic, "new_msg", {});
  expect(await counts()).toEqual([1, 1, 1]);

  expect(await endpoint.storedRooms.erase("chat:1")).toEqual({ hadRoom: false });
  const request = { method: "POST", headers: { authorization: `Bearer ${key}` } };
  const response = await fetch(`http://127.0.0.1:${port}/api/rooms/erase/chat:2`, request);
  expect(await response.json()).toEqual({ hadRoom: false });
  await expect(endpoint.storedRooms.erase("chat:*")).rejects.toThrow(/one topic, not a pattern/);

  expect(await counts()).toEqual([0, 0, 1]);
});
