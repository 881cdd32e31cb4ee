import { stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { list, unlessMissing } from "../adapters/files/disk.js";
import { DEFAULT_STORE_FOLDER } from "../adapters/files/file-store.js";
import { RoomFolder } from "../adapters/files/records.js";
import { howToMoveRooms } from "../rooms/storage/moving-rooms.js";
import type { Store } from "../rooms/store.js";
import type { Logger } from "../shared/logger.js";
import { currentPlatform } from "../system/platform.js";
import type { HostStore } from "./app-host.js";

/** A start reads no more records than this to find an open room. */
const RECORDS_MAX = 200;

const USE_SERVER = "set SIMURGH_STORE=postgres and DATABASE_URL";
const USE_SERVER_IN_CODE = "pass store: postgresStore({ url }) to createEndpoint";

/** Warns about a set-up that loses rooms. Call it when the store is open. Never rejects. */
export async function warnAboutStore(
  store: Store | undefined,
  host: HostStore | undefined,
  logger: Logger,
): Promise<void> {
  const name = store?.name ?? "memory";
  const isOfCommand = store !== undefined && store === host?.store;
  const folder = host?.folder ?? resolve(DEFAULT_STORE_FOLDER);
  const useServer = isOfCommand ? USE_SERVER : USE_SERVER_IN_CODE;

  if (name === "memory") {
    const isChosen = isOfCommand ? host.isChosen : store !== undefined;
    if (isChosen) return;

    // No advice to name the memory in the code: it would override the store that an operator sets later.
    const fix = isOfCommand
      ? `${USE_SERVER}, or use --store files on one machine. If losing rooms is acceptable, use --store memory`
      : `start the program with simurgh dev, or with simurgh node and --store. Or ${USE_SERVER_IN_CODE}`;
    logger.warn("rooms are kept in memory, and are lost when this node stops", { fix });
  }

  try {
    if (name === "files") await warnAboutDisk(folder, useServer, logger);
    else await warnAboutRoomsLeft(folder, name, logger);
  } catch (cause) {
    logger.warn("folder of the store files not checked", { folder, error: String(cause) });
  }
}

async function warnAboutDisk(folder: string, useServer: string, logger: Logger): Promise<void> {
  const platform = currentPlatform() ?? (process.env.KUBERNETES_SERVICE_HOST ? "Kubernetes" : undefined);
  if (platform === undefined) return;

  // A volume is another device than the system and the application. If the folder is missing, the application has named its own.
  const [ofStore, ...ofImage] = await Promise.all(
    [folder, "/", "."].map((path) => unlessMissing(() => stat(path))),
  );
  if (ofStore === undefined || ofImage.every((one) => one?.dev !== ofStore.dev)) return;

  logger.warn("rooms are kept on a disk that the platform discards at each deploy", {
    platform,
    folder,
    fix: `${useServer}, or put the folder on a persistent volume`,
  });
}

async function warnAboutRoomsLeft(folder: string, store: string, logger: Logger): Promise<void> {
  if (!(await hasOpenRoom(join(folder, "rooms")))) return;

  const fix =
    store === "memory"
      ? "to serve them, use the files store"
      : `to move them, ${howToMoveRooms("files", store)}`;
  logger.warn("a folder has rooms that this node does not serve, because it uses another store", {
    folder,
    store,
    fix: `${fix}. If they have been moved or are not needed, delete the folder`,
  });
}

/** Reads the files itself, because an open store would write to the folder. */
async function hasOpenRoom(roomsFolder: string): Promise<boolean> {
  const keys = (await list(roomsFolder)).filter((key) => !key.startsWith("."));

  for (const key of keys.slice(0, RECORDS_MAX)) {
    const record = await new RoomFolder(join(roomsFolder, key)).read();
    if (record !== undefined && JSON.parse(record).status === "open") return true;
  }
  return false;
}
