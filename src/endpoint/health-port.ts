import { type HealthPort, LOOP_SILENT_HEADER } from "../cluster/health.js";
import type { Address } from "../cluster/network.js";
import { ApiFailure } from "../http-api/failure.js";
import { httpApi } from "../http-api/http-api.js";
import type { ApiKey } from "../http-api/keys.js";
import { pathOf } from "../shared/request-path.js";
import { isFull } from "../sockets/connect.js";
import { type HealthServer, startHealthServer } from "../system/health-server.js";
import { probe } from "../system/probe.js";
import { metricsAnswer, processMetrics } from "../system/process-metrics.js";
import type { EndpointCore } from "./endpoint.js";
import { listMetrics } from "./endpoint-metrics.js";

/** The health port of an endpoint, with its metrics and its HTTP API. */
export type EndpointHealthPort = HealthPort & HealthServer;

interface NodeState {
  /** Whether the port for clients is open. The health port opens earlier. */
  readonly isListening: () => boolean;
  readonly longestTurnMs: () => number;
}

const API_OFF = new ApiFailure(404, "api_off", "the HTTP API is off: set apiKeys").answer;

/** Opens the health port. Rejects with `endpoint_bind_failed`, or with `endpoint_config_invalid` for invalid keys. */
export async function openHealthPort(
  core: EndpointCore,
  address: Address,
  apiKeys: readonly (string | ApiKey)[],
  { isListening, longestTurnMs }: NodeState,
): Promise<EndpointHealthPort> {
  const api =
    apiKeys.length > 0 ? httpApi(core, "/api", { keys: apiKeys, keysOption: "apiKeys" }) : undefined;
  const server = await startHealthServer({
    address,
    isReady: () => isListening() && core.ready,
    isServing: () => isListening() && core.readyLocally,
    isFull: () => isFull(core),
    answer: (request) => {
      if (pathOf(request.target).startsWith("/metrics"))
        return metricsAnswer([...listMetrics(core), ...processMetrics(longestTurnMs())]);
      return api === undefined ? API_OFF : api({ ...request, body: [request.body] });
    },
    logger: core.logger,
  });
  // The node may become ready with its first link to another node.
  core.pubsub.watch(server.beat);
  return { ...server, ask: askHealth };
}

/** Asks the health port of another node. */
async function askHealth(address: Address, timeoutMs: number): Promise<number | undefined> {
  const answer = await probe(address, "/health", timeoutMs);
  if (typeof answer === "string" || answer.status !== 200) return undefined;
  return Number(answer.headers[LOOP_SILENT_HEADER] ?? 0);
}
