/** The options of `createEndpoint` win over flags and variables. The operator, who may not know the code, learns of that here. */

import { engineSecrets } from "../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import type { Store } from "../rooms/store.js";
import { findName } from "../shared/input.js";
import type { Logger } from "../shared/logger.js";
import { SECRET_VARIABLE } from "../system/cluster-id.js";
import { type AppHost, isRunByCommand } from "./app-host.js";

export const STORE_VARIABLE = "SIMURGH_STORE";
export const ENGINE_VARIABLE = "SIMURGH_ENGINE";

/** Any other value of a variable stays out of the log: it can be a URL with a password. */
const KNOWN_NAMES = ["memory", "files", "mesh", "nats", "postgres", "redis"];

/** What an endpoint runs with. */
interface UsedSettings {
  readonly store: Store;
  readonly pubsub: PubSubAdapter;
  readonly secretKeyBase: string | readonly string[] | undefined;
}

/** Logs one warning for each store, engine or secret that the operator has set, and that the endpoint does not use. */
export function warnAboutIgnoredSettings(
  used: UsedSettings,
  host: AppHost | undefined,
  logger: Logger,
): void {
  // A command's settings are meant for the first endpoint of its program, so further ones ignore nothing.
  if (host !== undefined) warnUnderCommand(used, host);
  else if (!isRunByCommand()) warnWithoutCommand(used, logger);
}

/** Writes to the log of the command, because the code may have turned off its own. */
function warnUnderCommand(used: UsedSettings, { context, chosen = {} }: AppHost): void {
  const { logger } = context;

  // Another store of the same kind has its own address and prefix. Two in memory do not differ.
  const areInMemory = chosen.store === "memory" && used.store.name === "memory";
  if (chosen.store !== undefined && used.store !== context.store && !areInMemory) {
    logger.warn(`the option store in the code overrides --store and ${STORE_VARIABLE}`, {
      ignored: chosen.store,
      used: used.store.name,
      fix: "remove the option from createEndpoint, or remove the flag or variable",
    });
  }

  if (chosen.engine !== undefined && used.pubsub !== context.pubsub) {
    logger.warn(`the option pubsub in the code overrides --engine and ${ENGINE_VARIABLE}`, {
      ignored: chosen.engine,
      used: used.pubsub.engine,
      fix: "remove the option from createEndpoint, or remove the flag or variable",
    });
  }

  if (chosen.hasSecret) {
    const ofOperator = [process.env[SECRET_VARIABLE], context.secretKeyBase];
    const others = secretsOf(used).filter(({ values }) => !values.some((one) => ofOperator.includes(one)));
    warnAboutSecrets(others, logger);
  }
}

function warnWithoutCommand(used: UsedSettings, logger: Logger): void {
  warnAboutVariable(STORE_VARIABLE, "store", used.store.name, logger);
  warnAboutVariable(ENGINE_VARIABLE, "pubsub", used.pubsub.engine, logger);

  // Such a program reads the variable itself, and may need it for only one of its secrets.
  const secret = process.env[SECRET_VARIABLE];
  const secrets = secretsOf(used);
  if (secret && !secrets.some(({ values }) => values.includes(secret))) warnAboutSecrets(secrets, logger);
}

function warnAboutVariable(variable: string, option: string, used: string, logger: Logger): void {
  const text = process.env[variable]?.trim() ?? "";
  const wanted = findName(text, KNOWN_NAMES);
  // A node of the mesh without peers has the engine `local`, also under a command.
  if (text === "" || wanted === used || (wanted === "mesh" && used === "local")) return;

  logger.warn(`${variable} has no effect without simurgh node or simurgh up`, {
    ignored: wanted ?? "an unknown value",
    used,
    fix: `start the program with simurgh node and without the ${option} option, or set that option in createEndpoint`,
  });
}

interface Secret {
  readonly option: string;
  readonly values: readonly string[];
}

function secretsOf({ pubsub, secretKeyBase }: UsedSettings): Secret[] {
  const secrets = [
    { option: "secretKeyBase", values: [secretKeyBase ?? []].flat() },
    { option: "the secret of pubsub", values: engineSecrets.get(pubsub)?.slice(0, 1) ?? [] },
  ];
  return secrets.filter(({ values }) => values.length > 0);
}

function warnAboutSecrets(secrets: readonly Secret[], logger: Logger): void {
  if (secrets.length === 0) return;

  logger.warn(`a secret in the code overrides ${SECRET_VARIABLE}`, {
    used: secrets.map(({ option }) => option).join(" and "),
    fix: `read the secret from ${SECRET_VARIABLE}, or remove the variable`,
  });
}
