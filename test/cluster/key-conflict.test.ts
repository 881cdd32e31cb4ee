import { expect, it } from "vitest";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { socket } from "../../src/index.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";

it("a node with a made-up key listens for older nodes before it is ready, also after a reconnect", async () => {
  const adapter = new FakeAdapter();
  const clock = new FakeClock();
  const endpoint = new EndpointCore({
    name: "n1@test",
    host: undefined,
    sockets: { "/socket": socket() },
    adapter,
    drain: {},
    fleet: { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } },
    usesMadeUpKey: () => true,
    signerFor: undefined,
    clock,
    random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
    logger: new MemoryLogger(),
  });

  await endpoint.start();
  expect(endpoint.ready).toBe(false);

  await clock.advance(5_000, turn);
  expect(endpoint.ready).toBe(true);

  adapter.host?.changed({ type: "engine_up" });
  expect(endpoint.ready).toBe(false);

  await clock.advance(5_000, turn);
  expect(endpoint.ready).toBe(true);
});
