import { join, resolve } from "node:path";
import { list } from "../adapters/files/disk.js";
import { DEFAULT_STORE_FOLDER } from "../adapters/files/file-store.js";
import { RoomFolder } from "../adapters/files/records.js";
import { howToMoveRooms } from "../rooms/storage/moving-rooms.js";
import type { Store } from "../rooms/store.js";
import type { Logger } from "../shared/logger.js";
import type { HostStore } from "./app-host.js";

/** A start reads no more records than this to find an open room. */
const RECORDS_MAX = 200;

/** Warns if an earlier start has kept rooms in files, and this one uses another store. Never rejects. */
export async function warnAboutRoomsLeft(
  store: Store | undefined,
  host: HostStore | undefined,
  logger: Logger,
): Promise<void> {
  const folder = host?.folder.path ?? resolve(DEFAULT_STORE_FOLDER);
  if (store?.name === "files") return;

  await warnIfUsed(folder, store?.name ?? "memory", logger).catch((cause: unknown) =>
    logger.warn("folder of the store files not checked", { folder, error: String(cause) }),
  );
}

async function warnIfUsed(folder: string, store: string, logger: Logger): Promise<void> {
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
