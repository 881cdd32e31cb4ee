import { LOG_MS } from "../../rooms/record.js";
import type { RoomStoreHost } from "../../rooms/store.js";
import { systemClock } from "../../system/clock.js";
import { silentLogger } from "../../system/logger.js";

/** For a store that a command or a script opens for a moment. */
export const hostWithoutNode: RoomStoreHost = { clock: systemClock, logger: silentLogger, logMs: LOG_MS };
