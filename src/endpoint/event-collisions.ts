import { PLAIN_HISTORY_EVENTS, REFRESH_EVENT } from "../channels/protocol/internal-events.js";
import type { Logger } from "../shared/logger.js";
import type { Mount } from "../sockets/mount.js";

/** Logs the events of the application that only `simurgh/client` can tell from internal ones. */
export function reportCollisions(mounts: readonly Mount[], logger: Logger): void {
  const found = mounts.flatMap(({ socket, auth }) =>
    socket.routes.flatMap(([topic, { callbacks }]) => {
      const { events, intercepts, history } = callbacks;
      const internal = [
        ...(history ? Object.values(PLAIN_HISTORY_EVENTS) : []),
        ...(auth ? [REFRESH_EVENT] : []),
      ];
      return internal
        .filter((event) => events.has(event) || intercepts.has(event) || history?.has(event))
        .map((event) => `${event} in ${topic}`);
    }),
  );
  if (found.length === 0) return;
  const fix = "rename them, unless all clients use simurgh/client";
  logger.warn("events have the names of internal ones", { events: found.join(", "), fix });
}
