import { afterEach, describe, expect, test, vi } from "vitest";
import { resolveBrokerOptions } from "../../src/adapters/shared/broker-options.js";
import type { EndpointCore } from "../../src/endpoint/endpoint.js";
import { createEndpoint, type EndpointOptions } from "../../src/index.js";

const MIB = 1_048_576;

function limitsOf(options: Partial<EndpointOptions> = {}) {
  const endpoint = createEndpoint({ sockets: {}, logger: false, ...options });
  void endpoint.stop();
  return (endpoint as unknown as EndpointCore).guards.limits;
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe("the limits on memory", () => {
  test("follow the limit of the container", () => {
    vi.spyOn(process, "constrainedMemory").mockReturnValue(256 * MIB);

    expect(limitsOf()).toMatchObject({
      bufferedBytesMax: 16 * MIB,
      handshakeQueueMax: 5_000,
      halfOpenMax: 1_250,
    });
    expect(resolveBrokerOptions({}).limits.queueBytesMax).toBe(8 * MIB);
  });

  test("follow SIMURGH_MEMORY_MB", () => {
    vi.stubEnv("SIMURGH_MEMORY_MB", "512");

    expect(limitsOf().bufferedBytesMax).toBe(32 * MIB);
  });

  test("stay as the application has set them, and leave room for its largest message", () => {
    vi.stubEnv("SIMURGH_MEMORY_MB", "256");

    expect(limitsOf({ limits: { bufferedBytesMax: 100 * MIB } }).bufferedBytesMax).toBe(100 * MIB);
    expect(resolveBrokerOptions({ limits: { messageBytesMax: 12 * MIB } }).limits.queueBytesMax).toBe(
      12 * MIB,
    );
  });
});
