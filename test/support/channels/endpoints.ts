import { afterEach } from "vitest";
import { createEndpoint } from "../../../src/endpoint/create-endpoint.js";
import type { Endpoint, EndpointOptions } from "../../../src/endpoint/endpoint-types.js";
import { silentLogger } from "../../../src/system/logger.js";

export interface Listening {
  readonly endpoint: Endpoint;
  readonly port: number;
}

/** Starts endpoints on the loopback interface, and stops them after each test. Call it within `describe`. */
export function useEndpoints(): (options: EndpointOptions, port?: number) => Promise<Listening> {
  const started: Endpoint[] = [];
  afterEach(async () => {
    await Promise.all(started.splice(0).map((endpoint) => endpoint.stop()));
  });
  return async (options, wanted = 0) => {
    const endpoint = createEndpoint({ logger: silentLogger, ...options });
    started.push(endpoint);
    const { port } = await endpoint.listen({ port: wanted, host: "127.0.0.1" });
    return { endpoint, port };
  };
}
