import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { openStores } from "../../src/endpoint/open-stores.js";
import { createEndpoint } from "../../src/index.js";
import { StoreUnreachableError } from "../../src/shared/errors.js";
import { NodeServer } from "../../src/transports/node/node-server.js";
import { MemoryLogger, turn } from "../support/channels/node.js";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { FakeClock } from "../support/fake-clock.js";
import { ask, freePort } from "../support/http.js";
import { fixture } from "../support/program.js";
import { deferred, until } from "../support/wait.js";

const host = "127.0.0.1";

function createNode() {
  const logger = new MemoryLogger();
  const endpoint = createEndpoint({ name: "n1@test", sockets: {}, logger });
  onTestFinished(() => endpoint.stop());
  return { endpoint, logger };
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe("a node that starts", () => {
  test("says what it has understood", async () => {
    vi.stubEnv("SIMURGH_MEMORY_MB", "256");
    const { endpoint, logger } = createNode();

    const { port } = await endpoint.listen({ host, port: 0 });

    const url = `http://${host}:${port}`;
    const fields = { url, node: "n1@test", engine: "local", store: "memory", memoryMb: 256, otherNodes: 0 };
    expect(logger.lines).toEqual([{ level: "info", message: "listening", fields }]);
  });

  test("is not ready at its health port before the port for clients is open", async () => {
    const opened = deferred();
    const listen = vi.spyOn(NodeServer.prototype, "listen").mockReturnValue(opened.promise.then(() => 1));
    const { endpoint } = createNode();
    const healthPort = await freePort();

    const listening = endpoint.listen({ host, port: 0, healthPort });
    await until(() => listen.mock.calls.length > 0, "the node opens its port");
    expect((await ask(healthPort, "/ready")).status).toBe(503);

    opened.resolve();
    await listening;
    expect((await ask(healthPort, "/ready")).status).toBe(200);
  });

  test("does not load the agent of NODE_OPTIONS in its health thread", async () => {
    vi.stubEnv("NODE_OPTIONS", `--require ${fixture("main-thread-agent.cjs")}`);
    const { endpoint } = createNode();

    const { healthPort = 0 } = await endpoint.listen({ host, port: 0, healthPort: 0 });

    expect((await ask(healthPort, "/ready")).status).toBe(200);
  });
});

describe("a node that waits for its store", () => {
  const unreachable = (reason: string) => new StoreUnreachableError(reason, undefined);

  /** The store fails with each of the errors in turn, and then opens. */
  async function openAfter(errors: Error[], limitMs = 60_000) {
    const clock = new FakeClock();
    const logger = new MemoryLogger();
    const warn = vi.spyOn(logger, "warn");
    const onWaiting = vi.fn();
    const closeStore = vi.fn(async () => {});
    const openStore = async () => {
      if (errors.length > 0) throw errors.shift();
    };

    const random = { ...systemParts.random, fraction: () => 0.5 };
    const context = { clock, random, logger, wait: { limitMs, onWaiting }, isStarting: () => true };
    const opened = openStores([{ openStore, closeStore }], context).catch((cause: unknown) => cause);
    await turn();
    await clock.advance(60_000, turn);
    return { failure: await opened, warn, onWaiting, closeStore };
  }

  test("reports the wait once, and logs it again only for another reason", async () => {
    const { warn, onWaiting } = await openAfter(
      ["refused", "refused", "loading", "loading"].map(unreachable),
    );

    expect(onWaiting).toHaveBeenCalledOnce();
    expect(warn.mock.calls).toEqual([
      ["waiting for the store", { reason: "refused", limitS: 60, fix: expect.any(String) }],
      ["waiting for the store", { reason: "loading", limitS: 60, fix: expect.any(String) }],
    ]);
  });

  test("closes the store after each failed attempt", async () => {
    const { failure, closeStore } = await openAfter([unreachable("refused"), unreachable("refused")]);

    expect(failure).toBeUndefined();
    expect(closeStore).toHaveBeenCalledTimes(2);
  });

  test("gives up at its time limit", async () => {
    const refused = unreachable("refused");
    const { failure } = await openAfter([refused, refused, refused], 1);

    expect(failure).toBe(refused);
  });
});
