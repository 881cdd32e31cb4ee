import type { NodeHistory } from "../../history/node-history.js";
import { SimurghError } from "../../shared/errors.js";
import type { AdminHost, NodeAuth } from "./admin-host.js";
import { listRooms, showRoom } from "./describe.js";
import { eraseOnlyHistory, eraseTopic } from "./erase.js";
import { exportRooms } from "./export.js";
import { eraseIdleRooms, listIdleRooms } from "./idle-rooms.js";
import { Import } from "./import.js";
import { requireTopic } from "./input-checks.js";
import { requireSaveChoice, resolveSaves } from "./resolve-saves.js";
import { retryJobs } from "./retry.js";
import { setState } from "./set-state.js";
import type { StoredRooms } from "./stored-rooms-types.js";

/** `host` is called for each command, and may throw. */
export function storedRooms(host: () => AdminHost): StoredRooms {
  return {
    list: async (pattern = "*", options = {}) =>
      (options.idleForMs === undefined ? listRooms : listIdleRooms)(host(), pattern, options),
    show: async (topic) => showRoom(host(), requireTopic(topic)),
    export: (pattern = "*") => exportRooms(host(), pattern),
    import: async (input, options = {}) => new Import(host(), options).run(input),
    set: async (topic, state, options = {}) => setState(host(), requireTopic(topic), state, options),
    erase: async (topic) => eraseTopic(host(), requireTopic(topic)),
    eraseIdle: async (pattern, options) => eraseIdleRooms(host(), pattern, { ...options }),
    retry: async (pattern, options = {}) => retryJobs(host(), pattern, options),
    resolve: async (pattern, choice) => resolveSaves(host(), pattern, requireSaveChoice(choice)),
  };
}

/** The commands on a node. If it has history but no rooms, only `erase` works. */
export function storedRoomsOf(
  rooms: { adminHost(): AdminHost } | undefined,
  history: Pick<NodeHistory, "erase"> | undefined,
  auth: NodeAuth,
): StoredRooms {
  const commands = storedRooms(() => adminHostOf(rooms, auth));
  if (rooms !== undefined || history === undefined) return commands;

  return { ...commands, erase: async (topic) => eraseOnlyHistory(history, requireTopic(topic)) };
}

/** The host of a node's commands. */
export function adminHostOf(rooms: { adminHost(): AdminHost } | undefined, auth: NodeAuth): AdminHost {
  if (rooms === undefined)
    throw new SimurghError("room_unknown", "no channel of this endpoint has .state(…)");
  return { ...rooms.adminHost(), auth };
}
