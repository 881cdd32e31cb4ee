import { createHmac } from "node:crypto";
import { hostname } from "node:os";
import type { ClaimIds } from "../cluster/claim.js";
import { engineSecrets } from "../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import { invalid } from "../options/option-checks.js";

export const SECRET_VARIABLE = "SIMURGH_SECRET";
export const ACCEPTED_SECRETS_VARIABLE = "SIMURGH_ACCEPTED_SECRETS";

/** As for the secret of an engine. */
const SECRET_BYTES_MIN = 16;

/** Undefined if the variable is unset or empty. Throws `endpoint_config_invalid` for a short secret, without quoting it. */
export function readSecret(): string | undefined {
  const secret = process.env[SECRET_VARIABLE] || undefined;
  if (secret === undefined || Buffer.byteLength(secret) >= SECRET_BYTES_MIN) return secret;

  const cause = `${SECRET_VARIABLE} is shorter than ${SECRET_BYTES_MIN} bytes, so others could guess it and forge tokens`;
  const fix = "set it to the same value on all nodes, such as the output of: openssl rand -base64 32";
  throw invalid(`${cause}; ${fix}`);
}

/**
 * Reads one secret, or a JSON list. White space belongs to a secret, as in `SIMURGH_SECRET`. Throws `endpoint_config_invalid`; the
 * message does not contain the secrets.
 */
export function readAcceptedSecrets(text = ""): readonly string[] {
  if (text.trim() === "") return [];

  let secrets: readonly unknown[];
  try {
    secrets = text.trim().startsWith("[") ? JSON.parse(text) : [text];
  } catch {
    // The error of the parser quotes the text.
    throw invalid(`${ACCEPTED_SECRETS_VARIABLE} begins with [ but is not JSON`);
  }

  const isSecret = (one: unknown): one is string =>
    typeof one === "string" && Buffer.byteLength(one) >= SECRET_BYTES_MIN;
  if (secrets.every(isSecret)) return secrets;
  throw invalid(`each secret in ${ACCEPTED_SECRETS_VARIABLE} must have at least ${SECRET_BYTES_MIN} bytes`);
}

/** Set by `simurgh up` if it has made up the secret, which then changes with each start: the folder in which it runs. */
export const FLEET_FOLDER_VARIABLE = "SIMURGH_FLEET_FOLDER";

/** What tells a node's cluster from others in a store. */
export interface ClusterIdentity {
  /** The id in the lease of this store. Without a lasting secret, it stands for the machine and the folder. */
  leaseId(store: string): string;
  /** They don't depend on the store, so a cluster also recognizes a backup of it. */
  readonly claimIds: ClaimIds;
  /** Those of the engine and of the variables, which all nodes have. */
  readonly secrets: readonly string[];
  /** Whether the cluster has the same secret at its next start. */
  readonly hasLastingSecret: boolean;
}

/** `keyBase` is the application's own `secretKeyBase`. Throws `endpoint_config_invalid` for invalid variables. */
export function clusterIdentity(
  engine: PubSubAdapter,
  keyBase: string | readonly string[] | undefined,
  command: { readonly isDev?: boolean } | undefined,
): ClusterIdentity {
  const fleetFolder = process.env[FLEET_FOLDER_VARIABLE];
  const keyBases = [keyBase ?? []].flat();
  const secrets = [...(engineSecrets.get(engine) ?? []), readSecret()].filter((one) => one !== undefined);
  const lasting = fleetFolder ? undefined : secrets[0] || (command ? undefined : keyBases[0]) || undefined;

  const isDev = command?.isDev === true;
  const accepted = readAcceptedSecrets(process.env[ACCEPTED_SECRETS_VARIABLE]);
  const claimIdOf = (secret: string): string => idOf(secret, "claim of a store");

  return {
    leaseId: (store) =>
      idOf(lasting ?? `${hostname()} ${fleetFolder || process.cwd()}`, `cluster in ${store}`),
    claimIds: {
      own: lasting === undefined || isDev ? undefined : claimIdOf(lasting),
      known: [...secrets, ...keyBases, ...accepted].map(claimIdOf),
      isDev,
    },
    secrets: [...secrets, ...accepted],
    hasLastingSecret: lasting !== undefined,
  };
}

function idOf(secret: string, purpose: string): string {
  return createHmac("sha256", secret).update(purpose).digest("hex").slice(0, 16);
}
