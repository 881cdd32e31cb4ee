/** A database or engine in the code wins over flags and variables. The operator, who may not know the code, learns of that here. */

import { engineSecrets } from "../cluster/engine-secrets.js";
import type { PubSubAdapter } from "../cluster/pubsub-adapter.js";
import type { Store } from "../rooms/store.js";
import { findName } from "../shared/input.js";
import type { Logger } from "../shared/logger.js";
import { SECRET_VARIABLE } from "../system/cluster-id.js";
import { signOfProduction } from "../system/production.js";
import { type AppHost, isRunByCommand } from "./app-host.js";

export const STORE_VARIABLE = "SIMURGH_STORE";
export const ENGINE_VARIABLE = "SIMURGH_ENGINE";

/** Any other value of a variable stays out of the log: it can be a URL with a password. */
const KNOWN_NAMES = ["memory", "files", "mesh", "nats", "postgres", "redis"];

/** What the code or a command has given an endpoint. */
export interface GivenSettings {
  readonly store: Store | undefined;
  readonly pubsub: PubSubAdapter | undefined;
  readonly secretKeyBase: string | readonly string[] | undefined;
}

/** The cause and the fix, if a node would lose rooms or messages by ignoring a flag or variable. */
export function whySettingIsIgnored(given: GivenSettings, host: AppHost | undefined): string | undefined {
  const ofVariable = (variable: string) => (isRunByCommand() ? undefined : wantedBy(variable));
  const [store, engine] = [
    host ? host.chosen?.store : ofVariable(STORE_VARIABLE),
    ofVariable(ENGINE_VARIABLE),
  ];
  const used = given.store?.name ?? "memory";

  if (store !== undefined && store !== used) {
    if (given.store === undefined) return notRead(STORE_VARIABLE, store, "store");
    if (signOfProduction() && (used === "memory" || used === "files"))
      return `the code has the store ${used}, but --store or ${STORE_VARIABLE} asks for ${store}: remove store from createEndpoint, and start the program with simurgh node`;
  }

  // A node of the mesh without peers has no engine, also under a command.
  const lacksEngine = engine !== undefined && engine !== "mesh" && given.pubsub === undefined;
  return lacksEngine ? notRead(ENGINE_VARIABLE, engine, "pubsub") : undefined;
}

function notRead(variable: string, wanted: string, option: string): string {
  return `${variable} asks for ${wanted}, but only the commands read it: start the program with simurgh node, or pass ${option} to createEndpoint`;
}

function wantedBy(variable: string): string | undefined {
  const text = process.env[variable]?.trim() ?? "";
  return text === "" ? undefined : (findName(text, KNOWN_NAMES) ?? "an unknown value");
}

/** Logs one warning for each store, engine or secret that the operator has set, and that the endpoint does not use. */
export function warnAboutIgnoredSettings(
  used: GivenSettings,
  host: AppHost | undefined,
  logger: Logger,
): void {
  // A command's settings are meant for the first endpoint of its program, so further ones ignore nothing.
  if (host !== undefined) warnUnderCommand(used, host);
  else if (!isRunByCommand()) warnWithoutCommand(used, logger);
}

/** Writes to the log of the command, because the code may have turned off its own. */
function warnUnderCommand(used: GivenSettings, { context, chosen = {} }: AppHost): void {
  const { logger } = context;

  // Another store of the same kind has its own address and prefix. Two in memory do not differ.
  const areInMemory = chosen.store === "memory" && used.store?.name === "memory";
  if (chosen.store !== undefined && used.store !== context.store && !areInMemory) {
    logger.warn(`the option store in the code overrides --store and ${STORE_VARIABLE}`, {
      ignored: chosen.store,
      used: used.store?.name,
      fix: "remove the option from createEndpoint, or remove the flag or variable",
    });
  }

  if (chosen.engine !== undefined && used.pubsub !== context.pubsub) {
    logger.warn(`the option pubsub in the code overrides --engine and ${ENGINE_VARIABLE}`, {
      ignored: chosen.engine,
      used: used.pubsub?.engine,
      fix: "remove the option from createEndpoint, or remove the flag or variable",
    });
  }

  if (chosen.hasSecret) {
    const ofOperator = [process.env[SECRET_VARIABLE], context.secretKeyBase];
    const others = secretsOf(used).filter(({ values }) => !values.some((one) => ofOperator.includes(one)));
    warnAboutSecrets(others, logger);
  }
}

function warnWithoutCommand(used: GivenSettings, logger: Logger): void {
  warnAboutVariable(STORE_VARIABLE, "store", used.store?.name, logger);
  warnAboutVariable(ENGINE_VARIABLE, "pubsub", used.pubsub?.engine, logger);

  // Such a program reads the variable itself, and may need it for only one of its secrets.
  const secret = process.env[SECRET_VARIABLE];
  const secrets = secretsOf(used);
  if (secret && !secrets.some(({ values }) => values.includes(secret))) warnAboutSecrets(secrets, logger);
}

function warnAboutVariable(variable: string, option: string, used: string | undefined, logger: Logger): void {
  const ignored = wantedBy(variable);
  if (ignored === undefined || used === undefined || ignored === used) return;

  const fix = "remove the option and start the program with simurgh node, or remove the variable";
  logger.warn(`the option ${option} in the code overrides ${variable}`, { ignored, used, fix });
}

interface Secret {
  readonly option: string;
  readonly values: readonly string[];
}

function secretsOf({ pubsub, secretKeyBase }: GivenSettings): Secret[] {
  const secrets = [
    { option: "secretKeyBase", values: [secretKeyBase ?? []].flat() },
    { option: "the secret of pubsub", values: (pubsub && engineSecrets.get(pubsub)?.slice(0, 1)) ?? [] },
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
