import { createHmac } from "node:crypto";
import { hostname } from "node:os";
import { engineSecrets } from "../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";

export const SECRET_VARIABLE = "SIMURGH_SECRET";

/** Set by `simurgh up` if it has made up the secret, which then changes with each start: the folder in which it runs. */
export const FLEET_FOLDER_VARIABLE = "SIMURGH_FLEET_FOLDER";

/**
 * The id that tells this node's cluster from others in a store: a hash of its secret. Without a lasting secret, the machine and the
 * folder take its place, so that a restart is the same cluster.
 */
export function clusterId(
  engine: PubSubAdapter,
  keyBase: string | readonly string[] | undefined,
  store: string,
): string {
  const fleetFolder = process.env[FLEET_FOLDER_VARIABLE];
  const secret = engineSecrets.get(engine) || process.env[SECRET_VARIABLE] || [keyBase].flat()[0];
  const key = secret && !fleetFolder ? secret : `${hostname()} ${fleetFolder || process.cwd()}`;

  return createHmac("sha256", key).update(`cluster in ${store}`).digest("hex").slice(0, 16);
}
