import { copyText } from "../shared/copy-text.js";
import type { Logger } from "../shared/logger.js";
import type { Route } from "./host.js";
import { LOGGED_LENGTH_MAX } from "./joinable-topics.js";

/** With `onOther`, clients can choose the names of events. Beyond this many in a route, drops are only counted. */
const EVENTS_MAX = 100;

const FIX =
  "if the event must arrive, list it in the receiving channel's .history(…), or broadcast it from an action";

/** Counts a broadcast that is dropped because its push is late, and warns once for each route and event. */
export function reportLateBroadcast({ pattern, metrics }: Route, event: string, logger: Logger): void {
  metrics.droppedBroadcasts++;

  const name = event.slice(0, LOGGED_LENGTH_MAX);
  if (metrics.droppedEvents.has(name) || metrics.droppedEvents.size >= EVENTS_MAX) return;
  metrics.droppedEvents.add(copyText(name));

  const reason = `${name} from ${pattern} has no history`;
  logger.warn("broadcast of a retried or late push dropped", { reason, fix: FIX });
}
