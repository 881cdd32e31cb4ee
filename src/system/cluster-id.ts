import { createHmac } from "node:crypto";
import { hostname } from "node:os";
import { engineSecrets } from "../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import { SimurghError } from "../shared/errors.js";

export const SECRET_VARIABLE = "SIMURGH_SECRET";

/** As for the secret of an engine. */
const SECRET_BYTES_MIN = 16;

/** Undefined if the variable is unset or empty. Throws `endpoint_config_invalid` for a short secret, without quoting it. */
export function readSecret(): string | undefined {
  const secret = process.env[SECRET_VARIABLE] || undefined;
  if (secret === undefined || Buffer.byteLength(secret) >= SECRET_BYTES_MIN) return secret;

  const cause = `${SECRET_VARIABLE} is shorter than ${SECRET_BYTES_MIN} bytes, so others could guess it and forge tokens`;
  const fix = "set it to the same value on all nodes, such as the output of: openssl rand -base64 32";
  throw new SimurghError("endpoint_config_invalid", `${cause}; ${fix}`);
}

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
  const secret = engineSecrets.get(engine) || readSecret() || [keyBase].flat()[0];
  const key = secret && !fleetFolder ? secret : `${hostname()} ${fleetFolder || process.cwd()}`;

  return createHmac("sha256", key).update(`cluster in ${store}`).digest("hex").slice(0, 16);
}
