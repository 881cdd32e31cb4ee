/** In production, whatever needs a store fails unless somebody has named one. A default would be gone after the next deploy. */

import { statSync } from "node:fs";
import { dirname } from "node:path";
import { folderOf, type StoreFolder } from "../adapters/files/file-store.js";
import type { Store } from "../rooms/store.js";
import { currentPlatform } from "../system/platform.js";
import { signOfProduction } from "../system/production.js";
import { type HostStore, isRunByCommand } from "./app-host.js";
import { STORE_VARIABLE } from "./ignored-settings.js";

/** The cause and the fix. Undefined outside production, or if the store may be used there. `store` is undefined if there is none. */
export function whyStoreIsUnfit(store: Store | undefined, host: HostStore | undefined): string | undefined {
  const sign = signOfProduction();
  if (sign === undefined) return undefined;

  const ofCommand = store !== undefined && store === host?.store ? host : undefined;
  const folder = storeFolderOf(store, host);
  const fault = folder === undefined ? memoryFault(store, ofCommand) : folderFault(folder, ofCommand);
  return fault && `in production (${sign}), ${fault}`;
}

/** Undefined unless the store keeps files. */
export function storeFolderOf(
  store: Store | undefined,
  host: HostStore | undefined,
): StoreFolder | undefined {
  if (store?.name !== "files") return undefined;
  return store === host?.store ? host.folder : folderOf(store);
}

function nameDatabase(ofCommand: HostStore | undefined): string {
  return ofCommand
    ? `set ${STORE_VARIABLE}=postgres and DATABASE_URL`
    : "pass store: postgresStore({ url }) to createEndpoint, or start the program with simurgh node --store postgres";
}

function memoryFault(store: Store | undefined, ofCommand: HostStore | undefined): string | undefined {
  // Under a command, the variable is for the program's first endpoint. Without one, any other value has stopped the start.
  const hasVariable = !isRunByCommand() && Boolean(process.env[STORE_VARIABLE]?.trim());
  if (ofCommand ? ofCommand.isChosen || store?.name !== "memory" : store !== undefined || hasVariable)
    return undefined;

  const accept =
    ofCommand || !isRunByCommand() ? `set ${STORE_VARIABLE}=memory` : "pass store: memoryStore()";
  return `no store is named, and memory is neither shared nor kept: ${nameDatabase(ofCommand)}. To accept the loss, ${accept}`;
}

function folderFault(folder: StoreFolder, ofCommand: HostStore | undefined): string | undefined {
  const platform = currentPlatform() ?? (process.env.KUBERNETES_SERVICE_HOST ? "Kubernetes" : undefined);
  if (platform !== undefined && (platform === "Heroku" || isInImage(folder.path)))
    return `${platform} discards ${folder.path} at each deploy: ${nameDatabase(ofCommand)}, or name a folder on a persistent volume`;
  if (folder.isNamed) return undefined;

  const setting = ofCommand
    ? `set SIMURGH_STORE_FOLDER=${folder.path}`
    : `use fileStore({ folder: ${JSON.stringify(folder.path)} })`;
  return `the store's folder must be named, because the next release may run in another one. To keep today's, ${setting}`;
}

/** A volume is another device than the system and the application. */
function isInImage(folder: string): boolean {
  const device = deviceOf(folder);
  return device === deviceOf("/") || device === deviceOf(".");
}

/** Of a path that may not exist yet. */
function deviceOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.dev ?? deviceOf(dirname(path));
}
