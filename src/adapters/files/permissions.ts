/** A missing permission concerns one file, so the store refuses that request, and stays reachable. */

import type { RoomStore } from "../../rooms/store.js";
import { SimurghError } from "../../shared/errors.js";

/** The reason of an error, and what to change. Undefined if no permission is missing. */
export function explainPermission(error: unknown): string | undefined {
  const { code, message } = Object(error);
  if (code !== "EACCES" && code !== "EPERM") return undefined;

  return `${message}; give the folder and its files to the user of the nodes, as with chown -R`;
}

function refuse(cause: unknown): never {
  const reason = explainPermission(cause);
  throw reason === undefined ? cause : new SimurghError("store_refused", reason, { cause });
}

/** Makes a store reject with `store_refused` if it may not open a file. */
export function withRefusals(store: RoomStore & Required<Pick<RoomStore, "list" | "eraseLog">>): RoomStore {
  return {
    identity: store.identity,
    isNew: store.isNew,
    read: (room) => store.read(room).catch(refuse),
    tags: (rooms) => store.tags(rooms).catch(refuse),
    log: (room, afterVersion) => store.log(room, afterVersion).catch(refuse),
    write: (write) => store.write(write).catch(refuse),
    remove: (room, tag) => store.remove(room, tag).catch(refuse),
    due: (fromMs, untilMs, limit) => store.due(fromMs, untilMs, limit).catch(refuse),
    list: (request) => store.list(request).catch(refuse),
    eraseLog: (room, beforeVersion) => store.eraseLog(room, beforeVersion).catch(refuse),
    close: () => store.close(),
  };
}
