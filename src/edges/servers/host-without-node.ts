import type { RoomStoreHost } from "../../contracts/store.js";
import { LOG_MS } from "../../core/rooms/record.js";
import { systemClock } from "../system/clock.js";
import { silentLogger } from "../system/logger.js";

/** For a store that a command or a script opens for a moment. */
export const hostWithoutNode: RoomStoreHost = { clock: systemClock, logger: silentLogger, logMs: LOG_MS };
