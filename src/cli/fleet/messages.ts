import type { Signals } from "../../cluster/autoscale/policy.js";
import type { NodeStage, SignalValues } from "../../cluster/node-report.js";
import { ENGINE_VARIABLE, STORE_VARIABLE } from "../../endpoint/ignored-settings.js";
import type { ApiKey } from "../../http-api/keys.js";
import { invalid } from "../../options/option-checks.js";
import { isRecord } from "../../shared/json.js";
import type { Logger } from "../../shared/logger.js";
import { ACCEPTED_SECRETS_VARIABLE, SECRET_VARIABLE } from "../../system/cluster-id.js";

/** Environment variables of the nodes. `settings.ts` says which of them a deploy can change. */
export const variables = {
  /** Secrets that a node accepts besides its own: one secret, or a JSON list. */
  acceptedSecrets: ACCEPTED_SECRETS_VARIABLE,
  /** Keys of the HTTP API: one key, or a JSON list. */
  apiKeys: "SIMURGH_API_KEYS",
  balancer: "SIMURGH_BALANCER",
  dashboard: "SIMURGH_DASHBOARD_TOKEN",
  /** Which of `store`, `engine`, `secret` and `folder` the command that has started the node has filled in itself, with commas between. */
  defaults: "SIMURGH_COMMAND_DEFAULTS",
  /** The default of `--engine`. */
  engine: ENGINE_VARIABLE,
  /** The default of `--idle-period`. */
  idlePeriod: "SIMURGH_IDLE_PERIOD",
  /** `1`: only this machine can reach the load balancer. */
  local: "SIMURGH_LOCAL",
  /** The prefix of all names of this cluster at a broker. */
  prefix: "SIMURGH_PREFIX",
  /** The default of `--ready-needs-engine`. A variable, because a deploy can start nodes of a release that lacks the option. */
  readyNeedsEngine: "SIMURGH_READY_NEEDS_ENGINE",
  /** `false`: the certificate of a Redis server is not checked. */
  redisVerify: "SIMURGH_REDIS_VERIFY",
  /** The secret that the nodes of a cluster share. */
  secret: SECRET_VARIABLE,
  /** The `signals` of the policy file of `simurgh up`, as JSON. */
  signals: "SIMURGH_POLICY_SIGNALS",
  /** The default of `--store`. */
  store: STORE_VARIABLE,
  /** The folder of `--store files`. */
  storeFolder: "SIMURGH_STORE_FOLDER",
  /** `1`: the node runs under `simurgh up`. */
  supervised: "SIMURGH_SUPERVISED",
} as const;

/**
 * Reads the keys of the HTTP API: one key, or a JSON list as the option `apiKeys` takes it. Returns undefined if
 * there is none. Throws `endpoint_config_invalid`; the message does not contain the keys.
 */
export function readApiKeys(
  value: string | undefined,
  logger: Logger,
): readonly (string | ApiKey)[] | undefined {
  // A secret from a file often ends with a line break.
  const text = value?.trim() ?? "";
  if (text === "") return undefined;

  if (!text.startsWith("[")) {
    const fix = 'write one key without quotes, or a JSON list: ["first-key","second-key"]';
    if (/^["']|,/.test(text))
      logger.warn(`${variables.apiKeys} is read as one key, with its commas and quotes`, { fix });
    else if (/\s/.test(text))
      logger.warn(`${variables.apiKeys} is read as one key, with its spaces and line breaks`, { fix });
    return [text];
  }

  try {
    return JSON.parse(text);
  } catch {
    throw invalid(`${variables.apiKeys} begins with [ but is not JSON`);
  }
}

/** Messages from a node to `simurgh up`, over the IPC channel. */
export type NodeMessage =
  /** The store is unreachable. The node waits for it up to `limitMs`. */
  | { readonly type: "simurgh:waiting"; readonly limitMs: number }
  /** The node is ready. */
  | {
      readonly type: "simurgh:listening";
      readonly port: number;
      readonly healthPort?: number | undefined;
      /** The node may take this much longer than usual to stop. */
      readonly extraStopMs?: number;
      /** The signals behind its `simurgh_fleet_nodes_wanted`. Undefined if the application's own object has none. */
      readonly signals?: Signals | undefined;
      /** Whether `simurgh:client` may come with a bare handle instead of a socket. */
      readonly takesHandles?: boolean;
    }
  /** Sent once a second, and when the stage changes. */
  | { readonly type: "simurgh:status"; readonly stage: NodeStage; readonly values: SignalValues }
  /**
   * How many connections that came with `simurgh:client` are open. Sent when the number has changed. `taken` is the id of
   * the latest such command.
   */
  | { readonly type: "simurgh:clients"; readonly open: number; readonly taken: number }
  /** The node cannot start and exits. `isPortTaken`: another program uses one of its ports. */
  | { readonly type: "simurgh:failed"; readonly message: string; readonly isPortTaken?: boolean };

/** A change of the other nodes. It also applies while the node starts. */
export type PeerCommand =
  /** Another node has begun to start: dial it. */
  | { readonly type: "simurgh:added"; readonly peer: string }
  /** Another node has exited, or was removed from the fleet: do not reconnect to it. */
  | { readonly type: "simurgh:removed"; readonly name: string };

export type NodeCommand = PeerCommand | LifecycleCommand;

export type LifecycleCommand =
  /** Drain, then exit with code 0. Connections that remain after `limitMs` are closed at once. */
  | { readonly type: "simurgh:drain"; readonly limitMs: number }
  | { readonly type: "simurgh:cancel-drain" }
  /** Sent with a connection, which the node takes over. */
  | { readonly type: "simurgh:client"; readonly id: number }
  /** Stop without a drain. */
  | { readonly type: "simurgh:stop" };

/** Whether a message is one of the above. The application can send messages of its own over the same channel. */
export function isOwnMessage<Message extends NodeMessage | NodeCommand>(value: unknown): value is Message {
  return isRecord(value) && String(value.type).startsWith("simurgh:");
}
