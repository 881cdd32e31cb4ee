import { expect, it, onTestFinished } from "vitest";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { channel, socket } from "../../src/index.js";
import { FakeAdapter } from "../support/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";
import { MemoryLogger } from "../support/node.js";
import { unusedHistory } from "../support/unused-history.js";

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
  await expect(core.pubsub.history?.erase("room:1")).rejects.toThrow(/^store_unusable: .* method erase/);
});
