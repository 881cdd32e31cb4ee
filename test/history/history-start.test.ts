import { describe, expect, it } from "vitest";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { channel, socket } from "../../src/index.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";
import { FakeClock } from "../support/fake-clock.js";
import { unusedHistory } from "../support/history/unused-history.js";

const chat = channel<{ new_msg: object }>()
  .history("new_msg")
  .join(() => {});

/** Begins to start an endpoint whose history is not ready. */
async function start() {
  const history = { ...unusedHistory, isReady: false };

  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  const core = new EndpointCore({
    name: "n1@test",
    host: undefined,
    sockets: { "/socket": socket().channel("room:*", chat) },
    adapter: Object.assign(new FakeAdapter(), { history: () => history }),
    signerFor: undefined,
    clock,
    random: { fraction: () => 0, bytes: (length) => new Uint8Array(length) },
    logger,
  });

  const outcome = core.start().then(() => "started", String);
  await turn();
  const becomeReady = () => Object.assign(history, { isReady: true });
  return { core, logger, outcome, becomeReady, pass: (ms: number) => clock.advance(ms, turn) };
}

describe("an endpoint whose history is not ready", () => {
  it("accepts no clients until it is", async () => {
    const { core, logger, outcome, becomeReady, pass } = await start();
    await pass(5_000);
    expect([core.ready, core.acceptsClients]).toEqual([false, false]);

    becomeReady();
    await pass(100);
    expect([await outcome, core.ready]).toEqual(["started", true]);
    expect(logger.at("warn")).toEqual([]);
  });

  it("is ready after 15 s anyway, and warns", async () => {
    const { core, logger, pass } = await start();
    await pass(14_900);
    expect(core.ready).toBe(false);

    await pass(200);
    expect(core.ready).toBe(true);
    expect(logger.at("warn")).toEqual(["ready before the history has joined the cluster"]);
  });

  it("stops without waiting for it", async () => {
    const { core, logger, outcome, pass } = await start();
    await core.stop();
    await pass(100);

    expect(await outcome).toContain("start failed: the endpoint is stopped");
    expect(logger.at("warn")).toEqual([]);
  });
});
